package io.bowline.raft.testkit.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.Map;
import java.util.TreeMap;

/** What was applied at each index, by whichever build, in whichever life. */
final class Applied {
  /** A command, what apply was told about it, and a hash of the state behind it. */
  record Effect(long command, long timeNanos, int applicationLevel, long state) {}

  private final Simulation simulation;
  private final TreeMap<Long, Effect> byIndex = new TreeMap<>();

  Applied(Simulation simulation) {
    this.simulation = simulation;
  }

  void by(NodeId node, long index, Effect effect) {
    Effect first = byIndex.putIfAbsent(index, effect);
    if (first != null && !first.equals(effect)) {
      throw simulation.failure(
          "REPLICAS_EQUAL", node + " has " + effect + " at " + index + ", another " + first);
    }
  }

  long last() {
    return byIndex.isEmpty() ? 0 : byIndex.lastKey();
  }

  /** Each of these once, at its index, and no other. */
  void requireExactly(Map<Long, Long> commandsByIndex) {
    Map<Long, Long> commands = new TreeMap<>();
    byIndex.forEach((index, effect) -> commands.put(index, effect.command()));
    assertThat(commands).isEqualTo(commandsByIndex);
  }

  /** Apply has changed at these indexes, not sooner and not later. */
  void requireChangedAt(long featureRaise, long applicationRaise) {
    assertThat(byIndex.firstKey()).isLessThan(Math.min(featureRaise, applicationRaise));
    assertThat(byIndex.lastKey()).isGreaterThan(Math.max(featureRaise, applicationRaise));
    byIndex.forEach(
        (index, effect) -> {
          assertThat(effect.timeNanos() % 1_000_000 == 0)
              .as("whole milliseconds at %d, raised at %d", index, featureRaise)
              .isEqualTo(index > featureRaise);
          assertThat(effect.applicationLevel())
              .as("application level at %d, raised at %d", index, applicationRaise)
              .isEqualTo(index > applicationRaise ? 2 : 1);
        });
  }
}
