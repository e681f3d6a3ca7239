package io.bowline.raft.testkit.groups;

import static org.assertj.core.api.Assertions.assertThatCode;

import org.junit.jupiter.api.Test;

/**
 * Tests in simulation that a host restored from an old backup is barred from its group. Use {@code
 * -Drestored.seeds=COUNT} to run more seeds.
 */
class RestoredHostRunTest {
  @Test
  void hostRestoredFromAnOldCopyIsRejectedWhicheverGroupConnectsFirst() {
    for (int seed = 1; seed <= Integer.getInteger("restored.seeds", 16); seed++) {
      assertThatCode(new RestoredHostRun(seed)::run).as("seed %d", seed).doesNotThrowAnyException();
    }
  }
}
