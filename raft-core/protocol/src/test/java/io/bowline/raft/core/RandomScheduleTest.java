package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Runs clusters of real Raft cores through seeded random sequences of messages and faults. Set the
/// number of runs and the first seed with `-Dschedules=N -DfirstSchedule=SEED`.
class RandomScheduleTest {
  private static final int STEPS = 600;

  @Test
  void safetyAndLivenessHoldOnRandomSchedules() {
    long first = Long.getLong("firstSchedule", 1);
    int reads = 0;
    long committed = 0;
    int schedules = Integer.getInteger("schedules", 500);
    for (long seed = first; seed < first + schedules; seed++) {
      RandomCluster cluster = new RandomCluster(seed);
      try {
        cluster.run(STEPS);
        cluster.settle();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            "-DfirstSchedule=" + seed + " -Dschedules=1\n" + cluster.describe(), e);
      }
      reads += cluster.readsServed;
      committed += cluster.checker.committed();
    }

    assertThat(reads).isGreaterThan(schedules / 10);
    assertThat(committed).isGreaterThan(schedules);
  }
}
