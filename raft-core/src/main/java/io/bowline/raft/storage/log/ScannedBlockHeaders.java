package io.bowline.raft.storage.log;

import io.bowline.raft.model.LogShape;
import java.util.ArrayList;
import java.util.List;

/** Notes the valid block headers of a log, those behind a damage too. */
final class ScannedBlockHeaders {
  /** One for each conflict with a leader that the log still holds. */
  private final List<BlockHeader> overwrites = new ArrayList<>();

  private long highestIndex;

  void note(BlockHeader block) {
    highestIndex = Math.max(highestIndex, block.last().index());
    if (block.kind() == BlockHeader.Kind.OVERWRITE) {
      overwrites.add(block);
    }
  }

  /** Of a log of which all blocks before the first damage were replayed. */
  RecoverableLog remains(BlockReplayer replay, List<LogCorruption> damages, long highestTerm) {
    LogShape shape = replay.outline().shape();
    IntactBlock last = replay.applied();
    Segment in = replay.appliedIn();
    long wholeUpTo = shape.last().index();
    for (LogCorruption damage : damages) {
      wholeUpTo = Math.min(wholeUpTo, damage.firstIndex() - 1);
    }
    for (BlockHeader block :
        overwrites) { // what it has replaced must not come back (durability F6)
      if (!damages.isEmpty() && block.number() > replay.appliedNumber()) {
        wholeUpTo = Math.min(wholeUpTo, block.first() - 1);
      }
    }
    return new RecoverableLog(
        shape,
        wholeUpTo,
        damages.isEmpty() ? wholeUpTo : highestIndex,
        last == null ? 0 : last.block().commit(),
        highestTerm,
        damages.isEmpty() ? null : LogCorruption.text(damages),
        in == null ? null : in.path(),
        last == null || in == null ? 0 : in.align(last.block().end()));
  }
}
