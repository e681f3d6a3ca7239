package io.bowline.raft.harness.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.checks.coverage.CorruptionCoverage;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.simulation.StorageLayout;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests scrubbing and rebuilding under all checks of the main run.
@Tag("slow")
class RebuildSimTest {
  private static final int MAX_SEEDS = 20;

  @ParameterizedTest
  @CsvSource({
    "GROUP_DIRECTORY, GROUP_DIRECTORY_REBUILT, GROUP_DIRECTORY_REPAIRED",
    "HOST_DIRECTORY, HOST_DIRECTORY_REBUILT, HOST_DIRECTORY_REPAIRED"
  })
  void corruptHostsHealWithoutAnOperator(
      StorageLayout layout, CorruptionCoverage rebuilt, CorruptionCoverage repaired) {
    List<String> wanted = List.of(rebuilt.text(), repaired.text());
    Set<String> seen = new TreeSet<>();

    // The seed chooses the corrupt byte, and not every byte needs a rebuild.
    for (long seed = 1; seed <= MAX_SEEDS && !seen.containsAll(wanted); seed++) {
      seen.addAll(runAndListEvents(seed, layout));
    }

    assertThat(seen).containsAll(wanted);
  }

  private static Set<String> runAndListEvents(long seed, StorageLayout layout) {
    RunPlan plan =
        RunPlan.of(seed)
            .withNodes(3)
            .withLayout(layout)
            .withLength(Duration.ofSeconds(14))
            .withMaxOperations(300)
            .withSchedule(
                FaultSchedule.parse(
                    """
                    4s for 1s ReadErrors node=n1 rate=1 restarts=true
                    6s for 1s GarbledRead node=n3
                    9s for 3s RestartCorrupt node=n2 withoutQuorum=true order=1
                    """));

    CampaignRun run = CampaignRun.ofOneGroup(plan, null);
    run.run().requirePassed();
    return run.cluster().simulation().marks().seen().keySet();
  }
}
