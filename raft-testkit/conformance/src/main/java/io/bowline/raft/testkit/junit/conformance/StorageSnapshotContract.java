package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests how the log is compacted and replaced by snapshots.
abstract class StorageSnapshotContract extends StorageCrashContract {
  /// Large enough that the log fills several files, if the storage discards only whole files.
  private static final int ENTRY_BYTES = 24_000;

  private static final long LEADER_TERM = 3;

  /// The log with which each test starts: entries 1 to 5 of term 1, and 6 to 12 of term 2.
  private static final EntryBatch LOG =
      EntryBatch.join(
          List.of(
              TestEntries.one(1, 1, EntryType.MEMBERSHIP, StorageFixture.INITIAL.encode()),
              TestEntries.commands(2, 1, 4, ENTRY_BYTES),
              TestEntries.commands(6, 2, 4, ENTRY_BYTES),
              TestEntries.one(10, 2, EntryType.MEMBERSHIP, StorageFixture.INITIAL.encode()),
              TestEntries.commands(11, 2, 2, ENTRY_BYTES)));

  /// Snapshots that [#LOG] lacks: beyond its end, with a higher term, with a lower one.
  private static final List<EntryId> LEADER_SNAPSHOTS =
      List.of(new EntryId(1L << 33, LEADER_TERM), new EntryId(8, LEADER_TERM), new EntryId(8, 1));

  /// The log must start with the term of the last discarded entry, whichever term follows it.
  @Test
  final void compactionKeepsLaterEntries() throws IOException {
    for (StopMode how : supportedStopModes(medium())) {
      for (long upTo : new long[] {4, 5, 7, LOG.lastIndex()}) {
        StorageFixture fixture = newFixture();
        StorageDriver driver = withLog(fixture);
        publishOwnSnapshot(driver, upTo);
        // The newest snapshot is no reason to discard entries. The older one still needs them.
        publishOwnSnapshot(driver, Math.max(upTo, 11));

        driver.storage().compact(upTo);

        long before = driver.storage().compactedIndex();
        assertTrue(before <= upTo, "compact(" + upTo + ") discarded entries up to " + before);
        assertHolds(driver, after(before));
        stop(fixture, driver, how);
        driver = fixture.resume();
        LogShape shape = driver.storage().log();
        before = shape.before().index();
        String scenario = how + " after compact(" + upTo + ")";
        assertTrue(before <= upTo, scenario + " lost the entries up to " + before);
        EntryId start = before == 0 ? EntryId.ZERO : new EntryId(before, LOG.termAt(before));
        assertEquals(shapeOf(start, after(before), LOG.lastTime()), shape, scenario);
        assertHolds(driver, after(before));
        appendAfter(driver, LOG.last());
      }
    }
  }

  /// The node reads concurrently with compaction and installs, and halts if a read throws.
  @Test
  final void readBelowLogStartIsEmpty() throws IOException {
    StorageFixture fixture = newFixture();
    StorageDriver driver = withLog(fixture);
    publishOwnSnapshot(driver, 9);

    driver.storage().compact(9);

    for (long index = 1; index <= 9; index++) {
      // The storage may still have the entry.
      EntryBatch read = driver.storage().read(index, 1);
      assertTrue(
          read.isEmpty() || TestEntries.of(read).equals(TestEntries.of(LOG.range(index, index))),
          "after compact(9), read(" + index + ") returned " + read);
    }
    SnapshotMeta snapshot = publishLeaderSnapshot(driver, new EntryId(20, LEADER_TERM));
    driver.complete("resetAfter", done -> driver.storage().resetAfter(snapshot, done));
    appendAfter(driver, snapshot.last());
    assertNothingUpTo(driver, 20);
    driver.close();
    assertNothingUpTo(fixture.resume(), 20);
  }

  private static void assertNothingUpTo(StorageDriver driver, long last) throws StorageException {
    for (long index = 1; index <= last; index++) {
      EntryBatch read = driver.storage().read(index, ENTRY_BYTES);
      assertTrue(read.isEmpty(), "read(" + index + ") below the log's start returned " + read);
    }
  }

  /// Raft paper §7: a follower discards its whole log if it lacks the snapshot's last entry.
  @Test
  final void installedSnapshotReplacesWholeLog() throws IOException {
    for (StopMode how : supportedStopModes(medium())) {
      for (EntryId last : LEADER_SNAPSHOTS) {
        StorageFixture fixture = newFixture();
        StorageDriver driver = withLog(fixture);
        SnapshotMeta snapshot = publishLeaderSnapshot(driver, last);

        driver.complete("resetAfter", done -> driver.storage().resetAfter(snapshot, done));

        assertContinuesAfter(fixture, driver, snapshot, how);
      }
    }
  }

  /// A process may stop after it has published the leader's snapshot, but before the install.
  @Test
  final void resumeDiscardsLogThatLacksNewestSnapshot() throws IOException {
    for (StopMode how : supportedStopModes(medium())) {
      for (EntryId last : LEADER_SNAPSHOTS) {
        StorageFixture fixture = newFixture();
        StorageDriver driver = withLog(fixture);
        SnapshotMeta snapshot = publishLeaderSnapshot(driver, last);

        stop(fixture, driver, how);
        driver = fixture.resume();

        assertEquals(
            shapeOf(last, EntryBatch.EMPTY, snapshot.replicatedTime()),
            driver.storage().log(),
            "resume must restart the log after the snapshot at " + last);
        assertContinuesAfter(fixture, driver, snapshot, how);
      }
    }
  }

  /// Asserts that no old entry follows the snapshot, and that new entries survive a restart.
  private static void assertContinuesAfter(
      StorageFixture fixture, StorageDriver driver, SnapshotMeta snapshot, StopMode how)
      throws StorageException {
    EntryId last = snapshot.last();
    EntryBatch stale = driver.storage().read(last.index() + 1, ENTRY_BYTES);
    assertTrue(stale.isEmpty(), "the old " + stale + " follows the snapshot at " + last);
    EntryBatch appended = appendAfter(driver, last);
    stop(fixture, driver, how);
    StorageDriver reopened = fixture.resume();
    String scenario = how + " after an append to the snapshot at " + last;
    assertEquals(shapeOf(last, appended, appended.lastTime()), reopened.storage().log(), scenario);
    assertEquals(snapshot, reopened.snapshots().newest(), scenario);
    assertEquals(fixture.model().ballot(), reopened.storage().ballot(), scenario);
    assertHolds(reopened, appended);
  }

  /// Bootstraps a storage that holds [#LOG].
  private static StorageDriver withLog(StorageFixture fixture) throws StorageException {
    StorageDriver driver = fixture.bootstrap();
    driver.save(new Ballot(LEADER_TERM, StorageFixture.OTHER_PEER));
    for (long index = 1; index <= LOG.lastIndex(); index++) {
      driver.append(LOG.range(index, index));
    }
    return driver;
  }

  private static void publishOwnSnapshot(StorageDriver driver, long index) throws IOException {
    driver.publishSnapshot(new EntryId(index, LOG.termAt(index)), LOG.timeAt(index));
  }

  private static SnapshotMeta publishLeaderSnapshot(StorageDriver driver, EntryId last)
      throws IOException {
    return driver.publishSnapshot(last, TestEntries.time(last.index(), last.term()));
  }

  /// Appends two entries without updating the model, whose log always starts at index 1.
  private static EntryBatch appendAfter(StorageDriver driver, EntryId last)
      throws StorageException {
    EntryBatch batch = TestEntries.commands(last.index() + 1, LEADER_TERM, 2, 50);
    RaftStorage storage = driver.storage();
    driver.complete("an append after " + last, done -> storage.append(List.of(batch), 0, done));
    assertHolds(driver, batch);
    return batch;
  }

  private static void assertHolds(StorageDriver driver, EntryBatch expected)
      throws StorageException {
    if (!expected.isEmpty()) {
      assertEquals(
          TestEntries.of(expected), driver.readFrom(expected.firstIndex(), expected.lastIndex()));
    }
  }

  private static EntryBatch after(long index) {
    return index == LOG.lastIndex() ? EntryBatch.EMPTY : LOG.range(index + 1, LOG.lastIndex());
  }

  private static LogShape shapeOf(EntryId before, EntryBatch entries, long lastTime) {
    return new LogShape(before, entries.termRuns(), entries.memberships(), lastTime);
  }
}
