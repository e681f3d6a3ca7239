package io.bowline.raft.examples.shards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.linearizability.Call;
import io.bowline.raft.testkit.linearizability.HistoryRecorder;
import io.bowline.raft.testkit.linearizability.HistoryText;
import io.bowline.raft.testkit.linearizability.LinearizabilityChecker;
import io.bowline.raft.testkit.linearizability.Models;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Grows the service from three hosts to five and moves slots under load, over gRPC and real disks.
@Timeout(240)
@Tag("slow")
class ScaleOutTest {
  private static final int CALLERS = 6;
  private static final List<String> KEYS =
      IntStream.range(0, 24).mapToObj(number -> "key" + number).toList();

  @TempDir Path directory;
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private final Map<String, ShardServer> servers = new TreeMap<>();
  private final Map<String, String> initialHosts = new TreeMap<>();
  private final HistoryRecorder<Call, String> history = new HistoryRecorder<>();
  private final Map<String, Long> added = new ConcurrentHashMap<>();
  private final AtomicInteger calls = new AtomicInteger();
  private final AtomicInteger retriesAfterMove = new AtomicInteger();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpClient http = HttpClient.newHttpClient();
  private volatile boolean stopped;
  private int port;

  @AfterEach
  void close() throws Exception {
    stopped = true;
    threads.shutdownNow();
    for (AutoCloseable one : open) {
      one.close();
    }
  }

  private <T extends AutoCloseable> T closeAfterTest(T one) {
    open.push(one);
    return one;
  }

  private ShardServer listen(String id) throws RaftException {
    ShardServer server =
        closeAfterTest(new ShardServer(id, "127.0.0.1:0", directory.resolve(id), false, null));
    servers.put(id, server);
    return server;
  }

  private Shards bootstrap() throws Exception {
    for (String id : List.of("n1", "n2", "n3")) {
      initialHosts.put(id, listen(id).host.address());
    }
    for (ShardServer server : servers.values()) {
      server.open(initialHosts, _ -> {});
    }
    return serveHttp();
  }

  private Shards serveHttp() throws Exception {
    ShardServer first = servers.values().iterator().next();
    Shards shards = closeAfterTest(new Shards(List.copyOf(initialHosts.values())));
    ShardAdmin operator = closeAfterTest(new ShardAdmin(shards, first));
    for (Map.Entry<String, String> founder : initialHosts.entrySet()) {
      operator.announce(founder.getKey(), founder.getValue());
    }
    port = closeAfterTest(new HttpApi(first, shards, operator, 0)).port();
    return shards;
  }

  private String sendHttp(String method, String path, String body) throws Exception {
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body().strip();
  }

  private void operate(String method, String path, String body) throws Exception {
    int before = calls.get();
    assertThat(sendHttp(method, path, body)).isEqualTo("200 done");
    await().pollInterval(Duration.ofMillis(5)).until(() -> calls.get() > before + 20);
  }

  @Test
  @Tag("long")
  void hostsCanBeAddedAndHashSlotsMovedWhileClientsWrite() throws Exception {
    Shards shards = bootstrap();
    for (String shard : List.of("a", "b", "c")) {
      assertThat(sendHttp("PUT", "/shards/" + shard, "n1 n2 n3")).isEqualTo("200 done");
    }
    assertThat(sendHttp("POST", "/slots", "")).isEqualTo("200 256 moved");
    List<Future<?>> callers = new ArrayList<>();
    for (int number = 0; number < CALLERS; number++) {
      int caller = number;
      Shards own = closeAfterTest(new Shards(List.copyOf(initialHosts.values())));
      callers.add(threads.submit(() -> call(own, caller)));
    }

    scaleOut();
    for (String key : KEYS) {
      operate("PUT", "/slots/" + ShardRequest.slotOf(key), "d");
    }
    operate("POST", "/shards/d", "n3 n1");
    stopped = true;
    for (Future<?> caller : callers) {
      caller.get();
    }

    long steps =
        new LinearizabilityChecker<>(Models.counter())
            .require(history.history(), HistoryText.ofCalls(), Path.of("target", "shards.history"));
    for (String key : KEYS) {
      assertThat(shards.get(key)).as(key).isEqualTo(String.valueOf(added.get(key)));
    }
    assertThat(retriesAfterMove).hasPositiveValue();
    assertThat(servers.values().stream().map(server -> server.host.groups().keySet().toString()))
        .containsExactly(
            "[b, c, d, map]", "[a, c, map]", "[a, b, c, map]", "[a, d, map]", "[b, d, map]");
    System.out.printf(
        "%,d calls, linearizable in %,d steps; %d retries after a move got the " + "cached reply%n",
        calls.get(), steps, retriesAfterMove.get());
  }

  private void scaleOut() throws Exception {
    for (String id : List.of("n4", "n5")) {
      ShardServer server = listen(id);
      server.open(initialHosts, _ -> {});
      operate("PUT", "/hosts/" + id, server.host.address());
    }
    operate("POST", "/shards/a", "n1 n4");
    operate("POST", "/shards/a", "n1 n4"); // Retry, as if the reply had been lost.
    operate("POST", "/shards/b", "n2 n5");
    operate("PUT", "/shards/d", "n3 n4 n5");
  }

  /// Runs one client. It repeats each write before the next, as if the reply had been lost.
  private int call(Shards shards, int caller) throws IOException, InterruptedException {
    record Last(ShardRequest request, String reply, String shard) {}
    Map<String, Shards.Writer> writers = new TreeMap<>();
    Map<String, Last> last = new TreeMap<>();
    for (Random random = new Random(caller); !stopped; calls.incrementAndGet()) {
      String key = KEYS.get(random.nextInt(KEYS.size()));
      if (random.nextBoolean()) {
        HistoryRecorder<Call, String>.Asked asked = history.invoked(caller, Call.on(key, "get"));
        String value = shards.get(key);
        asked.returned(value.isEmpty() ? "0" : value);
        continue;
      }
      Last before = last.get(key);
      if (before != null) {
        assertThat(shards.call(before.request())).isEqualTo(before.reply());
        retriesAfterMove.addAndGet(before.shard().equals(shards.shardOf(key)) ? 0 : 1);
      }
      ShardRequest request =
          writers.computeIfAbsent(key, _ -> shards.writer()).next(key, ShardRequest.Op.ADD, "1");
      HistoryRecorder<Call, String>.Asked asked = history.invoked(caller, Call.on(key, "add", "1"));
      String reply = shards.call(request);
      asked.returned(reply);
      added.merge(key, 1L, Long::sum);
      last.put(key, new Last(request, reply, shards.shardOf(key)));
    }
    return caller;
  }

  @Test
  void emptyShardCanBeDestroyedAndItsIdReused() throws Exception {
    bootstrap();
    String slot = "/slots/" + ShardRequest.slotOf("colour");
    for (List<String> step :
        List.of(
            List.of("/shards/a", "n1 n2 n3"),
            List.of("/shards/b", "n1 n2 n3"),
            List.of(slot, "a"),
            List.of("/keys/colour", "red"))) {
      assertThat(sendHttp("PUT", step.get(0), step.get(1))).isEqualTo("200 done");
    }

    assertThat(sendHttp("DELETE", "/shards/a", ""))
        .isEqualTo("400 shard 'a' has slots: move them first");
    assertThat(
            List.of(
                sendHttp("PUT", slot, "b"),
                sendHttp("DELETE", "/shards/a", ""),
                sendHttp("PUT", "/shards/a", "n2"),
                sendHttp("PUT", slot, "a")))
        .containsOnly("200 done");
    assertThat(sendHttp("GET", "/keys/colour", "")).isEqualTo("200 red");
    assertThat(sendHttp("DELETE", "/keys/colour", "")).isEqualTo("200 done");
    assertThat(sendHttp("POST", "/keys/colour", "7")).isEqualTo("200 7");
    assertThat(sendHttp("PUT", "/shards/a", "n2")).as("a repeated call").isEqualTo("200 done");
    assertThat(sendHttp("PUT", "/shards/" + ShardMapStateMachine.GROUP, "n2"))
        .contains("400", "names the shard map");
    assertThat(sendHttp("PUT", slot, "z")).isEqualTo("400 there is no shard 'z': make it first");
    assertThat(sendHttp("GET", "/metrics", "")).contains("bowline_commit_index", "group=\"b\"");
  }

  /// Stores "colour" in a shard on n3 alone, and returns another process's client of it.
  private Shards openClientOfShardOnOneHost() throws Exception {
    bootstrap();
    assertThat(
            List.of(
                sendHttp("PUT", "/shards/a", "n3"),
                sendHttp("PUT", "/slots/" + ShardRequest.slotOf("colour"), "a"),
                sendHttp("PUT", "/keys/colour", "red")))
        .containsOnly("200 done");
    Shards shards = closeAfterTest(new Shards(List.copyOf(initialHosts.values())));
    assertThat(shards.get("colour")).isEqualTo("red");
    return shards;
  }

  @Test
  void timeoutOfOneCallEndsNoOtherCallOfItsShard() throws Exception {
    Shards shards = openClientOfShardOnOneHost();
    var client = shards.routeTo("a").client();
    ShardRequest read = ShardRequest.on("colour", ShardRequest.Op.GET, "", "", 0);
    servers.get("n3").close();

    Future<?> attempt = threads.submit(() -> shards.attempt("a", read, new Shards.Retries()));
    List<CompletableFuture<Outcome<ShardReply>>> others = new ArrayList<>();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> others.add(client.query(read)) && attempt.isDone());
    shards.refreshMap();

    assertThat(attempt.get()).isNull();
    assertThat(shards.routeTo("a").client()).isSameAs(client);
    assertThat(others)
        .map(call -> ((Outcome.NotCommitted<ShardReply>) call.join()).refusal())
        .hasOnlyElementsOfType(Refusal.TimedOut.class);
  }

  @Test
  void clientFollowsAShardToAHostThatItDidNotKnow() throws Exception {
    Shards shards = openClientOfShardOnOneHost();
    ShardServer added = listen("n4");
    added.open(initialHosts, _ -> {});

    assertThat(sendHttp("PUT", "/hosts/n4", added.host.address())).isEqualTo("200 done");
    assertThat(sendHttp("POST", "/shards/a", "n3 n4")).isEqualTo("200 done");

    assertThat(shards.get("colour")).isEqualTo("red");
  }

  @Test
  void clientFollowsAShardThatWasCreatedAgainWhileItWasIdle() throws Exception {
    Shards shards = openClientOfShardOnOneHost();
    String slot = "/slots/" + ShardRequest.slotOf("colour");

    assertThat(
            List.of(
                sendHttp("PUT", "/shards/b", "n1"),
                sendHttp("PUT", slot, "b"),
                sendHttp("DELETE", "/shards/a", ""),
                sendHttp("PUT", "/shards/a", "n2"),
                sendHttp("PUT", slot, "a")))
        .containsOnly("200 done");

    assertThat(shards.writer().add("colour", 7)).isEqualTo(7);
  }

  @Test
  void autopilotPlacesANewShardOnThreeOfFourHosts() throws Exception {
    for (String id : List.of("n1", "n2", "n3", "n4")) {
      try (ServerSocket free = new ServerSocket(0)) {
        initialHosts.put(id, "127.0.0.1:" + free.getLocalPort());
      }
    }
    Path hosts = directory.resolve("hosts");
    Files.write(hosts, initialHosts.entrySet().stream().map(Object::toString).toList());
    List<RaftNode<?, ?>> maps = new ArrayList<>();
    for (Map.Entry<String, String> host : initialHosts.entrySet()) {
      String id = host.getKey();
      ShardServer server =
          closeAfterTest(new ShardServer(id, host.getValue(), directory.resolve(id), false, hosts));
      servers.put(id, server);
      maps.add(server.open(Map.of(), _ -> {}));
    }
    assertThat(maps.getFirst().admin().bootstrap().join())
        .isInstanceOf(MembershipOutcome.Done.class);
    serveHttp();

    assertThat(
            List.of(
                sendHttp("PUT", "/shards/a", ""),
                sendHttp("PUT", "/shards/b", ""),
                sendHttp("PUT", "/slots/" + ShardRequest.slotOf("colour"), "a"),
                sendHttp("PUT", "/keys/colour", "red"),
                sendHttp("DELETE", "/shards/b", "")))
        .containsOnly("200 done");

    assertThat(sendHttp("GET", "/keys/colour", "")).isEqualTo("200 red");
    assertThat(sendHttp("POST", "/shards/a", "n1 n4")).startsWith("400 autopilot places");
    assertThat(servers.values().stream().map(server -> server.host.groups().keySet().toString()))
        .containsExactlyInAnyOrder("[a, map]", "[a, map]", "[a, map]", "[map]");
  }

  @Test
  void rejectsRequestsFromWebPages() throws Exception {
    bootstrap();

    assertThat(statusLine("POST /slots", "Host: localhost\r\nOrigin: http://site.example"))
        .contains("403");
    assertThat(statusLine("GET /map", "Host: localhost.site.example")).contains("403");
    assertThat(statusLine("GET /map", "Host: localhost:" + port)).contains("200");
  }

  /// Uses a socket because [HttpClient] does not let callers set the Host header.
  private String statusLine(String request, String headers) throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket
          .getOutputStream()
          .write((request + " HTTP/1.1\r\n" + headers + "\r\n\r\n").getBytes(UTF_8));
      return new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
    }
  }
}
