package io.bowline.raft.storage.log;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.protocol.EntryBatch;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Checks entries before they are written: indexes must be contiguous, and terms and times must not
/// decrease. Recovery would reject a log that breaks these rules.
final class AppendValidator {
  private final TermAndMembershipIndex termIndex;
  private final EntryReader reader;

  AppendValidator(TermAndMembershipIndex termIndex, EntryReader reader) {
    this.termIndex = termIndex;
    this.reader = reader;
  }

  /// Throws [IllegalArgumentException] if a batch is invalid.
  ///
  /// @throws StorageException if the entry before an overwrite cannot be read
  void validate(List<EntryBatch> batches) throws StorageException {
    long last = termIndex.last().index();
    for (int i = 0; i < batches.size(); i++) {
      EntryBatch batch = batches.get(i);
      if (batch.isEmpty()) {
        continue;
      }
      long first = batch.firstIndex();
      if (first <= termIndex.before().index()
          || first > last + 1
          || batch.lastIndex() > FieldCodec.MAX_NUMBER) {
        throw refused(batch, "leaves a gap or is out of range: the log ends at " + last);
      }
      if (!batch.isOrdered()
          || batch.termAt(first) < termBefore(batches, i, first)
          || batch.timeAt(first) < timeBefore(batches, i, first)
          || batch.last().term() > FieldCodec.MAX_NUMBER
          || batch.lastTime() > FieldCodec.MAX_NUMBER) {
        throw refused(batch, "has a term or time that decreases or is out of range");
      }
      last = batch.lastIndex();
    }
  }

  private static IllegalArgumentException refused(EntryBatch batch, String why) {
    return new IllegalArgumentException("the batch " + batch + " " + why);
  }

  private long termBefore(List<EntryBatch> batches, int end, long first) {
    EntryBatch before = batchContaining(batches, end, first - 1);
    return before == null ? termIndex.termAt(first - 1) : before.termAt(first - 1);
  }

  private long timeBefore(List<EntryBatch> batches, int end, long first) throws StorageException {
    EntryBatch before = batchContaining(batches, end, first - 1);
    if (before != null) {
      return before.timeAt(first - 1);
    }
    try {
      return timeAt(termIndex, reader, first - 1);
    } catch (StorageException e) {
      if (!CorruptFileException.caused(e)) {
        throw e;
      }
      return 0; // The write does not depend on the corrupt entry, which the scrubber will remove.
    }
  }

  /// Returns the timestamp that the leader gave the entry at `index`. The last entry's timestamp is
  /// in memory, so a disk read is needed only when an append overwrites earlier entries.
  static long timeAt(TermAndMembershipIndex termIndex, EntryReader reader, long index)
      throws StorageException {
    if (index == termIndex.last().index()) {
      return termIndex.lastTime();
    }
    if (index == termIndex.before().index()) {
      return termIndex.timeBefore();
    }
    EntryBatch read = reader.read(index, 1);
    return read.isEmpty() ? 0 : read.lastTime(); // compaction may have just removed the entry
  }

  /// Returns the last batch before position `end` that contains the index, or `null`.
  private static @Nullable EntryBatch batchContaining(
      List<EntryBatch> batches, int end, long index) {
    for (int i = end - 1; i >= 0; i--) {
      EntryBatch batch = batches.get(i);
      if (!batch.isEmpty() && index >= batch.firstIndex() && index <= batch.lastIndex()) {
        return batch;
      }
    }
    return null;
  }
}
