package io.bowline.raft.storage.log;

import io.bowline.raft.protocol.LogShape;
import java.util.ArrayList;
import java.util.List;

/// Records the highest index and the overwrites found in all valid log block headers, including
/// those after a corrupt region. Offline recovery uses them to decide how much of a damaged log can
/// be trusted.
final class ScannedBlockHeaders {
  /// The headers of blocks that replace earlier entries. The list is short, because such a block is
  /// written only when the log conflicts with a leader's.
  private final List<BlockHeader> overwrites = new ArrayList<>();

  private long highestIndex;
  private long highestBlock;

  /// The log's last index after that block. Any higher index was overwritten.
  private long end;

  void add(BlockHeader block) {
    highestIndex = Math.max(highestIndex, block.last().index());
    if (block.number() >= highestBlock) {
      highestBlock = block.number();
      end = block.last().index();
    }
    if (block.kind() == BlockHeader.Kind.OVERWRITE) {
      overwrites.add(block);
    }
  }

  long highestBlock() {
    return highestBlock;
  }

  /// Computes how much of the log, from its start, can still be trusted. All blocks before the
  /// first corruption must have been replayed.
  RecoverableLog intactPrefix(
      BlockReplayer replay, List<LogCorruption> damages, long highestTerm, boolean hidesEnd) {
    LogShape shape = replay.termIndex().shape();
    IntactBlock last = replay.applied();
    Segment in = replay.appliedIn();
    long intactUpTo = shape.last().index();
    for (LogCorruption damage : damages) {
      intactUpTo = Math.min(intactUpTo, damage.firstIndex() - 1);
    }
    // exclude entries that a block after the damage replaced (durability.md rule F6)
    for (BlockHeader block : overwrites) {
      if (!damages.isEmpty() && block.number() > replay.appliedNumber()) {
        intactUpTo = Math.min(intactUpTo, block.first() - 1);
      }
    }
    return new RecoverableLog(
        shape,
        intactUpTo,
        damages.isEmpty() ? intactUpTo : highestIndex,
        damages.isEmpty() ? intactUpTo : end,
        last == null ? 0 : last.block().commit(),
        highestTerm,
        damages.isEmpty() ? null : LogCorruption.describeAll(damages),
        hidesEnd,
        in == null ? null : in.path(),
        last == null || in == null ? 0 : in.align(last.block().end()));
  }
}
