package io.bowline.raft.harness.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.cluster.settings.ClusterAge;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the first seeds whose clusters start just below each boundary.
class AgedClusterTest {
  private static CampaignRun firstRun(Predicate<ClusterAge> wanted) {
    RunPlan plan = RunPlan.of(1).withNodes(3).withLength(Duration.ofSeconds(12));
    long seed =
        LongStream.range(1, 100_000)
            .filter(one -> wanted.test(ClusterAge.ofSeed(one)))
            .findFirst()
            .orElseThrow();
    return new CampaignRun(plan.withSeed(seed).withMaxOperations(600), RunObserver.NONE);
  }

  private static boolean isJustBelow(long value, long boundary) {
    return value < boundary && value > boundary - 10;
  }

  @ParameterizedTest
  @ValueSource(ints = {15, 16, 31, 32})
  void indexesAndTermsCrossAPowerOfTwoWhileClientClocksWrap(int bits) {
    long term = 1L << Math.min(bits, 31);
    CampaignRun run =
        firstRun(age ->
            isJustBelow(age.last().index(), 1L << bits)
                && age.last().term() == term - 1
                && age.clockNanos() == Long.MAX_VALUE);

    run.run().requirePassed();

    assertThat(run.cluster().referenceLog().lastIndex()).isGreaterThan(1L << bits);
    assertThat(run.cluster().protocol().committedTerm()).isGreaterThanOrEqualTo(term);
  }
}
