package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.BowlineCli.bowline;
import static io.bowline.raft.systemtests.RowsHost.GROUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.OpenSslCa;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.storage.directory.archive.Archive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Archives a group of [RowsHost] processes through faults and an upgrade, and restores it to the
/// second before a bulk delete and to the loss of all its volumes. Needs `openssl`.
@Tag("long")
@Isolated
@Timeout(900)
class UndoCommandTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int OUTSTANDING_WRITES = 8;

  @TempDir private Path temporary;
  private final Map<Long, Instant> submitted = new ConcurrentHashMap<>();
  private final Map<Long, Instant> acknowledged = new ConcurrentHashMap<>();
  private final AtomicLong lastKey = new AtomicLong();
  private final List<AutoCloseable> open = new ArrayList<>();
  private OpenSslCa ca;
  private ChaosCluster cluster;
  private NodeProcess archiver;
  private Path archive;
  private volatile boolean isLoaded = true;

  @AfterEach
  void close() throws Exception {
    isLoaded = false;
    for (AutoCloseable one : open) {
      one.close();
    }
  }

  @Test
  void restoresTheSecondBeforeABulkDeleteAndTheMomentOfATotalLoss() throws Exception {
    startCluster();
    startArchiver();
    RaftClient<?, ?> client = openClient();
    IntStream.range(0, OUTSTANDING_WRITES).forEach(_ -> writeUntilStopped(client));
    awaitBackupAt(1);
    keepWriting();

    int leader = leader().orElseThrow();
    cluster.nodes.process(leader).kill();
    keepWriting();
    archiver.kill();
    cluster.nodes.start(leader);
    keepWriting();
    startArchiver();
    awaitCurrentArchive();

    // Restart the whole cluster with the next release.
    cluster.nodes.killAll();
    cluster.overrideOptions("level=2");
    cluster.nodes.startAll();
    keepWriting();
    await().atMost(TIMEOUT).untilAsserted(() -> admin("raise-application-level", "2"));
    awaitBackupAt(2);
    keepWriting();

    Instant beforeDelete = Instant.now().minusSeconds(1);
    long deleteLimit = lastKey.get();
    assertThat(client.submitAndWait(RowsHost.DELETE_BELOW, deleteLimit).orElseThrow()).isPositive();
    keepWriting();

    Instant loss = Instant.now();
    loseAllVolumes();
    isLoaded = false;
    client.close();
    assertThat(bowline("archive", "verify", archive.toString())).doesNotContain("(gap)");

    Set<Long> rewound = restore("--until", beforeDelete.toString());
    assertThat(missing(rewound, _ -> true, beforeDelete.minusSeconds(1), beforeDelete)).isEmpty();
    assertThat(rewound).noneMatch(key -> submitted.get(key).isAfter(beforeDelete));

    loseAllVolumes();
    Set<Long> latest = restore();
    assertThat(missing(latest, key -> key > deleteLimit, loss.minusSeconds(2), loss)).isEmpty();
    assertThat(latest).isNotEmpty().doesNotContainAnyElementsOf(rewound);

    // The other hosts rejoin, and the archiver follows the restored group in a new folder.
    cluster.nodes.start(1);
    cluster.nodes.start(2);
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(admin("members").split(" voter ", -1)).hasSize(4));
    awaitCurrentArchive();
    assertThat(Archive.find(new FileDisk(), archive)).hasSize(3);
  }

  private void startCluster() throws IOException {
    ca = new OpenSslCa(temporary.resolve("certificates"), RowsHost.CLUSTER);
    for (String holder : List.of("node/n1", "node/n2", "node/n3", "client/app", "admin/ann")) {
      ca.issue(holder);
    }
    cluster =
        new ChaosCluster(
            "undo",
            RowsHost.class,
            "real",
            new ProxyNetwork(ChaosCluster.SIZE),
            node ->
                List.of(
                    "-Djava.io.tmpdir=" + temporary,
                    "tls=" + ca.directory().resolve("node/n" + (node + 1)),
                    "level=1"));
    open.add(cluster);
    archive = cluster.nodes.data(0).resolveSibling("archive");
    cluster.nodes.startAll();
    admin("bootstrap", "--within", "2m");
  }

  private List<String> adminArguments(String... words) {
    String nodes = String.join(",", cluster.nodes.addresses());
    String tls = ca.directory().resolve("admin/ann").toString();
    return Stream.of(
            List.of("admin"),
            List.of(words),
            List.of("--group", GROUP.value(), "--nodes", nodes, "--tls", tls))
        .flatMap(List::stream)
        .toList();
  }

  private String admin(String... words) {
    return bowline(adminArguments(words).toArray(String[]::new));
  }

  private void startArchiver() throws IOException {
    archiver =
        BowlineCli.start(
            adminArguments("archive", archive.toString()), archive.resolveSibling("archiver.log"));
    open.add(archiver::kill);
  }

  private RaftClient<?, ?> openClient() {
    GrpcClientTransport transport =
        GrpcClientTransport.builder()
            .tls(OpenSslCa.tls(ca.directory().resolve("client/app")))
            .build();
    RaftClient<?, ?> client =
        RaftClient.builder()
            .cluster(ClusterId.of("shop"))
            .group(GROUP)
            .addresses(cluster.nodes.addresses())
            .timeout(TIMEOUT)
            .transport(transport)
            .open();
    open.addAll(List.of(client, transport));
    return client;
  }

  private void writeUntilStopped(RaftClient<?, ?> client) {
    long key = lastKey.incrementAndGet();
    submitted.put(key, Instant.now());
    var _ =
        client
            .submit(RowsHost.ADD, key)
            .thenAcceptAsync(outcome -> {
              outcome.ifCommitted(_ -> acknowledged.put(key, Instant.now()));
              if (isLoaded) {
                writeUntilStopped(client);
              }
            });
  }

  /// Waits for a new write, and then until writes have been acknowledged for three more seconds.
  private void keepWriting() {
    long first = lastKey.get();
    await().atMost(TIMEOUT).until(() -> lastKey.get() > first + 2 * OUTSTANDING_WRITES);
    Instant end = Instant.now().plusSeconds(3);
    await()
        .atMost(TIMEOUT)
        .until(() -> submitted.getOrDefault(lastKey.get(), Instant.MIN).isAfter(end));
  }

  private OptionalInt leader() {
    return IntStream.range(0, ChaosCluster.SIZE)
        .filter(node -> cluster.report(node).text("leads").equals("true"))
        .findFirst();
  }

  private void awaitArchive(Predicate<Archive> condition) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptions()
        .until(() -> Archive.find(new FileDisk(), archive).stream().anyMatch(condition));
  }

  private void awaitBackupAt(int level) {
    awaitArchive(one -> one.backups().stream().anyMatch(b -> b.applicationLevel() == level));
  }

  private void awaitCurrentArchive() {
    Instant now = Instant.now();
    awaitArchive(one -> one.ranges().stream().anyMatch(range -> range.until().isAfter(now)));
  }

  private void loseAllVolumes() throws IOException {
    cluster.nodes.killAll();
    for (int node = 0; node < ChaosCluster.SIZE; node++) {
      ProcessCluster.wipe(cluster.nodes.data(node));
    }
  }

  /// Restores the first folder on n1, starts that host, and returns its rows' keys.
  private Set<Long> restore(String... target) throws Exception {
    Path data = Files.createDirectories(cluster.nodes.data(0));
    String folder = Archive.find(new FileDisk(), archive).getFirst().folder().toString();
    List<String> arguments = new ArrayList<>(List.of("restore", folder, data + "/raft"));
    arguments.addAll(List.of(target));
    arguments.addAll(List.of("--cluster", RowsHost.CLUSTER, "--group", GROUP.value()));
    arguments.addAll(List.of("--node", "n1", "--address", cluster.nodes.addresses().getFirst()));
    bowline(arguments.toArray(String[]::new));
    try (Stream<Path> files = Files.walk(archive.getParent())) {
      for (Path receipt : files.filter(file -> file.toString().endsWith(".restored")).toList()) {
        Files.delete(receipt); // allows the next restore
      }
    }
    cluster.nodes.start(0);
    try (RaftClient<?, ?> client = openClient()) {
      List<String> rows = List.of(client.readAndWait(RowsHost.LIST, 0L).orElseThrow().split(" "));
      assertThat(rows)
          .as("rows that were not written exactly once")
          .allMatch(row -> row.endsWith("=1"));
      awaitCurrentArchive();
      return rows.stream()
          .map(row -> Long.valueOf(row.substring(0, row.indexOf('='))))
          .collect(Collectors.toCollection(TreeSet::new));
    }
  }

  /// Returns the expected keys that were acknowledged before the deadline but are not restored.
  private List<Long> missing(
      Set<Long> restored, Predicate<Long> isExpected, Instant deadline, Instant target) {
    List<Long> absent =
        acknowledged.keySet().stream()
            .filter(isExpected)
            .filter(key -> !restored.contains(key))
            .toList();
    Instant oldest = absent.stream().map(acknowledged::get).min(Instant::compareTo).orElse(target);
    System.out.printf(
        "restored %d rows; the first missing write was acknowledged %d ms before the target%n",
        restored.size(), Duration.between(oldest, target).toMillis());
    return absent.stream().filter(key -> acknowledged.get(key).isBefore(deadline)).toList();
  }
}
