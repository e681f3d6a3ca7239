package io.bowline.raft.storage.log;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/// Rebuilds the log's in-memory indexes at startup by replaying its blocks of entries in file order
/// (durability.md rule F6). A block stays pending until something written later (a block header, a
/// segment footer or the term and vote file) records that it was fsynced. A block without such
/// proof may exist only in the page cache, so recovery must write it again before use
/// (durability.md rule D-h). Not thread-safe.
final class BlockReplayer {
  private final TermAndMembershipIndex termIndex;
  private final SparseLogIndex index = new SparseLogIndex();
  private final EntryReader reader;
  private final Deque<LocatedBlock> pending = new ArrayDeque<>();
  private @Nullable IntactBlock applied;
  private @Nullable Segment appliedIn;

  /// Creates a replayer with no blocks.
  ///
  /// @param termIndex an empty index that defines where the log starts
  /// @param files used to read the entry before an overwrite
  BlockReplayer(TermAndMembershipIndex termIndex, SegmentFileCache files) {
    this.termIndex = termIndex;
    reader = new EntryReader(index, files);
  }

  /// An intact block and where it was found.
  record LocatedBlock(Segment segment, IntactBlock block) {}

  TermAndMembershipIndex termIndex() {
    return termIndex;
  }

  SparseLogIndex index() {
    return index;
  }

  /// Queues the next intact log block until it is known to be durable. Its header says which
  /// earlier blocks had been fsynced, and those are first added to the in-memory indexes.
  void add(Segment segment, IntactBlock block) throws StorageException {
    markDurable(block.block().durableBlock());
    pending.add(new LocatedBlock(segment, block));
  }

  /// Adds the queued log blocks up to `number` to the in-memory indexes, now that they are known to
  /// have been fsynced.
  void markDurable(long number) throws StorageException {
    while (!pending.isEmpty() && pending.getFirst().block().number() <= number) {
      apply(pending.removeFirst());
    }
  }

  private void apply(LocatedBlock found) throws StorageException {
    IntactBlock scanned = found.block();
    BlockHeader block = scanned.block();
    if (block.kind() == BlockHeader.Kind.OVERWRITE
        && block.first() >= 1
        && block.first() <= termIndex.before().index()) {
      // This block replaced entries of an earlier segment file, which compaction has since
      // deleted. The log therefore starts at this block's first entry, earlier than the segment
      // header says.
      termIndex.resetAfter(block.previous(), 0);
    } else {
      requireContiguous(found.segment(), block);
    }
    if (block.count() > 0) {
      requireMonotonicTime(found.segment(), scanned);
      termIndex.append(scanned.runs(), scanned.memberships(), scanned.lastTime());
    }
    index.add(found.segment(), block, scanned.fingerprint(), scanned::walk);
    applied = scanned;
    appliedIn = found.segment();
  }

  private void requireContiguous(Segment segment, BlockHeader block) throws StorageException {
    EntryId last = termIndex.last();
    boolean overwrites = block.kind() == BlockHeader.Kind.OVERWRITE;
    boolean fits =
        block.kind() != BlockHeader.Kind.FILL
            && block.first() > termIndex.before().index()
            && overwrites == (block.first() <= last.index())
            && block.first() <= last.index() + 1
            && termIndex.termAt(block.previous().index()) == block.previous().term();
    if (!fits) {
      throw new StorageException(
          segment.path()
              + ": block "
              + block.number()
              + " ("
              + block.kind()
              + ") at byte "
              + block.offset()
              + " follows "
              + block.previous()
              + ", but the log ends at "
              + last
              + ". "
              + StorageException.WAYS_OUT);
    }
  }

  /// Throws if the block's first entry has an earlier timestamp than the entry before it. The
  /// library never writes such a log and could not read it back.
  private void requireMonotonicTime(Segment segment, IntactBlock scanned) throws StorageException {
    BlockHeader block = scanned.block();
    long before = AppendValidator.timeAt(termIndex, reader, block.previous().index());
    if (scanned.firstTime() < before) {
      throw new StorageException(
          segment.path()
              + ": block "
              + block.number()
              + " at byte "
              + block.offset()
              + " begins at time "
              + scanned.firstTime()
              + ", but the previous entry has time "
              + before
              + ". "
              + StorageException.WAYS_OUT);
    }
  }

  /// Discards the queued blocks that follow the last valid block named in the segment's footer.
  /// They are duplicates, because an earlier crash recovery copied them to the next segment.
  void dropPending() {
    pending.clear();
  }

  /// Returns the intact blocks that are not known to be durable.
  Deque<LocatedBlock> pending() {
    return pending;
  }

  /// Returns the last log block that was added to the in-memory indexes, or `null`.
  @Nullable IntactBlock applied() {
    return applied;
  }

  /// Returns the segment file of the last block added to the in-memory indexes, or `null`.
  @Nullable Segment appliedIn() {
    return appliedIn;
  }

  /// Returns whether the last block added to the in-memory indexes is in the given segment file.
  boolean lastAppliedIsIn(@Nullable Segment segment) {
    return appliedIn != null && appliedIn == segment;
  }

  /// Returns the number of the last log block that was added to the in-memory indexes, or 0.
  long appliedNumber() {
    return applied == null ? 0 : applied.number();
  }

  /// Returns the number of the last intact log block, whether or not it is known to be durable.
  long lastNumber() {
    return pending.isEmpty() ? appliedNumber() : pending.getLast().block().number();
  }
}
