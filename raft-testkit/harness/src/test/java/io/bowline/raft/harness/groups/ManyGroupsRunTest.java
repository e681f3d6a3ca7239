package io.bowline.raft.harness.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.bowline.raft.testkit.engine.Simulation;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs a few seeds of the multi-group simulation. Use `-Dgroups.seeds=FIRST-LAST` to choose the
/// seeds and `-Dgroups.trace=FILE` to write a trace.
class ManyGroupsRunTest {
  @Test
  @Tag("long")
  void seedsPassAllChecksAndReachAllCoveragePoints() throws IOException {
    String[] seeds = System.getProperty("groups.seeds", "1-24").split("-", 2);
    String trace = System.getProperty("groups.trace");
    Set<String> seen = new TreeSet<>();
    try (Writer text = trace == null ? null : Files.newBufferedWriter(Path.of(trace))) {
      for (long seed = Long.decode(seeds[0]); seed <= Long.decode(seeds[1]); seed++) {
        seen.addAll(run(new Simulation(seed, text)).marks().seen().keySet());
      }
    }
    Simulation placed = new Simulation(1);
    new ManyGroupsRun(placed, true).runWithPlacement(null);
    seen.addAll(placed.marks().seen().keySet());

    assertThat(seen)
        .containsAll(
            trace != null
                ? List.of()
                : Stream.of(MultiGroupCoverage.values()).map(MultiGroupCoverage::text).toList());
  }

  @ParameterizedTest
  @Tag("slow")
  @EnumSource
  void placementScenarioPassesAllChecks(PlacementScenarios.Kind scenario) {
    ManyGroupsRun run = new ManyGroupsRun(new Simulation(2), true);

    assertThatNoException().isThrownBy(() -> run.runWithPlacement(scenario));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void hostRestoredFromAnOldCopyIsFenced(long seed) {
    assertThatNoException()
        .isThrownBy(new ManyGroupsRun(new Simulation(seed))::runWithRestoredHost);
  }

  @Test
  @Tag("slow")
  void balancerAvoidsAHostWhoseStateMachinesHang() {
    assertThatNoException().isThrownBy(new ManyGroupsRun(new Simulation(1))::runWithHungHost);
  }

  /// With this seed, a connection to the killed host would end after the groups have quiesced.
  @Test
  @Tag("slow")
  void lateResetOfAKilledHostsConnectionIsNoFalseAlarm() {
    assertThat(run(new Simulation(0x19B3E5C606DL)).marks().seen())
        .containsKey(MultiGroupCoverage.REST_WITHOUT_A_MEMBER.text());
  }

  @Test
  void sameSeedGivesSameTraceHash() {
    assertThat(run(new Simulation(7)).trace().hash())
        .isEqualTo(run(new Simulation(7)).trace().hash());
  }

  private static Simulation run(Simulation simulation) {
    new ManyGroupsRun(simulation).run();
    return simulation;
  }
}
