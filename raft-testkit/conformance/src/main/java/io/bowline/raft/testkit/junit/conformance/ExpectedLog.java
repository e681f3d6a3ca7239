package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.testkit.engine.Prng;
import java.util.List;

/// The log that a [StorageHistory] has written. It keeps compacted entries, because a storage may
/// keep them too, or find them again after a restart.
///
/// Invariant: `base.index() <= discardableUpTo <= commitIndex <= lastIndex()`.
final class ExpectedLog {
  /// The last entry of the latest installed snapshot, which [#entries] follow.
  private EntryId base = EntryId.ZERO;

  private long baseTime;
  private EntryBatch entries = EntryBatch.EMPTY;
  private long discardableUpTo;
  private long commitIndex;

  long lastIndex() {
    return base.index() + entries.count();
  }

  long commitIndex() {
    return commitIndex;
  }

  long discardableUpTo() {
    return discardableUpTo;
  }

  EntryId idAt(long index) {
    return index == base.index() ? base : new EntryId(index, entries.termAt(index));
  }

  long timeAt(long index) {
    return index == base.index() ? baseTime : entries.timeAt(index);
  }

  EntryBatch range(long first, long last) {
    return first > last ? EntryBatch.EMPTY : entries.range(first, last);
  }

  /// Returns the committed entries that the storage must still hold.
  EntryBatch committed() {
    return range(discardableUpTo + 1, commitIndex);
  }

  void append(EntryBatch batch) {
    entries = EntryBatch.join(List.of(range(base.index() + 1, batch.firstIndex() - 1), batch));
  }

  void commit(long index) {
    commitIndex = index;
  }

  void allowDiscarding(long upTo) {
    discardableUpTo = Math.max(discardableUpTo, upTo);
  }

  void restartAfter(SnapshotMeta snapshot) {
    base = snapshot.last();
    baseTime = snapshot.replicatedTime();
    entries = EntryBatch.EMPTY;
    discardableUpTo = base.index();
    commitIndex = base.index();
  }

  /// Asserts that a storage that has just been opened summarizes and holds this log.
  void assertMatchesReopened(StorageDriver driver) throws StorageException {
    LogShape found = driver.storage().log();
    long start = Math.max(base.index(), Math.min(found.before().index(), discardableUpTo));
    EntryBatch kept = range(start + 1, lastIndex());
    // The node takes the time of an empty log from the snapshot, so the storage may report none.
    long lastTime = kept.isEmpty() && found.lastTime() == 0 ? 0 : timeAt(lastIndex());
    assertEquals(
        new LogShape(idAt(start), kept.termRuns(), kept.memberships(), lastTime), found, "log()");
    assertHoldsEntriesAfter(start, driver);
    long stored = driver.storage().storedCommitIndex();
    assertTrue(
        stored <= commitIndex,
        "storedCommitIndex() is " + stored + ", but the commit index is " + commitIndex);
  }

  /// Asserts that the storage may start after `start`, and holds every later entry.
  void assertHoldsEntriesAfter(long start, StorageDriver driver) throws StorageException {
    assertTrue(
        start <= discardableUpTo,
        "the log starts after " + start + ", but may be compacted only up to " + discardableUpTo);
    // A storage that never compacts need not report that a snapshot moved its start.
    long first = Math.max(start, base.index()) + 1;
    assertIterableEquals(
        TestEntries.of(range(first, lastIndex())), driver.readFrom(first, lastIndex()), "entries");
  }

  /// Reads from a random index, which may have been discarded, and from beyond the log's end.
  void assertRandomRead(RaftStorage storage, Prng random) throws StorageException {
    EntryBatch beyond = storage.read(lastIndex() + 1, Integer.MAX_VALUE);
    assertTrue(beyond.isEmpty(), "read " + beyond + " from a log that ends at " + lastIndex());
    if (!entries.isEmpty()) {
      long first = random.nextLong(base.index(), lastIndex()) + 1;
      assertRead(storage, first, random.logUniform(1, 100_000), entries, discardableUpTo);
    }
  }

  /// Asserts that a read returns the expected entries, and ignores any that follow them. The result
  /// may be empty if `first` is at most `discardableUpTo`.
  static void assertRead(
      RaftStorage storage, long first, long maxBytes, EntryBatch expected, long discardableUpTo)
      throws StorageException {
    EntryBatch found = storage.read(first, maxBytes);
    if (found.isEmpty() && first <= discardableUpTo) {
      return;
    }
    String call = "read(" + first + ", " + maxBytes + ") returned " + found;
    assertTrue(!found.isEmpty() && found.firstIndex() == first, call);
    assertTrue(found.count() == 1 || found.byteLength() <= maxBytes, call);
    long last = Math.min(found.lastIndex(), expected.lastIndex());
    assertIterableEquals(
        TestEntries.of(expected.range(first, last)),
        TestEntries.of(found.range(first, last)),
        call);
  }
}
