package io.bowline.raft.micrometer;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.bowline.raft.RaftMetrics;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks that the emitted metrics, their help texts, the metrics page, the alerts and the
/// dashboard agree.
class MetricsPageTest {
  private static final Path OPERATIONS = Path.of("../../docs/operations");

  private static Stream<String> findMatches(String regex, Path file) {
    try {
      return Pattern.compile(regex)
          .matcher(Files.readString(file))
          .results()
          .map(match -> match.group(1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void everyMetricHasDescription() throws IOException {
    try (Stream<Path> sources =
        Files.walk(Path.of("../runtime/src/main/java/io/bowline/raft/runtime"))) {
      Set<String> emitted =
          sources
              .filter(Files::isRegularFile)
              .flatMap(file -> findMatches("\"(bowline\\.[a-z.]+)\"", file))
              .collect(toSet());
      Set<String> described = MetricDescriptions.BY_NAME.keySet();

      assertThat(Sets.difference(emitted, described))
          .as("add these metrics to MetricDescriptions.java and to docs/operations/metrics.md")
          .isEmpty();
      assertThat(Sets.difference(described, emitted))
          .as("MetricDescriptions.java lists these metrics, but no node emits them")
          .isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({"alerts.yml", "dashboard.json"})
  void everyRangeHoldsTwoSamplesAtTheIntervalThatThePageNames(String file) {
    List<Duration> intervals =
        findMatches("`scrape_interval: (\\w+)`", OPERATIONS.resolve("metrics.md"))
            .map(text -> Duration.parse("PT" + text))
            .toList();

    assertThat(intervals).hasSize(1);
    assertThat(findMatches("\\[(\\d+[smh])]", OPERATIONS.resolve(file)))
        .isNotEmpty()
        .allSatisfy(range ->
            assertThat(Duration.parse("PT" + range))
                .isGreaterThanOrEqualTo(intervals.getFirst().multipliedBy(2)));
  }

  @Test
  void pageListsEveryMetric() {
    List<String> rows =
        findMatches("(?m)^\\| (`bowline\\.[a-z.]+` .*) \\|$", OPERATIONS.resolve("metrics.md"))
            .toList();

    assertThat(rows).hasSameSizeAs(MetricDescriptions.BY_NAME.keySet());
    MetricDescriptions.BY_NAME.forEach((name, text) ->
        assertThat(rows).anyMatch(row -> row.startsWith("`" + name + "`") && row.endsWith(text)));
  }

  @ParameterizedTest
  @CsvSource({
    "alerts.yml, false",
    "alerts.yml, true",
    "dashboard.json, false",
    "dashboard.json, true"
  })
  void everyQueryFindsItsSeriesInPrometheus(String file, boolean unitNeutral) {
    List<String> exported = exportEveryMetric(unitNeutral);

    // A query gives either a name, or a regular expression for several names.
    assertThat(
            findMatches("\\b(bowline_[a-z_()?]+(?=\"})|bowline_[a-z_]+)", OPERATIONS.resolve(file)))
        .isNotEmpty()
        .allSatisfy(name -> assertThat(exported).as(name).anyMatch(one -> one.matches(name)));
  }

  /// Reports each metric with its documented type, and returns the names that a scrape shows.
  private static List<String> exportEveryMetric(boolean unitNeutral) {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    RaftMetrics metrics =
        unitNeutral
            ? MicrometerMetrics.withUnitNeutralNames(registry)
            : new MicrometerMetrics(registry);
    RaftMetrics.Sink sink = metrics.node(GroupId.of("main"), NodeId.of("n1"));
    documented("gauge").forEach(name -> sink.set(name, 1));
    documented("counter").forEach(name -> sink.add(name, 1));
    documented("histogram").forEach(name -> sink.time(name, 1));
    // The application or the Spring Boot starter registers these itself.
    findMatches("(bowline\\.certificate\\.[a-z.]+)", OPERATIONS.resolve("security.md"))
        .forEach(name -> Gauge.builder(name, () -> 1).register(registry));
    return registry.scrape().lines().map(line -> line.split("[{ ]", 2)[0]).distinct().toList();
  }

  private static Stream<String> documented(String type) {
    return findMatches("`(bowline\\.[a-z.]+)` \\| " + type, OPERATIONS.resolve("metrics.md"));
  }
}
