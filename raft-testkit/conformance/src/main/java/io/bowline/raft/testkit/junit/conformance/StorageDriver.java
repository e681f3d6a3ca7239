package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.fail;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import io.bowline.raft.testkit.junit.conformance.TestEntries.EncodedEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Drives an open storage as a node does, with one write in flight at a time, and mirrors each
/// write in a [StorageModel]. Used by the test thread; completions may arrive on other threads.
final class StorageDriver {
  private static final int READ_BYTES = 64 << 10;
  private static final long FREE_SPACE_POLL_MILLIS = 10;

  private final RaftStorage storage;
  private final StorageModel model;
  private final BooleanSupplier dead;
  private final Duration timeout;
  private volatile boolean isDiskFull;
  private volatile boolean diskFullReported;

  StorageDriver(RaftStorage storage, StorageModel model, BooleanSupplier dead, Duration timeout) {
    this.storage = storage;
    this.model = model;
    this.dead = dead;
    this.timeout = timeout;
    storage.onDiskSpace(shortage -> {
      isDiskFull = shortage != null;
      diskFullReported |= shortage != null;
    });
  }

  RaftStorage storage() {
    return storage;
  }

  boolean isDiskFull() {
    return isDiskFull;
  }

  boolean wasDiskFullReported() {
    return diskFullReported;
  }

  /// Saves the term and vote, and asserts that the write succeeds.
  void save(Ballot ballot) {
    assertNull(trySave(ballot), "saving the term and vote failed on a healthy disk");
  }

  /// Saves the next term with the given vote, or with no vote if it is null.
  void saveNextTerm(@Nullable Peer vote) {
    save(new Ballot(model.ballot().term() + 1, vote));
  }

  @Nullable IOException trySave(Ballot ballot) {
    model.begin(ballot);
    return write(done -> storage.saveBallot(ballot, done));
  }

  /// Appends the batches as one group commit, and asserts that the write succeeds.
  void append(EntryBatch... batches) {
    assertNull(tryAppend(batches), "an append failed on a healthy disk");
  }

  @Nullable IOException tryAppend(EntryBatch... batches) {
    List<EntryBatch> group = List.of(batches);
    model.begin(group);
    return write(done -> storage.append(group, 0, done));
  }

  void idle() {
    assertNull(tryIdle(), "idle() failed on a healthy disk");
  }

  @Nullable IOException tryIdle() {
    return write(done -> storage.idle(0, done));
  }

  /// Makes a write that the model does not follow, and asserts that it succeeds.
  void complete(String what, Consumer<Completion> call) {
    assertNull(write(call), what + " failed on a healthy disk");
  }

  private @Nullable IOException write(Consumer<Completion> call) {
    Pending pending = new Pending(this::succeeded);
    call.accept(pending);
    if (dead.getAsBoolean()) {
      throw new SimulatedCrash(); // The process has crashed, so the write's result is irrelevant.
    }
    return await(pending);
  }

  /// Marks the write as durable in the model of expected contents. This happens in the completion
  /// callback, because the write counts as acknowledged even if the process crashes right
  /// afterwards.
  private void succeeded() {
    if (!dead.getAsBoolean()) {
      model.completed();
    }
  }

  /// Waits for the write and returns its failure, if any. While the disk is full, keeps asking the
  /// storage to recheck for free space.
  private @Nullable IOException await(Pending pending) {
    long deadline = System.nanoTime() + timeout.toNanos();
    WriteResult reported = pending.poll(isDiskFull ? FREE_SPACE_POLL_MILLIS : timeout.toMillis());
    while (reported == null && System.nanoTime() < deadline) {
      if (isDiskFull) {
        storage.retryAllocation();
      }
      reported = pending.poll(FREE_SPACE_POLL_MILLIS);
    }
    if (reported == null) {
      return fail("a write was not completed within " + timeout);
    }
    return reported.failure();
  }

  /// Starts an append without waiting for it to complete.
  Pending beginAppend(EntryBatch batch) {
    Pending pending = new Pending(this::succeeded);
    model.begin(List.of(batch));
    storage.append(List.of(batch), 0, pending);
    return pending;
  }

  /// Reads all entries, in chunks of [#READ_BYTES].
  List<EncodedEntry> readAll() throws StorageException {
    return readFrom(1, storage.log().last().index());
  }

  List<EncodedEntry> readFrom(long first, long last) throws StorageException {
    List<EncodedEntry> found = new ArrayList<>();
    Map<EntryBatch, ByteBuffer> bytesWhenRead = new LinkedHashMap<>();
    for (long next = first; next <= last; next = first + found.size()) {
      EntryBatch batch = storage.read(next, READ_BYTES);
      assertFalse(batch.isEmpty(), "entry " + next + " is missing from a log that ends at " + last);
      assertEquals(next, batch.firstIndex(), "first index of the batch read");
      found.addAll(TestEntries.of(batch));
      bytesWhenRead.put(batch, TestEntries.bytes(batch));
    }
    // A node keeps a batch while it reads others.
    bytesWhenRead.forEach((batch, bytes) ->
        assertEquals(
            bytes,
            TestEntries.bytes(batch),
            "a later read changed a batch: do not reuse its buffer"));
    return found;
  }

  /// Asserts that the storage holds exactly the entries that the writes so far should have left in
  /// it.
  void assertMatchesModel() throws StorageException {
    assertEquals(model.log(), readFrom(1, model.lastIndex()), "stored entries");
    assertEquals(
        List.of(),
        TestEntries.of(storage.read(model.lastIndex() + 1, READ_BYTES)),
        "entries after the last index");
  }

  SnapshotFiles snapshots() {
    return Objects.requireNonNull(storage.snapshots(), "snapshots() must not return null");
  }

  /// Publishes a snapshot whose state is derived from its last entry.
  SnapshotMeta publishSnapshot(EntryId last, long time) throws IOException {
    Membership initial = StorageFixture.bootstrapMembership(storage);
    SnapshotId id = new SnapshotId(last.term(), last.index());
    SnapshotMeta meta =
        new SnapshotMeta(id, last, time, initial, new MembershipAt(EntryId.ZERO, initial));
    try (SnapshotWriter writer = snapshots().create(meta, SnapshotPace.FREE)) {
      writer.state(0).write(stateAt(last));
      writer.publish();
    }
    return meta;
  }

  void assertNewestSnapshotIs(SnapshotMeta expected) throws IOException {
    assertEquals(expected, snapshots().newest(), "the newest snapshot");
    try (SnapshotReader reader = snapshots().open(expected.last(), SnapshotPace.FREE)) {
      assertArrayEquals(stateAt(expected.last()), reader.state().readAllBytes(), "its state");
    }
  }

  private static byte[] stateAt(EntryId last) {
    return TestEntries.payload(last.index(), last.term(), 100);
  }

  void close() {
    storage.close();
  }

  /// The result of a write. `failure` is null on success.
  record WriteResult(@Nullable IOException failure) {}

  /// Records every completion of one write, so that tests can also detect duplicate completions.
  static final class Pending implements Completion {
    private final BlockingQueue<WriteResult> reported = new LinkedBlockingQueue<>();
    private final Runnable onSuccess;

    Pending(Runnable onSuccess) {
      this.onSuccess = onSuccess;
    }

    @Override
    public void completed(@Nullable IOException failure) {
      if (failure == null) {
        onSuccess.run();
      }
      reported.add(new WriteResult(failure));
    }

    /// Returns the write's result, or `null` on timeout.
    @Nullable WriteResult poll(long millis) {
      try {
        return reported.poll(millis, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while waiting for a write", e);
      }
    }

    /// Returns the write's result, or fails the test on timeout.
    WriteResult awaitResult(Duration timeout, String what) {
      WriteResult end = poll(timeout.toMillis());
      if (end == null) {
        throw new AssertionError(what + " was never completed");
      }
      return end;
    }
  }
}
