package io.bowline.raft.testkit.checks.safety;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class StorageSimTest {
  private static final int SEEDS = Integer.getInteger("seeds", 100);

  @Test
  void recoveryKeepsCompletedWritesAfterRandomCrashes() throws StorageException {
    simulate(Math.min(SEEDS, 20));
  }

  @Test
  @Tag("slow")
  void recoveryKeepsCompletedWritesForAllSeeds() throws StorageException {
    simulate(SEEDS);
  }

  private static void simulate(int seeds) throws StorageException {
    long operations = 0;
    long powerCuts = 0;
    long tornTails = 0;

    for (long seed = firstSeed(); seed < firstSeed() + seeds; seed++) {
      StorageCrashSimulation run = new StorageCrashSimulation(seed);
      try {
        run.run(8);
      } catch (RuntimeException | StorageException e) {
        throw new AssertionError("seed " + seed + " fails", e);
      }
      operations += run.operations;
      powerCuts += run.powerCuts;
      tornTails += run.tornTails;
    }

    assertThat(operations).isGreaterThan(10L * seeds);
    assertThat(powerCuts).isGreaterThan(seeds);
    assertThat(tornTails).isPositive();
  }

  private static long firstSeed() {
    return Long.decode(System.getProperty("seed", "0x100"));
  }
}
