package io.bowline.raft.micrometer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Evaluates the shipped alert rules and dashboard queries with Prometheus's promtool.
@Tag("slow")
@Timeout(60)
class AlertRulesTest {
  private static final Path OPERATIONS = Path.of("../../docs/operations");
  private static final Path CASES = Path.of("src/test/resources/alerts-test.yml");

  @TempDir Path directory;

  @Test
  void alertsFireForFaultsButNotForRoutineOperations() throws Exception {
    Files.copy(OPERATIONS.resolve("alerts.yml"), directory.resolve("alerts.yml"));
    Files.copy(CASES, directory.resolve("test.yml"));

    promtool("test", "rules", "test.yml");
  }

  @Test
  void everyAlertHasCasesInWhichItFiresAndStaysSilent() throws IOException {
    List<String> alerts =
        Pattern.compile("- alert: (\\w+)")
            .matcher(Files.readString(OPERATIONS.resolve("alerts.yml")))
            .results()
            .map(match -> match.group(1))
            .toList();
    List<String> cases = List.of(Files.readString(CASES).split("\n  - name: "));

    assertThat(alerts).isNotEmpty();
    for (String alert : alerts) {
      String expectation = "{labels: '{alertname=\"" + alert + "\"}'";
      assertThat(cases)
          .withFailMessage("no case expects %s to fire", alert)
          .anyMatch(text -> text.startsWith(alert + " fires") && text.contains(expectation))
          .withFailMessage("no case expects %s to stay silent", alert)
          .anyMatch(text ->
              text.startsWith(alert + " stays silent")
                  && text.contains("*fired")
                  && !text.contains(expectation));
    }
  }

  @Test
  void dashboardQueriesAreValid() throws Exception {
    List<String> queries =
        Pattern.compile("\"expr\": (\".*\"),")
            .matcher(Files.readString(OPERATIONS.resolve("dashboard.json")))
            .results()
            .map(match -> match.group(1))
            .toList();
    Files.writeString(
        directory.resolve("queries.yml"),
        queries.stream()
            .map(query -> "{record: query" + queries.indexOf(query) + ", expr: " + query + "}")
            .collect(Collectors.joining(", ", "groups: [{name: dashboard, rules: [", "]}]")));

    assertThat(queries).isNotEmpty();
    promtool("check", "rules", "queries.yml");
  }

  private void promtool(String command, String subject, String file) throws Exception {
    Process process;
    try {
      process =
          new ProcessBuilder("promtool", command, subject, file)
              .directory(directory.toFile())
              .redirectErrorStream(true)
              .start();
    } catch (IOException _) {
      process = abort("needs promtool");
    }
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }
}
