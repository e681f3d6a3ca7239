package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.ConfigException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class RaftConfigTest {
  @Test
  void reportsEveryProblemWithFieldValueAndRange() {
    RaftConfig.Builder builder =
        RaftConfig.builder()
            .heartbeatInterval(Duration.ofMillis(50))
            .electionTimeout(Duration.ofMillis(20))
            .maxCommandBytes(0)
            .maxWaitingReads(-1);

    assertThatThrownBy(builder::build)
        .isInstanceOfSatisfying(
            ConfigException.class,
            e ->
                assertThat(e.problems())
                    .containsExactly(
                        "electionTimeout=PT0.02S is less than 3 heartbeat intervals"
                            + " of PT0.05S, so one lost packet could start an election. "
                            + "Use at least PT0.15S",
                        "maxCommandBytes=0 is not within 1 to 67108800",
                        "maxWaitingReads=-1 is not within 1 to 16777216"))
        .hasMessageStartingWith("3 problems in RaftConfig: ");
  }

  @Test
  void rejectsInconsistentLimits() {
    assertThatThrownBy(
            () -> RaftConfig.builder().maxInflightBytes(8 << 10).maxBatchBytes(16 << 10).build())
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("maxInflightBytes=8192 is less than maxBatchBytes=16384");
  }

  @Test
  @SuppressWarnings("NullAway") // passes null on purpose
  void reportsNullDurationsAsConfigProblems() {
    RaftConfig.Builder builder =
        RaftConfig.builder().heartbeatInterval(null).electionTimeout(null).proposalTimeout(null);

    assertThatThrownBy(builder::build)
        .isInstanceOfSatisfying(
            ConfigException.class,
            e ->
                assertThat(e.problems())
                    .containsExactly(
                        "heartbeatInterval=null is not within PT0.001S to PT1M",
                        "electionTimeout=null is not within PT0.001S to PT1H",
                        "proposalTimeout=null is not within PT0.001S to PT1H"));
  }

  @Test
  void everyDefaultIsTheSameInTheCodeItsJavadocAndTheConfigurationPage() throws Exception {
    String source = Files.readString(Path.of("src/main/java/io/bowline/raft/RaftConfig.java"));
    Pattern javadoc = Pattern.compile("Default ([^.]+)\\. @param value see \\[RaftConfig#(\\w+)");
    String unwrapped = source.replaceAll("(\n *///)+ *", " ");
    List<String> documented =
        javadoc.matcher(unwrapped).results().map(m -> m.group(2) + " " + m.group(1)).toList();
    List<String> rows =
        Files.readAllLines(Path.of("../../docs/operations/configuration.md")).stream()
            .filter(line -> line.startsWith("| `"))
            .map(line -> line.split(" *\\| *", -1))
            .map(row -> row[1].replace("`", "") + " " + row[3].replaceAll("^on$", "true"))
            .toList();

    List<String> defaults = format(RaftConfig.defaults());
    assertThat(documented).isEqualTo(defaults);
    defaults.addAll(format(SnapshotConfig.defaults()));
    assertThat(rows).isEqualTo(defaults);
  }

  private static List<String> format(Record settings) throws ReflectiveOperationException {
    List<String> all = new ArrayList<>();
    for (RecordComponent field : settings.getClass().getRecordComponents()) {
      Object value = field.getAccessor().invoke(settings);
      all.add(field.getName() + " " + format(field.getName(), value));
    }
    return all;
  }

  private static String format(String field, Object value) {
    if (value instanceof Duration time) {
      return time.toMillis() % 1000 == 0 ? time.toSeconds() + " s" : time.toMillis() + " ms";
    }
    if (value instanceof Number number && field.toLowerCase(Locale.ROOT).contains("bytes")) {
      long kib = number.longValue() >> 10;
      if (kib >= 1 << 20) {
        return (kib >> 20) + " GiB";
      }
      return kib % 1024 == 0 ? (kib >> 10) + " MiB" : kib + " KiB";
    }
    return value instanceof Number number
        ? String.format(Locale.ROOT, "%,d", number.longValue())
        : value.toString();
  }
}
