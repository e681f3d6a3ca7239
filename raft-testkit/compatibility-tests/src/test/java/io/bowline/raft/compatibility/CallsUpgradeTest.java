package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.MixedProcesses.TIMEOUT;
import static io.bowline.raft.compatibility.MixedProcesses.Version.CURRENT;
import static io.bowline.raft.compatibility.MixedProcesses.Version.RELEASED;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.bowline.raft.compatibility.GoldenDisaster.Layout;
import io.bowline.raft.compatibility.MixedProcesses.Version;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.model.Membership;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/// Upgrades a service with calls from the last release, on three processes in both layouts.
@Tag("long")
class CallsUpgradeTest {
  private static final int INVOICES_PER_STEP = 20;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<Integer> ports = Ports.free(4);
  private final Map<Integer, NodeProcess> nodes = new TreeMap<>();
  private MixedProcesses processes;
  private HttpServer gateway;

  /// The gateway charges once for each key.
  private final Map<String, Set<String>> keysByInvoice = new ConcurrentHashMap<>();

  private final AtomicInteger requests = new AtomicInteger();
  private volatile boolean isDown;

  /// The gateway charges at once, but answers only after this has completed.
  private volatile CompletableFuture<Boolean> answers = CompletableFuture.completedFuture(true);

  /// Until this has completed, the gateway fails or delays the invoices whose names say so.
  private final CompletableFuture<Boolean> recovery = new CompletableFuture<>();

  /// Each invoice of [#billInEachState], and the receipt that it must end with.
  private final Map<String, String> receipts = new TreeMap<>();

  private int invoices;

  @BeforeEach
  void startGateway() throws Exception {
    processes = new MixedProcesses(directory);
    gateway =
        HttpServer.create(
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), ports.get(3)),
            0,
            "/",
            this::charge);
    gateway.setExecutor(Thread::startVirtualThread);
    gateway.start();
  }

  @AfterEach
  void stopEverything() {
    answers.complete(true);
    recovery.complete(true);
    if (processes != null) {
      processes.close();
      gateway.stop(0);
    }
  }

  @Test
  @Timeout(900)
  void callsPendingInEachStateSurviveARollbackAndTheRaise() throws Exception {
    NodeProcess cli = processes.start(CURRENT, "cli", CliProcess.class.getName());
    for (int id = 0; id < 3; id++) {
      restart(id, RELEASED, 2);
    }
    billInEachState(0);

    for (Version version : List.of(CURRENT, RELEASED, CURRENT)) {
      for (int id = 0; id < 3; id++) {
        if (id == 1) { // The other release must also recover from a crash.
          nodes.get(id).kill();
        }
        restart(id, version, 2);
        billInEachState(id);
        assertStatesEqual(cli);
        assertThat(ask(id, "level")).isEqualTo("4");
      }
    }

    // Nobody activates the group, so an invoice is paid only if the group does not wait for that.
    askLeader("raiseFeature", "Done");
    billInEachState(2);
    restart(2, CURRENT, 2);
    billInEachState(0);
    assertThat(ask(0, "level")).isEqualTo(String.valueOf(Membership.FEATURE_LEVEL));

    recovery.complete(true);
    askLeader("bill release", "Committed");
    receipts.put("release", "paid");
    String expected = receipts.entrySet().toString();
    for (int id : nodes.keySet()) {
      await().atMost(TIMEOUT).untilAsserted(() -> assertThat(ask(id, "list")).isEqualTo(expected));
    }
    assertThat(keysByInvoice.values()).hasSize(receipts.size()).allMatch(keys -> keys.size() == 1);
    assertStatesEqual(cli);
  }

  /// Makes the node the leader. It then completes one call, and leaves three pending: one backs
  /// off, one is ready, and one has a result that its handler rejects.
  private void billInEachState(int leader) {
    await("n" + leader + " leads; logs are in " + directory)
        .atMost(TIMEOUT)
        .until(() -> {
          ask(leader(), "transfer n" + leader);
          return leader() == leader;
        });
    int round = receipts.size();
    for (String state : List.of("failing", "hanging", "held", "done")) {
      String invoice = state + round;
      receipts.put(invoice, state.equals("held") ? "held" : "paid");
      askLeader("bill " + invoice, "Committed");
      await("an attempt for " + invoice + "; logs are in " + directory)
          .atMost(TIMEOUT)
          .until(() -> keysByInvoice.containsKey("/" + invoice));
    }
    await().atMost(TIMEOUT).until(() -> ask(leader, "list").contains("done" + round + "=paid"));
  }

  /// Ignores the exit code, because the pending calls are findings.
  private void assertStatesEqual(NodeProcess cli) {
    String command = "doctor --compare-state --plaintext --nodes 127.0.0.1:" + ports.getFirst();
    await("a comparison; logs are in " + directory)
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(processes.ask(cli, command))
                .containsPattern("is equal on \\W?n\\d, n\\d, n\\d")
                .doesNotContain("diverged"));
  }

  @Test
  @Timeout(900)
  void everyInvoiceIsChargedAndSettledOnceThroughKillsAnOutageAndUpgrades() throws Exception {
    for (int id = 0; id < 3; id++) {
      restart(id, RELEASED, 1);
    }
    for (int id = 0; id < 3; id++) {
      var _ = leader();
      restart(id, CURRENT, 2);
    }
    askLeader("raiseFeature", "Done");
    askLeader("raise 2", "Done");

    for (int kill = 0; kill < 5; kill++) {
      billAndHoldTheAnswers();
      int leader = leader();
      nodes.get(leader).kill();
      answers.complete(true);
      restart(leader, CURRENT, 2);
    }

    isDown = true;
    int before = requests.get();
    bill();
    await().atMost(TIMEOUT).until(() -> requests.get() >= before + 3 * INVOICES_PER_STEP);
    isDown = false;

    for (int id = 0; id < 3; id++) {
      billAndHoldTheAnswers();
      restart(id, CURRENT, 3);
      answers.complete(true);
    }
    askLeader("raise 3", "Done");
    bill();

    String settledOnce = "\\[(i\\d+=paid!?(, |])){" + invoices + "}";
    for (int id : nodes.keySet()) {
      await().atMost(TIMEOUT).untilAsserted(() -> assertThat(ask(id, "list")).matches(settledOnce));
    }
    assertThat(keysByInvoice.values()).hasSize(invoices).allMatch(keys -> keys.size() == 1);
    System.out.println("invoices=" + invoices + " requests=" + requests);
    assertThat(requests).hasValueGreaterThanOrEqualTo(invoices + 5 * INVOICES_PER_STEP);
  }

  private void charge(HttpExchange exchange) throws IOException {
    try (exchange) {
      requests.incrementAndGet();
      if (isDown) {
        exchange.sendResponseHeaders(503, -1);
        return;
      }
      String path = exchange.getRequestURI().getPath();
      keysByInvoice
          .computeIfAbsent(path, _ -> ConcurrentHashMap.newKeySet())
          .add(exchange.getRequestURI().getQuery());
      if (path.startsWith("/failing") && !recovery.isDone()) {
        exchange.sendResponseHeaders(503, -1);
        return;
      }
      (path.startsWith("/hanging") ? recovery : answers).join();
      byte[] receipt = (path.startsWith("/held") ? "held" : "paid").getBytes(UTF_8);
      exchange.sendResponseHeaders(200, receipt.length);
      exchange.getResponseBody().write(receipt);
    }
  }

  private void bill() {
    for (int i = 0; i < INVOICES_PER_STEP; i++) {
      askLeader("bill i" + invoices++, "Committed");
    }
  }

  private void billAndHoldTheAnswers() {
    answers = new CompletableFuture<>();
    bill();
    await().atMost(TIMEOUT).until(() -> keysByInvoice.size() == invoices);
  }

  private int leader() {
    return await("a leader; logs are in " + directory)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(
            () ->
                nodes.keySet().stream().filter(id -> ask(id, "isLeader").equals("true")).findAny(),
            Optional::isPresent)
        .orElseThrow();
  }

  private void askLeader(String request, String expected) {
    await(request + "; logs are in " + directory)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> ask(leader(), request), answer -> answer.startsWith(expected));
  }

  private void restart(int id, Version release, int version) throws IOException {
    if (nodes.containsKey(id)) {
      nodes.get(id).close();
    }
    String members =
        IntStream.range(0, 3)
            .mapToObj(each -> "n" + each + "=127.0.0.1:" + ports.get(each))
            .collect(joining(","));
    nodes.put(
        id,
        processes.start(
            release,
            "n" + id,
            InvoiceHost.class.getName(),
            directory.resolve("n" + id).toString(),
            members,
            "n" + id,
            String.valueOf(version),
            "http://127.0.0.1:" + ports.get(3) + "/",
            (id == 1 ? Layout.HOST : Layout.GROUP).name()));
  }

  private String ask(int id, String request) {
    return processes.ask(nodes.get(id), request);
  }
}
