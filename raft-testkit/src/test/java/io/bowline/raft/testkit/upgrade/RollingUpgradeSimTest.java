package io.bowline.raft.testkit.upgrade;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.testkit.upgrade.LevelTwo.Novelty;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs {@link RollingUpgrade} from the current build to {@link LevelTwo}. {@code -Dseed=N} runs a
 * single seed.
 */
@Tag("slow")
class RollingUpgradeSimTest {
  @TempDir Path classes;

  @Test
  void aGroupIsUpgradedWhileItServes() throws IOException {
    play(LevelTwo.build(classes, Set.of()), 1, 3);
  }

  @Test
  @Tag("long")
  void inManyMoreOrders() throws IOException {
    play(LevelTwo.build(classes, Set.of()), 4, Integer.getInteger("seeds", 60));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void aBuildThatDoesNotWaitForTheRaiseIsSeen(Novelty early) throws IOException {
    Build careless = LevelTwo.build(classes, Set.of(early));

    assertThatThrownBy(() -> play(careless, 1, 1))
        .hasMessageContainingAll("WAITS_FOR_THE_RAISE", "the new " + early);
  }

  private static void play(Build levelTwo, long first, int count) {
    Build levelOne = new Build("level 1", null);
    @SuppressWarnings("unchecked") // The class implements this interface in every build.
    ObjLongConsumer<ClassLoader> story =
        (ObjLongConsumer<ClassLoader>) Build.make(levelTwo, RollingUpgrade.Play.class);
    Long asked = Long.getLong("seed");
    for (int i = 0; i < (asked == null ? count : 1); i++) {
      long seed = asked == null ? first + i : asked;
      try {
        story.accept(levelOne, seed);
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("-Dseed=" + seed + ": " + e.getMessage(), e);
      }
    }
  }
}
