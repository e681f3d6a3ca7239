package io.bowline.raft.testkit.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.bowline.raft.testkit.groups.LivenessSettings.Scenario;
import io.bowline.raft.testkit.simulation.Marks;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs a few seeds of the liveness simulation. Use {@code -Dliveness.seeds=FIRST-LAST} to choose
 * the seeds and {@code -Dliveness.trace=FILE} to write a trace.
 */
class LivenessRunTest {
  @ParameterizedTest
  @EnumSource
  void scenarioPassesAllChecks(Scenario scenario) {
    assertThatNoException().isThrownBy(() -> new LivenessRun(5, scenario, null).run(new Marks()));
  }

  @Test
  @Tag("slow")
  void seedsPassAllChecksAndReachAllCoveragePoints() throws IOException {
    String requested = System.getProperty("liveness.seeds");
    String[] seeds = (requested == null ? "1-80" : requested).split("-", 2);
    String trace = System.getProperty("liveness.trace");
    Marks marks = new Marks();
    try (Writer text = trace == null ? null : Files.newBufferedWriter(Path.of(trace))) {
      for (long seed = Long.decode(seeds[0]); seed <= Long.decode(seeds[1]); seed++) {
        long unused = new LivenessRun(seed, text).run(marks);
      }
    }

    if (requested == null) {
      assertThat(marks.seen().keySet())
          .containsAll(Stream.of(LivenessCoverage.values()).map(LivenessCoverage::text).toList());
    }
  }

  @Test
  void sameSeedGivesSameTraceHash() {
    assertThat(new LivenessRun(7, null).run(new Marks()))
        .isEqualTo(new LivenessRun(7, null).run(new Marks()));
  }
}
