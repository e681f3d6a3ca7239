package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.MixedProcesses.TIMEOUT;
import static io.bowline.raft.compatibility.MixedProcesses.Version.CURRENT;
import static io.bowline.raft.compatibility.MixedProcesses.Version.RELEASED;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.compatibility.GoldenDisaster.Layout;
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

/// Upgrades a service with dates from the last release, on three processes with different clocks.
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
    askLeader(1, "set 2999-01-01T00:00:00Z", "^Committed");
    // The member with the lowest ID chooses a new group's level, so each release gets that turn.
    for (int upgraded = 0; upgraded < 2; upgraded++) {
      restart(upgraded, CURRENT);
      askLeader(upgraded, "note mixed", "^Committed");
      askLeader(upgraded, "set 2999-01-01T00:00:00Z", "^Committed");
      assertThat(ask(upgraded, "create by-n" + upgraded)).isEqualTo("{}");
      restart(upgraded, RELEASED);
      askLeader(upgraded, "note back", "^Committed");
    }
    for (int id = 0; id < 3; id++) {
      assertThat(ask(id, "levels")).isEqualTo("[4, 4, 4]");
    }

    for (int id = 0; id < 3; id++) {
      restart(id, CURRENT);
    }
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
            (id == 1 ? Layout.HOST : Layout.GROUP).name(),
            members,
            "n" + id,
            CLOCK_ERRORS.get(id).toString()));
  }

  private String ask(int id, String request) {
    return processes.ask(nodes.get(id), request);
  }
}
