package io.bowline.raft.storage.log;

import io.bowline.raft.model.LogShape;
import java.util.ArrayList;
import java.util.List;

/** Collects facts from all valid block headers, including those after a corrupt region. */
final class ScannedBlockHeaders {
  /** The overwrite blocks still in the log, one per conflict with a leader. */
  private final List<BlockHeader> overwrites = new ArrayList<>();

  private long highestIndex;

  void add(BlockHeader block) {
    highestIndex = Math.max(highestIndex, block.last().index());
    if (block.kind() == BlockHeader.Kind.OVERWRITE) {
      overwrites.add(block);
    }
  }

  /** Computes the intact prefix. All blocks before the first corruption must have been replayed. */
  RecoverableLog intactPrefix(BlockReplayer replay, List<LogCorruption> damages, long highestTerm) {
    LogShape shape = replay.termIndex().shape();
    IntactBlock last = replay.applied();
    Segment in = replay.appliedIn();
    long intactUpTo = shape.last().index();
    for (LogCorruption damage : damages) {
      intactUpTo = Math.min(intactUpTo, damage.firstIndex() - 1);
    }
    for (BlockHeader block : overwrites) { // overwritten entries must not reappear (durability F6)
      if (!damages.isEmpty() && block.number() > replay.appliedNumber()) {
        intactUpTo = Math.min(intactUpTo, block.first() - 1);
      }
    }
    return new RecoverableLog(
        shape,
        intactUpTo,
        damages.isEmpty() ? intactUpTo : highestIndex,
        last == null ? 0 : last.block().commit(),
        highestTerm,
        damages.isEmpty() ? null : LogCorruption.describeAll(damages),
        in == null ? null : in.path(),
        last == null || in == null ? 0 : in.align(last.block().end()));
  }
}
