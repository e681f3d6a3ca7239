package io.bowline.raft.examples.visits;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import java.util.HashMap;
import java.util.Map;

/** Counts each guest's visits. It takes no snapshots, so its log grows without bound. */
final class Visits implements StateMachine<String, Long> {
  private final Map<String, Long> counts = new HashMap<>();

  @Override
  public void apply(CommittedBatch<String, Long> batch) {
    while (batch.next()) {
      batch.reply(counts.merge(batch.command(), 1L, Long::sum));
    }
  }

  @Override
  public Long query(String guest) {
    return counts.getOrDefault(guest, 0L);
  }
}
