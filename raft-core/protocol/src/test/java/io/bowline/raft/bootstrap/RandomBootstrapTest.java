package io.bowline.raft.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Checks that randomly scheduled bootstraps terminate and create at most one group.
class RandomBootstrapTest {
  @Test
  void allNodesFormOneGroupInAnyMessageOrder() {
    for (long seed = 0; seed < 500; seed++) {
      RandomBootstrapRun walk = new RandomBootstrapRun(seed, 1 + (int) (seed % 5));

      walk.run((int) (seed % 40), 0, 2);

      assertThat(walk.allComplete()).as("seed %d: %s", seed, walk).isTrue();
    }
  }

  @Test
  void wipedReplicasNeverFormASecondGroup() {
    int completeRuns = 0;
    for (long seed = 0; seed < 1_000; seed++) {
      RandomBootstrapRun walk = new RandomBootstrapRun(seed, 2 + (int) (seed % 4));

      walk.run(100 + (int) (seed % 400), 2, 1);

      assertThat(walk.hasTerminated()).as("seed %d: %s", seed, walk).isTrue();
      completeRuns += walk.allComplete() ? 1 : 0;
    }
    // The seeds must produce both kinds of run: those in which every node completes bootstrap, and
    // those in which a node is left out of the group.
    assertThat(completeRuns).isBetween(100, 960);
  }
}
