package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.SimulatedService;
import io.bowline.raft.testkit.faults.NodeFault;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Scripted fault scenarios: an isolated leader, a power failure and a leader crash.
class CounterStoriesTest {
  private static final Command ONE_VISIT = new Command("visits", 1);
  private static final Command VISITS = new Command("visits", 0);

  private final SimulatedCluster cluster = SimulatedCluster.of(3);
  private final SimulatedService<Command, List<Count>> counters =
      cluster.serve(Counters::new, Counters.COMMANDS, Counters.COUNTS);

  private static List<Count> visits(long number) {
    return List.of(new Count("visits", number));
  }

  @Test
  void replicasAgreeAfterIsolatedLeaderRejoins() {
    counters.write(ONE_VISIT);
    NodeId old = cluster.leader();

    cluster.isolate(old);
    counters.write(ONE_VISIT);
    cluster.heal();
    cluster.settle();

    assertThat(counters.copies(VISITS)).hasSize(3).containsOnly(visits(2));
  }

  @Test
  void incrementSurvivesPowerFailureOnAllNodes() {
    counters.write(ONE_VISIT);

    cluster.strike(new NodeFault.PowerCutOfAll(0)); // all unsynced writes are lost
    cluster.heal();

    assertThat(counters.read(VISITS)).isEqualTo(visits(1));
  }

  @Test
  void incrementIsAppliedOnceWhenLeaderCrashes() {
    cluster.settle();

    var call = counters.submit(ONE_VISIT);
    cluster.letPass(Duration.ofMillis(2)); // the command is now in flight
    cluster.crash(cluster.leader());
    cluster.settle(); // the client retries on the new leader

    assertThat(call.join()).isInstanceOf(Outcome.Committed.class);
    assertThat(counters.read(VISITS)).isEqualTo(visits(1));
  }
}
