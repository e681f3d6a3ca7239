package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.junit.conformance.TestEntries.EncodedEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests the contract of each storage method in the absence of crashes.
abstract class StorageContract {
  /// The default limit on the size of a command.
  private static final int LARGE_ENTRY_BYTES = 4 << 20;

  private static final int CONCURRENT_APPENDS = 150;

  private final List<StorageMedium> media = new ArrayList<>();

  /// Returns a new, empty medium for one storage. A test may call this several times.
  protected abstract StorageMedium medium();

  /// Returns the timeout for one write. The default is 10 seconds.
  protected Duration patience() {
    return Duration.ofSeconds(10);
  }

  final StorageFixture newFixture() {
    return newFixture(medium());
  }

  final StorageFixture newFixture(StorageMedium medium) {
    media.add(medium);
    return new StorageFixture(medium, patience());
  }

  @AfterEach
  final void closeMedia() {
    media.forEach(StorageMedium::close);
  }

  /// Bootstraps a storage and advances it to term 1, so that entries can be appended.
  final StorageDriver bootstrapInTermOne(StorageFixture fixture) throws StorageException {
    StorageDriver storage = fixture.bootstrap();
    storage.saveNextTerm(StorageFixture.SELF);
    return storage;
  }

  @Test
  final void bootstrapCreatesEmptyStorage() throws StorageException {
    StorageFixture fixture = newFixture();
    assertFalse(fixture.medium().process().exists(), "a storage exists before the bootstrap");

    StorageDriver storage = fixture.bootstrap();

    assertEquals(Ballot.NONE, storage.storage().ballot());
    assertEquals(LogShape.EMPTY, storage.storage().log());
    assertTrue(storage.storage().read(1, 1000).isEmpty(), "a new log must be empty");
    assertEquals(
        1, storage.storage().identity().startCounter(), "restart counter after the first boot");
    storage.close();
    assertTrue(fixture.medium().process().exists(), "no storage exists after the bootstrap");
  }

  @Test
  final void resumeFailsWhenStorageDoesNotExist() {
    assertThrows(StorageException.class, newFixture()::resume);
  }

  @Test
  final void secondBootstrapFailsAndKeepsData() throws StorageException {
    StorageFixture fixture = newFixture();
    StorageDriver storage = bootstrapInTermOne(fixture);
    storage.append(TestEntries.commands(1, 1, 3, 20));
    storage.close();

    assertThrows(StorageException.class, fixture::bootstrap);

    fixture.recover("after a rejected second bootstrap");
  }

  @Test
  final void resumeRejectsWrongClusterGroupOrNode() throws StorageException {
    StorageFixture fixture = newFixture();
    fixture.bootstrap().close();
    StorageProvider process = fixture.medium().process();

    assertResumeFails(process, ClusterId.of("other"), StorageFixture.GROUP, StorageFixture.NODE);
    assertResumeFails(process, StorageFixture.CLUSTER, GroupId.of("other"), StorageFixture.NODE);
    assertResumeFails(process, StorageFixture.CLUSTER, StorageFixture.GROUP, StorageFixture.OTHER);
    fixture.resume(process).close();
  }

  private void assertResumeFails(
      StorageProvider process, ClusterId cluster, GroupId group, NodeId node) {
    assertThrows(
        StorageException.class,
        () -> process.resume(cluster, group, node, new Prng(2)),
        () -> "resume accepted the wrong identity " + cluster + ", " + group + ", " + node);
  }

  @Test
  final void openStorageCannotBeOpenedAgain() throws StorageException {
    StorageFixture fixture = newFixture();
    StorageProvider process = fixture.medium().process();
    StorageDriver storage = fixture.bootstrap(process);

    assertThrows(
        StorageException.class,
        () -> fixture.resume(process),
        "opening an already open storage must fail");
    storage.close();
    fixture.resume(process).close();
  }

  @Test
  final void restartKeepsIncarnationAndIncreasesCounter() throws StorageException {
    StorageFixture fixture = newFixture();
    StorageDriver storage = fixture.bootstrap();
    Identity before = storage.storage().identity();
    assertEquals(StorageFixture.CLUSTER, before.cluster());
    assertEquals(StorageFixture.GROUP, before.group());
    assertEquals(StorageFixture.NODE, before.node());
    assertEquals(StorageFixture.INITIAL, before.list());
    storage.close();

    for (int start = 2; start < 5; start++) {
      StorageDriver again = fixture.resume();
      Identity now = again.storage().identity();
      again.close();
      assertEquals(before.incarnation(), now.incarnation());
      assertEquals(StorageFixture.INITIAL, now.list());
      assertTrue(
          now.startCounter() > before.startCounter(),
          "the restart counter did not increase from " + before + " to " + now);
      before = now;
    }
  }

  @Test
  final void entriesAreReadByteForByte() throws StorageException {
    StorageFixture fixture = newFixture();
    StorageDriver storage = bootstrapInTermOne(fixture);
    long next = 1;
    for (EntryType type : EntryType.values()) {
      byte[] payload = TestEntries.payloadOf(type, next, 1);
      storage.append(TestEntries.one(next++, 1, type, payload));
    }
    storage.append(
        TestEntries.one(
            next, 1, EntryType.COMMAND, TestEntries.payload(next, 1, LARGE_ENTRY_BYTES)));

    storage.assertMatchesModel();
    storage.close();
    fixture.recover("after a close").assertMatchesModel();
  }

  @Test
  final void readRespectsByteLimitButReturnsAtLeastOneEntry() throws StorageException {
    StorageDriver storage = bootstrapInTermOne(newFixture());
    storage.append(TestEntries.commands(1, 1, 5, 100), TestEntries.commands(6, 1, 5, 200));
    storage.append(TestEntries.commands(11, 1, 10, 50));

    for (long first = 1; first <= 20; first++) {
      for (long maxBytes : new long[] {1, 139, 140, 141, 500, 1_000, 100_000}) {
        EntryBatch batch = storage.storage().read(first, maxBytes);
        String scenario = "read(" + first + ", " + maxBytes + ") returned " + batch;
        assertFalse(batch.isEmpty(), scenario);
        assertEquals(first, batch.firstIndex(), scenario);
        assertTrue(batch.count() == 1 || batch.byteLength() <= maxBytes, scenario);
      }
    }
    assertTrue(
        storage.storage().read(21, 100_000).isEmpty(), "a read after the last index must be empty");
    storage.assertMatchesModel();
  }

  @Test
  final void overwriteTruncatesLaterEntries() throws StorageException {
    StorageFixture fixture = newFixture();
    StorageDriver storage = bootstrapInTermOne(fixture);
    storage.append(TestEntries.commands(1, 1, 10, 30));
    storage.saveNextTerm(null);

    storage.append(TestEntries.commands(4, 2, 2, 30));
    storage.assertMatchesModel();
    storage.saveNextTerm(null);
    storage.append(TestEntries.commands(6, 2, 3, 30), TestEntries.commands(7, 3, 1, 30));
    storage.assertMatchesModel();
    storage.close();

    StorageDriver again = fixture.recover("after an overwrite");
    again.saveNextTerm(null);
    again.append(TestEntries.commands(1, 4, 1, 30));
    again.assertMatchesModel();
  }

  @Test
  final void eachWriteIsCompletedOnce() throws StorageException {
    StorageDriver storage = bootstrapInTermOne(newFixture());
    List<StorageDriver.Pending> writes = new ArrayList<>();

    for (int i = 1; i <= 3; i++) {
      StorageDriver.Pending append = new StorageDriver.Pending(() -> {});
      storage.storage().append(List.of(TestEntries.commands(i, 1, 1, 10)), 0, append);
      assertSucceeds(append);
      StorageDriver.Pending sync = new StorageDriver.Pending(() -> {});
      storage.storage().idle(0, sync);
      assertSucceeds(sync);
      StorageDriver.Pending vote = new StorageDriver.Pending(() -> {});
      storage.storage().saveBallot(new Ballot(i, StorageFixture.SELF), vote);
      assertSucceeds(vote);
      writes.addAll(List.of(append, sync, vote));
    }

    storage.close();
    for (StorageDriver.Pending one : writes) {
      assertNull(one.poll(1), "a write was completed twice");
    }
  }

  private void assertSucceeds(StorageDriver.Pending pending) {
    assertNull(
        pending.awaitResult(patience(), "a write").failure(), "a write failed on a healthy disk");
  }

  @Test
  final void reopenedLogReportsTermsAndMemberships() throws StorageException {
    StorageFixture fixture = newFixture();
    StorageDriver storage = bootstrapInTermOne(fixture);
    storage.append(TestEntries.one(1, 1, EntryType.MEMBERSHIP, StorageFixture.INITIAL.encode()));
    // Large entries make a storage that scans its log in pieces combine their summaries.
    storage.append(TestEntries.commands(2, 1, 4, 2 << 20));
    storage.save(new Ballot(4, null));
    storage.append(TestEntries.commands(5, 4, 2, 10));
    EntryBatch last = TestEntries.one(7, 4, EntryType.MEMBERSHIP, StorageFixture.INITIAL.encode());
    storage.append(last);
    storage.close();

    LogShape shape = fixture.resume().storage().log();

    assertEquals(EntryId.ZERO, shape.before());
    assertEquals(List.of(new TermRun(1, 1, 4), new TermRun(4, 5, 7)), shape.runs());
    assertEquals(
        List.of(
            new EntryBatch.MembershipAt(new EntryId(1, 1), StorageFixture.INITIAL),
            new EntryBatch.MembershipAt(new EntryId(7, 4), StorageFixture.INITIAL)),
        shape.memberships());
    assertEquals(last.lastTime(), shape.lastTime());
  }

  @Test
  final void termAndVoteSurviveReopening() throws StorageException {
    StorageFixture fixture = newFixture();
    fixture.bootstrap().close();
    for (Ballot ballot :
        List.of(
            new Ballot(1, null),
            new Ballot(1, StorageFixture.SELF),
            new Ballot(2, StorageFixture.OTHER_PEER),
            new Ballot(1L << 40, null))) {
      StorageDriver storage = fixture.resume();
      storage.save(ballot);
      storage.close();
      StorageDriver again = fixture.resume();
      assertEquals(ballot, again.storage().ballot());
      again.close();
    }
  }

  @Test
  final void repeatedRestartsRecoverSameState() throws StorageException {
    StorageFixture fixture = newFixture();
    StorageDriver storage = bootstrapInTermOne(fixture);
    storage.append(TestEntries.commands(1, 1, 6, 100));
    storage.saveNextTerm(StorageFixture.OTHER_PEER);
    storage.append(TestEntries.commands(5, 2, 4, 100));
    storage.close();

    for (int start = 0; start < 6; start++) {
      StorageDriver again = fixture.resume();
      fixture.assertValidRecovery(
          again, "boot " + (start + 2) + " with no writes since the first boot");
      again.close();
    }
  }

  /// The storage contract allows other threads to read while a write is in flight.
  @Test
  final void readsSucceedDuringConcurrentWrites() throws Exception {
    StorageDriver storage = bootstrapInTermOne(newFixture());
    storage.append(TestEntries.commands(1, 1, 1, 500));
    AtomicReference<@Nullable Throwable> problem = new AtomicReference<>();
    CountDownLatch reading = new CountDownLatch(1);
    Thread reader =
        new Thread(() -> readDuringAppends(storage, reading, problem), "conformance-reader");
    reader.start();
    assertTrue(reading.await(30, TimeUnit.SECONDS), "the first read timed out");

    for (int index = 2; index <= CONCURRENT_APPENDS; index++) {
      storage.append(TestEntries.commands(index, 1, 1, 500));
    }

    reader.join(TimeUnit.SECONDS.toMillis(30));
    assertFalse(reader.isAlive(), "a read timed out during concurrent writes");
    Throwable found = problem.get();
    if (found != null) {
      throw new AssertionError("a read failed during concurrent writes", found);
    }
    storage.assertMatchesModel();
  }

  private static void readDuringAppends(
      StorageDriver storage, CountDownLatch reading, AtomicReference<@Nullable Throwable> problem) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    int seen = 1;
    try {
      while (seen < CONCURRENT_APPENDS) {
        EntryBatch batch = storage.storage().read(Math.max(1, seen - 3), 4_000);
        for (EncodedEntry entry : TestEntries.of(batch)) {
          EntryBatch expected = TestEntries.commands(entry.id().index(), 1, 1, 500);
          assertEquals(TestEntries.of(expected).getFirst(), entry);
        }
        assertFalse(batch.isEmpty(), "entry " + seen + " was readable earlier but is now missing");
        seen = (int) Math.max(seen, batch.lastIndex());
        reading.countDown();
        assertTrue(
            System.nanoTime() < deadline, "completed entries did not become readable in time");
      }
    } catch (StorageException | RuntimeException | AssertionError e) {
      problem.set(e);
    } finally {
      reading.countDown();
    }
  }
}
