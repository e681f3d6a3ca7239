package io.bowline.raft.harness.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Tests that the limit on a node's timers allows one timer for each pending backup.
class PendingBackupsRunTest {
  /// A seed whose run has an archiver.
  private static final long SEED = 0xC0370CCA43L;

  @Test
  void archiverMayRequestManyBackupsFromAPausedNode() {
    RunPlan plan =
        RunPlan.of(SEED)
            .withNodes(1)
            .withClients(1)
            .withMaxOperations(28)
            .withLength(Duration.ofSeconds(30))
            .withSchedule(FaultSchedule.parse("5s for 0s Pause node=n1 nanos=20000000000"));
    CampaignRun run = new CampaignRun(plan, RunObserver.NONE);
    int[] timers = new int[1];
    run.cluster()
        .simulation()
        .world(
            24_000_000_000L,
            -1,
            "count the timers",
            () -> timers[0] = run.cluster().node(0).environment().timers());

    assertThat(run.run().failure()).isNull();
    assertThat(timers[0]).as("timers before the pause ends").isGreaterThan(30);
  }
}
