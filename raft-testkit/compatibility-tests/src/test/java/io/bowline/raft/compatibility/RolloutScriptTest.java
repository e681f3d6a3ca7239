package io.bowline.raft.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs rollout.sh with shell functions in place of kubectl and the CLI. Each pod is a file that
/// holds its revision. A file such as report-221 overrides doctor's report for those revisions.
@Tag("slow")
@Timeout(60)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
class RolloutScriptTest {
  private static final Path SCRIPT =
      Path.of("../../raft-examples/spring-boot-service/kubernetes/rollout.sh").toAbsolutePath();
  private static final List<String> PODS = List.of("seats-1", "seats-2", "seats-3");
  private static final String FAKES =
      """
      kubectl() {
        case "$*" in
          *updateStrategy*) echo "$STRATEGY" ;;
          *updateRevision*) echo "$TARGET" ;;
          *creationTimestamp*) echo "2026-01-0${2#*/}T00:00:00Z" ;;
          *'hash!='*) for pod in seats-*; do [ "$(< $pod)" = "$TARGET" ] || echo "True:$pod"; done ;;
          'get pods'*) for pod in seats-*; do printf '%s ' "$(< $pod)"; done ;;
          'wait pod'*) [ ! -e "unready-$3" ] ;;
          delete*) printf "$TARGET" > "$3" ;;
          exec*doctor*) cat "report-$(cat seats-*)" 2> /dev/null || echo "$REPORT"; return 1 ;;
          exec*request-backup*) echo "no backup from $2"; return 1 ;;
        esac
      }
      source "$0"
      """;

  @TempDir Path directory;
  private String strategy = "OnDelete";
  private String report = "";
  private String output = "";

  @BeforeEach
  void startOnRevisionOne() throws IOException {
    for (String pod : PODS) {
      Files.writeString(directory.resolve(pod), "1");
    }
  }

  private void doctorFinds(String code) {
    report = "{\"findings\":[\"diverged\"],\"findingCodes\":[\"" + code + "\"],\"noteCodes\":[]}";
  }

  /// Returns the exit code and each pod's revision.
  private String rollOut(String revision, String... flags) throws Exception {
    List<String> command = new ArrayList<>(List.of("bash", "-c", FAKES, SCRIPT.toString()));
    command.addAll(List.of(flags));
    var builder =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true);
    builder.environment().remove("BOWLINE");
    builder
        .environment()
        .putAll(
            Map.of(
                "APP",
                "seats",
                "SOAK_SECONDS",
                "0",
                "TARGET",
                revision,
                "STRATEGY",
                strategy,
                "REPORT",
                report));
    Process script = builder.start();
    output = new String(script.getInputStream().readAllBytes(), UTF_8);
    StringBuilder result = new StringBuilder("exit " + script.waitFor() + ", pods ");
    for (String pod : PODS) {
      result.append(Files.readString(directory.resolve(pod)));
    }
    return result.toString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"diverged", "table_mismatch"})
  void faultyReleaseStopsAtItsFirstPodAndRollsBack(String code) throws Exception {
    doctorFinds(code);

    assertThat(rollOut("2")).isEqualTo("exit 1, pods 211");
    assertThat(rollOut("2")).isEqualTo("exit 1, pods 211");
    assertThat(rollOut("1")).isEqualTo("exit 0, pods 111");
    assertThat(rollOut("2", "--skip-checks")).isEqualTo("exit 0, pods 222");
    assertThat(rollOut("1")).isEqualTo("exit 0, pods 111");
    assertThat(rollOut("3", "--force")).isEqualTo("exit 0, pods 333");
  }

  @Test
  void secondLostDatabaseStopsTheRolloutButNotItsRollback() throws Exception {
    doctorFinds("database_losses_repeat");
    Files.writeString(directory.resolve("report-221"), report);
    doctorFinds("certificate_expiring");

    assertThat(rollOut("2")).isEqualTo("exit 1, pods 221");
    assertThat(rollOut("2")).isEqualTo("exit 1, pods 221");
    assertThat(rollOut("1")).isEqualTo("exit 0, pods 111");
  }

  @Test
  void unrelatedFindingPassesAndAnIncompleteCheckRepeats() throws Exception {
    doctorFinds("certificate_expiring");
    assertThat(rollOut("2")).isEqualTo("exit 0, pods 222");
    assertThat(output).containsOnlyOnce(report);

    doctorFinds("not_compared");
    assertThat(rollOut("3")).isEqualTo("exit 0, pods 333");
    assertThat(output).containsSubsequence(report, "incomplete", report);
  }

  @Test
  void doesNotWaitForAnOutvotedPod() throws Exception {
    Files.createFile(directory.resolve("unready-seats-1"));
    report = "- n1 of group seats is outvoted, and serves no client";

    assertThat(rollOut("2", "--skip-checks")).isEqualTo("exit 0, pods 222");
  }

  @Test
  void stopsIfDoctorDoesNotRun() throws Exception {
    assertThat(rollOut("2")).isEqualTo("exit 1, pods 211");
  }

  @Test
  void refusesAStatefulSetThatKubernetesUpdatesItself() throws Exception {
    strategy = "RollingUpdate";

    assertThat(rollOut("2")).isEqualTo("exit 1, pods 111");
    assertThat(output).contains("OnDelete");
  }

  @Test
  void endsByRequestingABackupAndOnlyWarnsIfThatFails() throws Exception {
    assertThat(rollOut("2", "--skip-checks")).isEqualTo("exit 0, pods 222");
    assertThat(output).containsSubsequence("no backup from deployment/seats-archiver", "warning");
  }
}
