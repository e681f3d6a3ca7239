package io.bowline.raft.harness.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.ServiceDeclaration;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Tests at which feature levels the simulator runs a user's service.
class DrawnFeatureLevelTest {
  @Test
  void serviceWithDatesRunsAtEachLevelThatHasThem() {
    assertThat(levelsOfRuns(true)).containsExactly(4, 5);
  }

  @Test
  void serviceWithoutDatesAlsoRunsAtTheOldestLevels() {
    assertThat(levelsOfRuns(false)).containsExactly(1, 2, 4, 5);
  }

  private static Set<Integer> levelsOfRuns(boolean usesDates) {
    Set<Integer> levels = new TreeSet<>();
    class Recorder extends DateKeepingService {
      @Override
      public void apply(CommittedBatch<Command, Reply> batch) {
        while (batch.next()) {
          levels.add(batch.featureLevel());
          batch.reply(batch.command().is(PING) ? PING.reply(true) : Reply.tick());
        }
      }

      @Override
      public ServiceDeclaration serviceDeclaration() {
        return usesDates ? super.serviceDeclaration() : ServiceDeclaration.implying(1);
      }
    }
    var service =
        ServiceUnderTest.of(Recorder::new).asking(_ -> DateKeepingService.PING.command(true));
    for (long seed = 1; seed <= 40; seed++) {
      RunPlan plan = RunPlan.of(seed).withNodes(1).withClients(1).withLength(Duration.ofSeconds(1));
      new SimulatedRun(plan, RunObserver.NONE, service).run().requirePassed();
    }
    return levels;
  }
}
