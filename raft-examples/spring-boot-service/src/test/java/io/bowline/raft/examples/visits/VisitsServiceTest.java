package io.bowline.raft.examples.visits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotOutcome;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

/// Tests a group of two Spring Boot members and one plain Java member over HTTP.
@Tag("slow")
class VisitsServiceTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<AutoCloseable> running = new ArrayList<>();

  /// The Raft ports of nodes 1 to 3, followed by their HTTP ports.
  private final List<Integer> ports = new ArrayList<>();

  @TempDir Path directory = Path.of("");

  /// Picks ports below the ephemeral range, so that they stay free while a node is down.
  VisitsServiceTest() {
    for (int port = 18_000; ports.size() < 6; port++) {
      if (isFree(port)) {
        ports.add(port);
      }
    }
  }

  private static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket(port)) {
      return socket.isBound();
    } catch (IOException _) {
      // The port is taken.
      return false;
    }
  }

  @AfterEach
  void closeServices() throws Exception {
    for (AutoCloseable service : running) {
      service.close();
    }
  }

  private Member member(int number) {
    return Member.voter(NodeId.of("n" + number), "127.0.0.1:" + ports.get(number - 1));
  }

  private ConfigurableApplicationContext boot(int number, String start) {
    List<String> args =
        new ArrayList<>(
            List.of(
                "--bowline.node=n" + number,
                "--bowline.start=" + start,
                "--bowline.directory=" + directory.resolve("n" + number),
                "--server.port=" + ports.get(number + 2),
                "--spring.main.banner-mode=off",
                "--logging.level.root=ERROR"));
    IntStream.of(1, 2, 3)
        .forEach(i -> args.add("--bowline.members.n" + i + "=" + member(i).address()));
    ConfigurableApplicationContext context =
        SpringApplication.run(BootService.class, args.toArray(String[]::new));
    running.add(context);
    return context;
  }

  private String sendHttp(int number, String method, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + ports.get(number + 2) + path);
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.noBody()).build(),
            HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body().strip();
  }

  private int postFromWebPage(int number) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + ports.get(number + 2) + "/visits/ann");
    HttpRequest request =
        HttpRequest.newBuilder(uri)
            .header("Origin", "http://site.example")
            .POST(HttpRequest.BodyPublishers.noBody())
            .build();
    return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
  }

  private void awaitReady(int number) {
    await()
        .atMost(TIMEOUT)
        .until(() -> sendHttp(number, "GET", "/actuator/health/readiness").startsWith("200"));
  }

  @Test
  @Tag("long")
  void everyMemberServesRequestsAndStoppedMemberResumes() throws Exception {
    ConfigurableApplicationContext first = boot(1, "bootstrap");
    assertThat(sendHttp(1, "GET", "/actuator/health/readiness"))
        .startsWith("503")
        .contains("\"leader\":\"none\"");
    assertThat(sendHttp(1, "GET", "/actuator/health/liveness")).startsWith("200");
    boot(2, "bootstrap");
    Membership members = Membership.of(member(1), member(2), member(3));
    running.add(new PlainService(members, member(3), directory.resolve("n3"), ports.get(5), true));
    awaitReady(1);
    for (int number = 1; number <= 3; number++) {
      assertThat(postFromWebPage(number)).isBetween(400, 499);
      assertThat(sendHttp(number, "POST", "/visits/ann")).isEqualTo("200 " + number);
      assertThat(sendHttp(number % 3 + 1, "GET", "/visits/ann")).isEqualTo("200 " + number);
    }
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(sendHttp(2, "GET", "/actuator/prometheus"))
                .contains("bowline_apply_commands_total{group=\"main\",node=\"n2\"} 3"));

    RaftNode<?, ?> node = first.getBean(RaftNode.class);
    assertThat(sendHttp(1, "GET", "/visits/ann")).isEqualTo("200 3");
    assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
    first.close();
    assertThat(sendHttp(2, "POST", "/visits/ann")).isEqualTo("200 4");
    boot(1, "resume");
    awaitReady(1);

    assertThat(sendHttp(1, "GET", "/visits/ann")).isEqualTo("200 4");
  }

  @Test
  void exampleSourceHasAtMost120LinesAndTheManualShowsItsProperties() throws IOException {
    Path sources = Path.of("src/main/java/io/bowline/raft/examples/visits");
    String service = Files.readString(sources.resolve("BootService.java"));

    assertThat((service + Files.readString(sources.resolve("Visits.java"))).lines())
        .hasSizeLessThanOrEqualTo(120);
    assertThat(Files.readString(Path.of("../../docs/spring-boot.md")))
        .contains(
            Files.readString(Path.of("src/main/resources/application.properties"))
                .replace("visits", "seats"));
  }
}
