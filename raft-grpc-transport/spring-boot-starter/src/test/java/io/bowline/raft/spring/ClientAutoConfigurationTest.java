package io.bowline.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.RaftHost;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandTooLargeException;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Reply;
import io.bowline.raft.spring.BowlineAutoConfigurationTest.Lengths;
import io.bowline.raft.spring.BowlineAutoConfigurationTest.TypedService;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.builder.SpringApplicationBuilder;

class ClientAutoConfigurationTest {
  @EnableAutoConfiguration
  record Caller(RaftClient<Command, Reply> client) {}

  private static SpringApplicationBuilder application(Class<?> source, String... properties) {
    return new SpringApplicationBuilder(source)
        .properties(
            "spring.main.banner-mode=off",
            "bowline.cluster=test",
            "bowline.plaintext=true",
            "bowline.timeout=1m")
        .properties(properties);
  }

  private static SpringApplicationBuilder member(String address, Path directory) {
    return application(
        TypedService.class,
        "bowline.start=bootstrap",
        "bowline.node=n1",
        "bowline.members.n1=" + address,
        "bowline.directory=" + directory);
  }

  private static String freeAddress() throws IOException {
    try (ServerSocket free = new ServerSocket(0)) {
      return "127.0.0.1:" + free.getLocalPort();
    }
  }

  @Test
  void propertiesAloneConnectAClientToItsCluster(@TempDir Path directory) throws Exception {
    String address = freeAddress();
    String addresses = "bowline.client.addresses=" + address;
    try (var member = member(address, directory).properties(addresses).run();
        var caller =
            application(
                    Caller.class,
                    "bowline.client.addresses[0]=" + address,
                    "bowline.max-command-bytes=1KiB")
                .run();
        var stranger =
            application(Caller.class, addresses, "bowline.cluster=other", "bowline.timeout=0.5s")
                .run()) {
      RaftClient<Command, Reply> client = caller.getBean(Caller.class).client();

      assertThat(member.getBeansOfType(RaftClient.class)).hasSize(1);
      assertThat(caller.getBeansOfType(RaftHost.class)).isEmpty();
      assertThat(client.submitAndWait(Lengths.LENGTH, "abc").orElseThrow()).isEqualTo(3);
      assertThatThrownBy(() -> client.submitAndWait(Lengths.LENGTH, "a".repeat(2_000)))
          .isInstanceOf(CommandTooLargeException.class);
      assertThat(stranger.getBean(Caller.class).client().submitAndWait(Lengths.LENGTH, "abc"))
          .isInstanceOf(Outcome.NotCommitted.class);
    }
  }

  @Test
  void clientIsDownButLiveAfterItsGroupIsCreatedAgain(@TempDir Path directory) throws Exception {
    String address = freeAddress();
    try (var caller = application(Caller.class, "bowline.client.addresses=" + address).run()) {
      RaftClient<Command, Reply> client = caller.getBean(Caller.class).client();
      var original = member(address, directory.resolve("original")).run();
      try (original) {
        assertThat(client.submitAndWait(Lengths.LENGTH, "abc").orElseThrow()).isEqualTo(3);
      }
      assertThat(HealthReport.of(caller).status()).isEqualTo("UP");

      var replacement = member(address, directory.resolve("replacement")).run();
      try (replacement) {
        assertThat(client.submitAndWait(Lengths.LENGTH, "abc"))
            .isNotInstanceOf(Outcome.Committed.class);
      }

      assertThat(HealthReport.of(caller).status()).isEqualTo("DOWN");
      assertThat(HealthReport.of(caller).details().toString()).contains("OtherFounding");
      assertThat(caller.getBean(ApplicationAvailability.class).getLivenessState())
          .isEqualTo(LivenessState.CORRECT);
    }
  }

  @Test
  void unknownKeyStopsTheClient() throws IOException {
    try (ServerSocket group = new ServerSocket(0)) {
      String addresses = "bowline.client.addresses=127.0.0.1:" + group.getLocalPort();
      var mistyped = application(Caller.class, addresses, "bowline.client.group=orders");

      assertThat(StartupFailureTest.analysisOf(mistyped))
          .contains("unknown property bowline.client.group");
    }
  }

  @Test
  void reportsAllMissingPropertiesTogether() {
    var incomplete =
        application(
            Caller.class,
            "bowline.client.addresses=",
            "bowline.cluster=",
            "bowline.plaintext=false");

    assertThat(StartupFailureTest.analysisOf(incomplete))
        .contains("bowline.client.addresses", "bowline.cluster", "bowline.tls")
        .doesNotContain("bowline.directory");
  }
}
