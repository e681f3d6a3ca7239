package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Codec;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the routing of log output from simulated nodes. */
class SimulatedLogTest {
  @Test
  void intoTheTraceAndNotWhereThoseOfTheHostGo() {
    List<String> hosts = new ArrayList<>();
    StringBuilder trace = new StringBuilder();
    GuardedLogger.Diversion before = GuardedLogger.divert((level, text) -> hosts.add(text.get()));
    try {
      new SimulatedRun(
              RunPlan.of(1).withNodes(3).withLength(Duration.ofSeconds(3)), RunObserver.NONE, trace)
          .play();
      SimulatedCluster story = SimulatedCluster.of(3);
      story.serve(Diary::new, Codec.utf8(), Codec.utf8());
      story.crash(story.leader());
      story.heal();
      story.settle();
      GuardedLogger.of(getClass()).info("the host's own");
    } finally {
      GuardedLogger.divert(before);
    }

    assertThat(hosts).containsExactly("the host's own");
    assertThat(trace).containsPattern("INFO node n1, group \\w+, term 0: started");
  }
}
