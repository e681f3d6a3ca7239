package io.bowline.raft.harness.run;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// The simulations of the profile `pit`. Each seed is a test of its own, so that PIT runs only the
/// seeds that reach a mutant.
class MutationSeeds {
  static LongStream seeds() {
    return LongStream.rangeClosed(1, 16);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void runViolatesNoInvariant(long seed) {
    new CampaignRun(RunPlan.of(seed).withNodes(3), RunObserver.NONE).run().requirePassed();
  }
}
