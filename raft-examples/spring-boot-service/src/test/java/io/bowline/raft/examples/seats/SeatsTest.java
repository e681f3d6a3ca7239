package io.bowline.raft.examples.seats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.examples.seats.SeatsApi.Hold;
import io.bowline.raft.examples.seats.SeatsApi.Reservation;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SeatsTest {
  private static final UUID ID = new UUID(0, 1);
  private static final UUID OTHER = new UUID(0, 2);

  private int httpPort;

  @Test
  void holdExpires() {
    var seats = Seats.SERVICE.inMemory();
    seats.call(SeatsApi.HOLD, new Hold(ID, "7a"));

    seats.letPass(Seats.HOLD_TIME);

    assertThat(seats.call(SeatsApi.FIND, "7a")).isEmpty();
    assertThatThrownBy(() -> seats.call(SeatsApi.CONFIRM, ID)).hasMessageContaining("expired");
  }

  @Test
  void importSkipsTheRulesAndRestoresTheIndexAndTimerButOverwritesNothing() {
    var seats = Seats.SERVICE.inMemory();
    String longName = "a name from before the limit";

    assertThat(seats.call(SeatsApi.IMPORT, new Reservation(ID, longName, false))).isTrue();
    assertThat(seats.call(SeatsApi.IMPORT, new Reservation(OTHER, longName, true))).isFalse();
    assertThat(seats.call(SeatsApi.IMPORT, new Reservation(OTHER, "7a", false))).isTrue();
    Reservation confirmed = seats.call(SeatsApi.CONFIRM, ID);
    seats.letPass(Seats.HOLD_TIME);

    assertThat(seats.call(SeatsApi.FIND, longName)).hasValue(confirmed);
    assertThat(seats.call(SeatsApi.FIND, "7a")).isEmpty();
  }

  @Test
  void manualShowsTheProperties() throws IOException {
    assertThat(Files.readString(Path.of("../../docs/spring-boot.md")))
        .contains(Files.readString(Path.of("src/main/resources/seats.properties")));
  }

  @Test
  @Tag("slow")
  void servesOverHttpAndCountsOutcomesByCommand(@TempDir Path directory) throws Exception {
    String address;
    try (ServerSocket free = new ServerSocket(0)) {
      address = "127.0.0.1:" + free.getLocalPort();
    }
    try (var context =
        SeatsApplication.application()
            .run(
                "--bowline.node=n1",
                "--spring.config.name=none", // The example's file lists three members.
                "--management.endpoints.web.exposure.include=health,prometheus",
                "--bowline.cluster=seats",
                "--bowline.plaintext=true",
                "--bowline.members.n1=" + address,
                "--bowline.start=bootstrap",
                "--bowline.timeout=1m",
                "--bowline.directory=" + directory.resolve("n1"),
                "--server.port=0",
                "--logging.level.root=ERROR")) {
      httpPort = context.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
      awaitResponse("/actuator/health", "200 ");

      assertThat(send("POST", "/seats/7a?id=" + ID)).startsWith("200");
      assertThat(send("POST", "/seats/7a"))
          .startsWith("409 ")
          .contains("\"detail\":\"the seat or the ID is taken\"");
      awaitCount("rejected", 1);
      assertThat(send("PUT", "/reservations/" + ID)).contains("\"confirmed\":true");
      assertThat(send("POST", "/seats/7a?id=" + ID)).isEqualTo(send("GET", "/seats/7a"));
      assertThat(send("DELETE", "/reservations/" + ID)).isEqualTo("200 true");
      assertThat(send("GET", "/seats/7a")).startsWith("404");
      awaitCount("succeeded", 2);
      awaitCount("rejected", 1);
      awaitCount("failed", 0);
    }
  }

  private void awaitCount(String outcome, int count) {
    awaitResponse(
        "/actuator/prometheus",
        "bowline_commands_"
            + outcome
            + "_total{command=\"hold\",group=\"main\",node=\"n1\"} "
            + count
            + ".0");
  }

  private void awaitResponse(String path, String part) {
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertThat(send("GET", path)).contains(part));
  }

  private String send(String method, String path) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort + path))
            .method(method, HttpRequest.BodyPublishers.noBody());
    var response =
        HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }
}
