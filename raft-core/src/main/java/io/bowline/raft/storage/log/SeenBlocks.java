package io.bowline.raft.storage.log;

import io.bowline.raft.model.LogShape;
import java.util.ArrayList;
import java.util.List;

/** Notes the valid block headers of a log, those behind a damage too. */
final class SeenBlocks {
  /** One for each conflict with a leader that the log still holds. */
  private final List<Block> overwrites = new ArrayList<>();

  private long highestIndex;

  void note(Block block) {
    highestIndex = Math.max(highestIndex, block.last().index());
    if (block.kind() == Block.Kind.OVERWRITE) {
      overwrites.add(block);
    }
  }

  /** Of a log of which all blocks before the first damage were replayed. */
  LogRemains remains(Replay replay, List<Damage> damages, long highestTerm) {
    LogShape shape = replay.outline().shape();
    IntactBlock last = replay.applied();
    Segment in = replay.appliedIn();
    long wholeUpTo = shape.last().index();
    for (Damage damage : damages) {
      wholeUpTo = Math.min(wholeUpTo, damage.firstIndex() - 1);
    }
    for (Block block : overwrites) { // what it has replaced must not come back (durability F6)
      if (!damages.isEmpty() && block.number() > replay.appliedNumber()) {
        wholeUpTo = Math.min(wholeUpTo, block.first() - 1);
      }
    }
    return new LogRemains(
        shape,
        wholeUpTo,
        damages.isEmpty() ? wholeUpTo : highestIndex,
        last == null ? 0 : last.block().commit(),
        highestTerm,
        damages.isEmpty() ? null : Damage.text(damages),
        in == null ? null : in.path(),
        last == null || in == null ? 0 : in.align(last.block().end()));
  }
}
