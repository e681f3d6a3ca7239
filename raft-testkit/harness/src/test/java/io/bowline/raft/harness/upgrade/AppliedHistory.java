package io.bowline.raft.harness.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.Map;
import java.util.TreeMap;

/// Records the command applied at each index, and checks that all replicas agree across builds and
/// restarts.
final class AppliedHistory {
  /// The record of one applied command: the timestamp and the application's version number (level)
  /// that the state machine saw, and the resulting state hash.
  record Effect(long command, long timeNanos, int applicationLevel, long state) {}

  private final Simulation simulation;
  private final TreeMap<Long, Effect> byIndex = new TreeMap<>();

  AppliedHistory(Simulation simulation) {
    this.simulation = simulation;
  }

  void recordApplied(NodeId node, long index, Effect effect) {
    Effect first = byIndex.putIfAbsent(index, effect);
    if (first != null && !first.equals(effect)) {
      throw simulation.failure(
          "REPLICAS_EQUAL",
          node
              + " applied "
              + effect
              + " at index "
              + index
              + ", but the first result at that index was "
              + first);
    }
  }

  long lastIndex() {
    return byIndex.isEmpty() ? 0 : byIndex.lastKey();
  }

  /// Asserts that exactly the given commands were applied, each at its index.
  void requireExactly(Map<Long, Long> commandsByIndex) {
    Map<Long, Long> commands = new TreeMap<>();
    byIndex.forEach((index, effect) -> commands.put(index, effect.command()));
    assertThat(commands).isEqualTo(commandsByIndex);
  }

  /// Asserts that the newer release's behavior starts exactly after the log entries that enabled
  /// it: `featureRaise` is the index for the library's features, and `applicationRaise` for the
  /// application's.
  void requireChangedAt(long featureRaise, long applicationRaise) {
    assertThat(byIndex.firstKey()).isLessThan(Math.min(featureRaise, applicationRaise));
    assertThat(byIndex.lastKey()).isGreaterThan(Math.max(featureRaise, applicationRaise));
    byIndex.forEach((index, effect) -> {
      assertThat(effect.timeNanos() % 1_000_000 == 0)
          .as("whole milliseconds at %d, raised at %d", index, featureRaise)
          .isEqualTo(index > featureRaise);
      assertThat(effect.applicationLevel())
          .as("application level at %d, raised at %d", index, applicationRaise)
          .isEqualTo(index > applicationRaise ? 2 : 1);
    });
  }
}
