package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that three nodes elect and keep a leader on slow disks, because election timers start only
/// once the vote is durable (protocol.md rule 3). The election timeout is 1 s, and a vote takes two
/// fsyncs.
class SlowDiskElectionTest {
  private static final int SEEDS = 25;

  @ParameterizedTest
  @CsvSource({"10, 2500", "300, 6000", "450, 8000", "700, 10000", "900, 12000"})
  void slowDisksElectALeaderAndKeepIt(long fsyncMs, long electedWithinMs) {
    for (long seed = 1; seed <= SEEDS; seed++) {
      SlowDiskCluster group = new SlowDiskCluster(seed, fsyncMs);

      assertThat(group.runUntilElected(electedWithinMs))
          .as("seed %s", seed)
          .isLessThan(electedWithinMs);

      group.run(10_000, 100); // let competing elections finish
      long term = group.term();
      long commit = group.commitIndex();
      group.run(60_000, 100);
      assertThat(group.term()).as("seed %s: the term is stable", seed).isEqualTo(term);
      assertThat(group.leader()).isNotNull();
      assertThat(group.commitIndex()).isGreaterThan(commit + 400);
    }
  }
}
