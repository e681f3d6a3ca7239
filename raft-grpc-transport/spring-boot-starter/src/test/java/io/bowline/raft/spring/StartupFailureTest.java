package io.bowline.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.bowline.raft.GroupBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.core.io.support.SpringFactoriesLoader;

/// Checks what Spring prints, in place of a stack trace, when the starter refuses to start.
class StartupFailureTest {
  @TempDir Path directory = Path.of("");

  private SpringApplicationBuilder member(String... properties) {
    return new SpringApplicationBuilder(BowlineAutoConfigurationTest.Service.class)
        .properties(
            "spring.main.banner-mode=off",
            "base=" + directory,
            "bowline.cluster=test",
            "bowline.plaintext=true",
            "bowline.node=n1",
            "bowline.listen=127.0.0.1:0",
            "bowline.directory=${base}/n1")
        .properties(properties);
  }

  /// Returns the first analysis of the registered analyzers, as Spring does, or an empty string.
  static String analysisOf(SpringApplicationBuilder application, String... arguments) {
    Throwable failure = catchThrowable(() -> application.run(arguments).close());
    assertThat(failure).isNotNull();
    // Skip Spring's analyzers that need a bean factory.
    return SpringFactoriesLoader.forDefaultResourceLocation()
        .load(FailureAnalyzer.class, (_, _, _) -> {})
        .stream()
        .map(analyzer -> analyzer.analyze(failure))
        .filter(Objects::nonNull)
        .map(analysis -> analysis.getDescription() + "\n" + analysis.getAction())
        .findFirst()
        .orElse("");
  }

  @ParameterizedTest
  @CsvSource({
    "bowline.start=resume, bowline.start=auto",
    "bowline.directory=${base}/missing/n1 bowline.start=auto, parent of bowline.directory",
    "bowline.start=join bowline.election.timeout=5s, did you mean bowline.election-timeout?",
    "bowline.start=join bowline.tls=true, unknown property bowline.tls",
    "bowline.cluster=a/b, bowline.cluster",
    "bowline.group=a/b, bowline.group",
    "bowline.listen=nonsense, bowline.listen",
    "bowline.max-waiting-reads=-1, bowline.max-waiting-reads",
    "bowline.heartbeat-interval=5s, bowline.election-timeout",
    "bowline.plaintext=false bowline.tls.bundle=missing, bowline.tls",
    "bowline.plaintext=false bowline.tls.key=a bowline.tls.certificate=b bowline.tls.authorities=c, bowline.tls"
  })
  void refusalIsShortAndNamesTheProperty(String properties, String expected) {
    String analysis =
        analysisOf(
            member("bowline.members.n1=127.0.0.1:28001").properties(properties.split(" ", -1)));

    assertThat(analysis).contains(expected);
    assertThat(analysis.lines()).hasSizeLessThan(6);
  }

  @Test
  void halfOfAutopilotsPropertiesNamesTheOtherHalf() throws IOException {
    Path hosts = Files.writeString(directory.resolve("hosts"), "n1=127.0.0.1:28001");

    assertThat(analysisOf(member("bowline.autopilot.hosts-file=" + hosts)))
        .contains("bowline.start=auto");
    assertThat(analysisOf(member("bowline.start=auto", "bowline.advertise=127.0.0.1:28001")))
        .contains("bowline.autopilot.hosts-file")
        .doesNotContain("RaftHost.Builder");
  }

  @Test
  void takenPortNamesTheListenAddress() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + taken.getLocalPort();

      assertThat(analysisOf(member("bowline.members.n1=" + address, "bowline.listen=")))
          .contains(address, "bowline.listen");
    }
  }

  static final class FaultyCustomizer implements GroupCustomizer {
    @Override
    public void customize(GroupBuilder<?, ?> group) {
      throw new IllegalArgumentException("a bug");
    }
  }

  @Test
  void bugInTheApplicationKeepsItsStackTrace() {
    assertThat(
            analysisOf(
                member("bowline.members.n1=127.0.0.1:28001").sources(FaultyCustomizer.class)))
        .isEmpty();
  }
}
