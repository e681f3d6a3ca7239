package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.MixedProcesses.TIMEOUT;
import static io.bowline.raft.compatibility.MixedProcesses.Version.CURRENT;
import static io.bowline.raft.compatibility.MixedProcesses.Version.RELEASED;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.compatibility.MixedProcesses.Version;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Takes three processes with different clocks from the last release to a service with dates.
@Tag("long")
class DatesUpgradeTest {
  private static final List<Duration> CLOCK_ERRORS =
      List.of(Duration.ofDays(70 * 365), Duration.ofMillis(200), Duration.ofMillis(-200));

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<Integer> ports = Ports.free(3);
  private final Map<Integer, NodeProcess> nodes = new TreeMap<>();
  private MixedProcesses processes;

  @AfterEach
  void killProcesses() {
    if (processes != null) {
      processes.close();
    }
  }

  @Test
  @Timeout(900)
  void serviceRollsBackBeforeTheRaiseAndThenFiresATimerOnceAcrossAKill() throws Exception {
    processes = new MixedProcesses(directory);
    for (int id = 0; id < 3; id++) {
      restart(id, RELEASED);
    }
    askLeader(1, "note old", "^Committed");
    restart(0, CURRENT);
    askLeader(0, "note mixed", "^Committed");
    assertThat(ask(0, "create second")).isEqualTo("{}");
    restart(0, RELEASED);
    askLeader(0, "note back", "^Committed");
    assertThat(ask(0, "levels")).isEqualTo("[3, 3]");

    for (int id = 0; id < 3; id++) {
      restart(id, CURRENT);
    }
    askLeader(0, "raiseApplication", "^Done");
    askLeader(0, "set " + Instant.now(), "raise-feature-level 4");
    askLeader(0, "raiseFeature", "^Done");
    assertDoctorNamesTheWrongClock();

    Instant due = Instant.now().plusSeconds(5).truncatedTo(ChronoUnit.MILLIS);
    askLeader(0, "set " + due, "^Committed");
    nodes.get(0).kill();
    await().atMost(TIMEOUT).until(() -> ask(1, "list").contains("fired"));
    restart(0, CURRENT);
    askLeader(0, "note end", "^Committed");

    String events = ask(0, "list");
    assertThat(events).containsOnlyOnce("fired").contains("old", "mixed", "back");
    assertThat(Instant.parse(events.replaceAll(".*fired \\S+ at ([^,]+),.*", "$1")))
        .isBetween(due, Instant.now().plusSeconds(2));
    await()
        .atMost(TIMEOUT)
        .until(() -> ask(1, "list").equals(events) && ask(2, "list").equals(events));
  }

  private void assertDoctorNamesTheWrongClock() throws Exception {
    Path report = directory.resolve("doctor.log");
    String command = "doctor --plaintext --nodes 127.0.0.1:" + ports.get(1);
    processes.cli(CURRENT).start(command, report).waitFor();
    assertThat(Files.readString(report))
        .containsPattern("the clock of n0 is \\d+ s ahead")
        .doesNotContain("the clock of n1", "the clock of n2");
  }

  /// Makes the node the leader, and repeats the request until its answer contains the pattern.
  private void askLeader(int id, String request, String expected) {
    await(request + "; logs are in " + directory)
        .atMost(TIMEOUT)
        .until(
            () -> {
              nodes.keySet().stream()
                  .filter(other -> other != id && ask(other, "isLeader").equals("true"))
                  .forEach(leader -> ask(leader, "transfer n" + id));
              return ask(id, request);
            },
            Pattern.compile(expected).asPredicate());
  }

  private void restart(int id, Version version) throws IOException {
    if (nodes.containsKey(id)) {
      nodes.get(id).close();
    }
    String members =
        IntStream.range(0, 3)
            .mapToObj(each -> "n" + each + "=127.0.0.1:" + ports.get(each))
            .collect(joining(","));
    nodes.put(
        id,
        processes.start(
            version,
            "n" + id,
            AlarmHost.class.getName(),
            directory.resolve("n" + id).toString(),
            members,
            "n" + id,
            String.valueOf(version == CURRENT),
            CLOCK_ERRORS.get(id).toString()));
  }

  private String ask(int id, String request) {
    return processes.ask(nodes.get(id), request);
  }
}
