package io.bowline.raft.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Founding;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/**
 * Tests one node on the oldest supported Spring Boot. The example service tests three nodes on the
 * newest.
 */
class BowlineAutoConfigurationTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @TempDir Path directory = Path.of("");

  @EnableAutoConfiguration
  static class EmptyApplication {}

  /**
   * A state machine that divides 60 by the number in each command. A zero makes it throw, which
   * halts the node.
   */
  static final class Divider implements StateMachine<Long, Long>, RaftListener {
    final AtomicLong leaderTerm = new AtomicLong();

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        batch.reply(query(batch.command()));
      }
    }

    @Override
    public Long query(Long divisor) {
      return 60 / divisor;
    }

    @Override
    public void leadershipGained(long term) {
      leaderTerm.set(term);
    }
  }

  @EnableAutoConfiguration
  static class Service {
    @Bean
    Divider divider() {
      return new Divider();
    }

    @Bean
    Replicated<Long, Long> replicated(Divider divider) {
      return new Replicated<>(divider, Codec.int64(), Codec.int64());
    }

    @Bean
    GroupCustomizer level() {
      return group -> group.applicationLevel(3);
    }
  }

  private static ConfigurableApplicationContext run(Class<?> service, String... properties) {
    return new SpringApplicationBuilder(service)
        .properties("spring.main.banner-mode=off")
        .properties(properties)
        .run();
  }

  private ConfigurableApplicationContext node(String start) throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0)) {
      port = free.getLocalPort();
    }
    return run(
        Service.class,
        "bowline.cluster=test",
        "bowline.plaintext=true",
        "bowline.node=n1",
        "bowline.members.n1=127.0.0.1:" + port,
        "bowline.directory=" + directory,
        start);
  }

  @Test
  void resumeOrJoinModeWaitsToJoinWhenDataDirectoryIsEmpty() throws IOException {
    for (int start = 0; start < 2; start++) {
      try (ConfigurableApplicationContext context = node("bowline.start=resume-or-join")) {
        RaftNode<?, ?> node = context.getBean(RaftNode.class);
        assertThat(node.status().join().founding().state()).isEqualTo(Founding.State.JOINING);
      }
    }
  }

  @Test
  void startsNoRaftHostWhenApplicationDeclaresNoStateMachineBean() {
    try (ConfigurableApplicationContext context = run(EmptyApplication.class)) {
      assertThat(context.getBeansOfType(RaftHost.class)).isEmpty();
    }
  }

  @Test
  void reportsAllMissingPropertiesTogether() {
    assertThatThrownBy(
            () ->
                run(
                    Service.class,
                    "bowline.node=n4",
                    "bowline.members.n1=a:1",
                    "bowline.tls.key=tls.key"))
        .rootCause()
        .hasMessageContainingAll(
            "bowline.cluster is not set",
            "bowline.directory is not set",
            "set certificate, key and authorities",
            "bowline.node='n4' is not in bowline.members={n1=a:1}");
  }

  @Test
  void emptyDirectoryIsNotBootstrappedByDefault() {
    assertThatThrownBy(() -> node("bowline.group=main")).hasStackTraceContaining("bootstrap");
  }

  @Test
  void healthGoesDownWhenNodeHaltsAndListenerAndCustomizerBeansAreUsed() throws IOException {
    try (ConfigurableApplicationContext context = node("bowline.start=bootstrap")) {
      HealthIndicator indicator = context.getBean(HealthIndicator.class);
      @SuppressWarnings("unchecked")
      RaftNode<Long, Long> node = context.getBean(RaftNode.class);
      await().atMost(TIMEOUT).until(() -> indicator.health().getStatus().equals(Status.UP));
      await().atMost(TIMEOUT).until(() -> context.getBean(Divider.class).leaderTerm.get() == 1);
      await().atMost(TIMEOUT).until(() -> node.applicationLevel() == 3);

      node.propose(0L).join();

      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () -> {
                assertThat(indicator.health().getStatus()).isEqualTo(Status.DOWN);
                assertThat(String.valueOf(indicator.health().getDetails().get("ended")))
                    .contains("halted", "by zero");
              });
    }
  }

  @Test
  void everyPropertyAppearsInMetadataAndManual() throws IOException {
    String metadata =
        Files.readString(Path.of("target/classes/META-INF/spring-configuration-metadata.json"));
    String page = Files.readString(Path.of("../../docs/spring-boot.md"));
    List<String> names =
        Arrays.stream(BowlineProperties.class.getRecordComponents())
            .map(
                part ->
                    "bowline."
                        + part.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT))
            .toList();

    assertThat(metadata).contains(names).contains("Deadline of each call");
    assertThat(page).contains(names);
  }
}
