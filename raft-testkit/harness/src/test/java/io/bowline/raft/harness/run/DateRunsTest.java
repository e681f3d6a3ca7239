package io.bowline.raft.harness.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.simulation.RunObserver;
import org.junit.jupiter.api.Test;

class DateRunsTest {
  @Test
  void runsWithDatesPassAndReplayFromTheirSeed() {
    for (long seed :
        RunCatalogTest.seedsOf(RunCatalog.DATES)
            .limit(Long.getLong("bowline.seeds", 2))
            .toArray()) {
      CampaignRun run = new CampaignRun(RunPlan.of(seed), RunObserver.NONE);

      run.run().requirePassed();

      assertThat(run.recordedPlan()).isEqualTo(RunPlan.of(seed));
    }
  }
}
