package io.bowline.raft.harness.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.shrink.CampaignFailure;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

class FailingSeedsTest {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final FailingSeeds seeds = new FailingSeeds(new PrintStream(out, false, UTF_8));

  @Test
  void printsEachFailureAtOnceAndAllInSeedOrderAtTheEnd() {
    seeds.add(new CampaignFailure(RunPlan.of(0x1F), "LIVENESS", 7, "no leader\ndetails"));
    assertThat(out.toString(UTF_8).lines()).containsExactly("failed: 0x1F LIVENESS: no leader");

    seeds.add(new CampaignFailure(RunPlan.of(3), "DURABILITY", 9, "lost an entry"));
    out.reset();
    seeds.printAll();

    assertThat(out.toString(UTF_8).lines())
        .containsExactly(
            "failing seeds: 2", "  0x3 DURABILITY: lost an entry", "  0x1F LIVENESS: no leader");
  }

  @Test
  void printsNothingWithoutFailures() {
    seeds.printAll();

    assertThat(out.size()).isZero();
  }
}
