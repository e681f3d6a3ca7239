package io.bowline.raft.harness.upgrade;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.harness.upgrade.NextRelease.NewFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Runs [RollingUpgrade] from the current code to a hypothetical next release, which [NextRelease]
/// builds. `-Dseed=N` runs a single seed.
@Tag("slow")
class RollingUpgradeSimTest {
  @TempDir Path classes;

  @Test
  void rollingUpgradeSucceedsUnderLoad() throws IOException {
    runSeeds(NextRelease.build(classes, Set.of()), 1, 3);
  }

  @Test
  @Tag("long")
  void rollingUpgradeSucceedsAcrossManySeeds() throws IOException {
    runSeeds(NextRelease.build(classes, Set.of()), 4, Integer.getInteger("seeds", 60));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  void detectsNewFormatWrittenBeforeTheGroupHasEnabledIt(NewFormat early) throws IOException {
    BuildClassLoader faultyBuild = NextRelease.build(classes, Set.of(early));

    assertThatThrownBy(() -> runSeeds(faultyBuild, 1, 1))
        .hasMessageContainingAll("WAITS_FOR_THE_RAISE", "the new " + early);
  }

  private static void runSeeds(BuildClassLoader nextBuild, long first, int count) {
    BuildClassLoader currentBuild = new BuildClassLoader("current release", null);
    // The cast is safe because EntryPoint implements this JDK interface in every class loader.
    @SuppressWarnings("unchecked")
    ObjLongConsumer<ClassLoader> scenario =
        (ObjLongConsumer<ClassLoader>)
            BuildClassLoader.instantiate(nextBuild, RollingUpgrade.EntryPoint.class);
    Long requestedSeed = Long.getLong("seed");
    for (int i = 0; i < (requestedSeed == null ? count : 1); i++) {
      long seed = requestedSeed == null ? first + i : requestedSeed;
      try {
        scenario.accept(currentBuild, seed);
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("-Dseed=" + seed + ": " + e.getMessage(), e);
      }
    }
  }
}
