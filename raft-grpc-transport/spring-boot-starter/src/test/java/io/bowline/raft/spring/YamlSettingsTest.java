package io.bowline.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftNode;
import io.bowline.raft.spring.BowlineAutoConfigurationTest.Service;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.builder.SpringApplicationBuilder;

class YamlSettingsTest {
  @TempDir Path directory;

  // These stand in for hosts that never answer.
  @AutoClose private final ServerSocket first = silentHost();
  @AutoClose private final ServerSocket second = silentHost();
  @AutoClose private final ServerSocket third = silentHost();

  YamlSettingsTest() throws IOException {}

  private static ServerSocket silentHost() throws IOException {
    return new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"));
  }

  /// Returns three entries: n1, and two hosts whose IDs start with the prefix.
  private String hosts(String prefix, String separator) {
    return String.join(
        separator,
        "n1=127.0.0.1:" + first.getLocalPort(),
        prefix + "2=127.0.0.1:" + second.getLocalPort(),
        prefix + "3=127.0.0.1:" + third.getLocalPort());
  }

  private SpringApplicationBuilder application(String section) throws IOException {
    Path file = Files.writeString(directory.resolve("app.yaml"), "bowline:\n" + section.indent(2));
    return new SpringApplicationBuilder(Service.class)
        .properties("spring.main.banner-mode=off", "spring.config.location=file:" + file);
  }

  private String membersOf(SpringApplicationBuilder application, String... arguments) {
    application.properties(
        "bowline.cluster=test",
        "bowline.node=n1",
        "bowline.start=auto",
        "bowline.plaintext=true",
        "bowline.listen=127.0.0.1:0",
        "bowline.advertise=127.0.0.1:" + first.getLocalPort(),
        "bowline.directory=" + directory.resolve("n1"));
    try (var context = application.run(arguments)) {
      return context.getBean(RaftNode.class).status().join().toString();
    }
  }

  private SpringApplicationBuilder withListOfHosts() throws IOException {
    return application("autopilot:\n  hosts:\n    - " + hosts("listed", "\n    - "));
  }

  @Test
  void listOfHostsOverridesTheTextOfALowerSource() throws IOException {
    var application = withListOfHosts().properties("bowline.autopilot.hosts=" + hosts("text", ","));

    assertThat(membersOf(application)).contains("listed2", "listed3").doesNotContain("text2");
  }

  @Test
  void textOfHostsOverridesTheListOfALowerSource() throws IOException {
    assertThat(membersOf(withListOfHosts(), "--bowline.autopilot.hosts=" + hosts("text", ",")))
        .contains("text2", "text3")
        .doesNotContain("listed2");
  }

  @Test
  void emptySectionsAreIgnored() throws IOException {
    String sections =
        """
        start: dev
        tls:
          # bundle: raft
        members:
        client:
        snapshot:
        autopilot: {}
        """;

    try (var context = application(sections).run()) {
      assertThat(context.getBean(BowlineProperties.class).start())
          .isEqualTo(BowlineProperties.Start.DEV);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"autopilt:", "snapshot: often", "pre-vote: [false]", "group: [orders]"})
  void valueThatWouldBeIgnoredIsRefused(String line) throws IOException {
    assertThat(StartupFailureTest.analysisOf(application("start: dev\n" + line)))
        .contains("bowline." + line.substring(0, line.indexOf(':')));
  }
}
