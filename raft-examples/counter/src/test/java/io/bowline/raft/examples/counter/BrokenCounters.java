package io.bowline.raft.examples.counter;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/// A counter state machine with deliberate bugs, used to prove that the checks can fail.
final class BrokenCounters implements StateMachine<Command, List<Count>> {
  /// The bug to inject.
  enum Bug {
    /// Every seventh increment is acknowledged but not stored.
    LOST_INCREMENT,
    /// Every seventh increment is applied twice.
    DUPLICATE_INCREMENT,
    /// Some replicas store a counter that the others lack.
    DIVERGENT_REPLICA,
    /// Reads use a stale copy that is refreshed only periodically.
    STALE_READ,
    /// Two increments get the same answer.
    DUPLICATE_REPLY
  }

  private static final int BUG_INTERVAL = 7;

  private final Map<String, Long> counts = new TreeMap<>();
  private final Bug bug;
  private final int instanceNumber;
  private Map<String, Long> copy = new TreeMap<>();
  private long applied;

  private BrokenCounters(Bug bug, int instanceNumber) {
    this.bug = bug;
    this.instanceNumber = instanceNumber;
  }

  /// Returns a state machine factory for one cluster.
  static Supplier<StateMachine<Command, List<Count>>> with(Bug bug) {
    AtomicInteger made = new AtomicInteger();
    return () -> new BrokenCounters(bug, made.incrementAndGet());
  }

  @Override
  public void apply(CommittedBatch<Command, List<Count>> batch) {
    while (batch.next()) {
      Command add = batch.command();
      boolean triggered = ++applied % BUG_INTERVAL == 0;
      long before = counts.getOrDefault(add.name(), 0L);
      long after = before + (triggered && bug == Bug.DUPLICATE_INCREMENT ? 2 : 1) * add.number();
      if (!triggered || bug != Bug.LOST_INCREMENT) {
        counts.put(add.name(), after);
      }
      if (triggered && bug == Bug.DIVERGENT_REPLICA && instanceNumber % 2 == 0) {
        counts.put("written by the second one only", applied);
      }
      if (triggered) {
        copy = new TreeMap<>(counts);
      }
      batch.reply(
          List.of(new Count(add.name(), triggered && bug == Bug.DUPLICATE_REPLY ? before : after)));
    }
  }

  @Override
  public List<Count> query(Command query) {
    Map<String, Long> read = bug == Bug.STALE_READ ? copy : counts;
    return query.name().isEmpty()
        ? counts.entrySet().stream().map(e -> new Count(e.getKey(), e.getValue())).toList()
        : List.of(new Count(query.name(), read.getOrDefault(query.name(), 0L)));
  }
}
