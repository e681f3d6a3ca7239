package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.DatabaseHost.DOCUMENT_BYTES;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Outcome;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Flips bits in the RocksDB files of running [DatabaseHost] processes.
@Tag("long")
@Timeout(600)
class CorruptDatabaseTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int DOCUMENTS = 192;
  private static final long SCRUB_RATE = 8 << 20;

  @TempDir private Path nativeLibraries;
  private ChaosCluster cluster;
  private RaftClient<?, ?> client;
  private long visits;
  private volatile boolean isLoaded;
  private CompletableFuture<?> load = CompletableFuture.completedFuture(null);

  private void start(String name, int size, long scrubRate) throws IOException {
    List<String> options = List.of("scrub=" + scrubRate, "-Djava.io.tmpdir=" + nativeLibraries);
    cluster =
        new ChaosCluster(name, DatabaseHost.class, "real", new ProxyNetwork(size), _ -> options);
    client = openClient(TIMEOUT);
    cluster.nodes.startAll();
    cluster.nodes.awaitLeader(TIMEOUT);
    putDocuments();
    for (int i = 0; i < 80; i++) {
      visit(); // compacts the log
    }
    awaitEqualStates();
  }

  private RaftClient<?, ?> openClient(Duration timeout) {
    return RaftClient.builder()
        .cluster(ClusterId.of("database"))
        .group(DatabaseHost.GROUP)
        .addresses(cluster.nodes.addresses())
        .timeout(timeout)
        .transport(GrpcClientTransport.plaintext())
        .open();
  }

  @AfterEach
  void stop() throws IOException {
    isLoaded = false;
    client.close();
    cluster.close();
  }

  private static long reply(Outcome<Long> outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
    return ((Outcome.Committed<Long>) outcome).reply();
  }

  private void putDocuments() {
    for (long key = 0; key < DOCUMENTS; key++) {
      reply(client.submit(DatabaseHost.PUT, key).join());
    }
  }

  private void visit() {
    assertThat(reply(client.submit(DatabaseHost.VISIT, "x".repeat(4 << 10)).join()))
        .isEqualTo(++visits);
  }

  /// Writes and reads until [#stopLoad], which throws if any call has failed.
  private void startLoad() {
    isLoaded = true;
    load =
        CompletableFuture.runAsync(
            () -> {
              for (long key = 0; isLoaded; key = (key + 1) % DOCUMENTS) {
                visit();
                assertThat(reply(client.read(DatabaseHost.SIZE, key).join()))
                    .isEqualTo(DOCUMENT_BYTES);
              }
            },
            task -> new Thread(task, "load").start());
  }

  private void stopLoad() {
    isLoaded = false;
    load.join();
  }

  private IntStream nodes() {
    return IntStream.range(0, cluster.nodes.size());
  }

  private long restores(int node) {
    return cluster.report(node).number("restores");
  }

  private void awaitHealed(int node, long restoresBefore) {
    await()
        .atMost(TIMEOUT)
        .failFast(load::isCompletedExceptionally)
        .until(
            () -> restores(node) > restoresBefore && cluster.report(node).number("failures") == 0);
  }

  /// Hashing also reads every block, so it fails on a database that is still corrupt.
  private void awaitEqualStates() {
    await()
        .atMost(TIMEOUT)
        .until(() -> nodes().mapToObj(node -> cluster.send(node, "hash")).distinct().count() == 1);
    nodes().forEach(node -> assertThat(cluster.report(node).text("halted")).isEqualTo("false"));
  }

  /// Returns the node's table files of at least this size, oldest first.
  private List<File> tableFiles(int node, long minBytes) {
    return Stream.of(DatabaseHost.database(cluster.nodes.data(node)).toFile().listFiles())
        .filter(file -> file.getName().endsWith(".sst") && file.length() >= minBytes)
        .sorted()
        .toList();
  }

  /// Waits until RocksDB has stopped rewriting those files.
  private List<File> settledTableFiles(int node, long minBytes) {
    AtomicReference<List<File>> seen = new AtomicReference<>(List.of());
    await()
        .atMost(TIMEOUT)
        .during(Duration.ofSeconds(2))
        .until(() -> seen.getAndSet(tableFiles(node, minBytes)).equals(seen.get()));
    return seen.get();
  }

  private File coldFile(int node) {
    return settledTableFiles(node, 12 * DOCUMENT_BYTES).getFirst();
  }

  private static void flipBit(File file, long offset) throws IOException {
    try (RandomAccessFile open = new RandomAccessFile(file, "rw")) {
      open.seek(offset);
      int value = open.read();
      open.seek(offset);
      open.write(value ^ 1);
    }
  }

  private void corruptAndAwaitHealed(int node) throws IOException {
    long before = restores(node);
    File file = coldFile(node);
    flipBit(file, file.length() / 2);
    awaitHealed(node, before);
  }

  @Test
  void everyReplicaHealsUnderLoadAndNoCallFails() throws IOException {
    start("corrupt-under-load", 3, SCRUB_RATE);
    int leader = cluster.awaitLeader();
    startLoad();

    for (int offset = 0; offset < 3; offset++) {
      corruptAndAwaitHealed((leader + offset) % 3);
    }

    stopLoad();
    awaitEqualStates();
  }

  @Test
  void idleGroupHealsATableAndBowlinesOwnRecords() throws IOException {
    start("corrupt-idle", 3, SCRUB_RATE);
    corruptAndAwaitHealed(cluster.awaitLeader());

    int follower = cluster.followerOtherThan(-1);
    long before = restores(follower);
    List<File> records = new ArrayList<>();
    for (File file : settledTableFiles(follower, 0)) {
      // The properties at the end of a file name its column family.
      if (new String(Files.readAllBytes(file.toPath()), ISO_8859_1).contains("bowline.records")) {
        records.add(file);
      }
    }
    flipBit(records.getLast(), 10);

    awaitHealed(follower, before);
    visit();
    awaitEqualStates();
  }

  private File file(int node, String prefix) {
    return Stream.of(DatabaseHost.database(cluster.nodes.data(node)).toFile().listFiles())
        .filter(file -> file.getName().startsWith(prefix))
        .max(File::compareTo)
        .orElseThrow();
  }

  @Test
  void followerHealsEachKindOfFileThatAStartReadsAndIgnoresTheOthers() throws Exception {
    start("corrupt-each-file", 3, SCRUB_RATE);
    int follower = cluster.followerOtherThan(-1);

    for (String kind : List.of("data block", "footer", "MANIFEST", "CURRENT")) {
      long before = restores(follower);
      File table = coldFile(follower);
      File file = kind.equals("data block") || kind.equals("footer") ? table : file(follower, kind);
      flipBit(file, kind.equals("footer") ? file.length() - 1 : file.length() / 2);
      awaitHealed(follower, before);
    }
    for (String kind : List.of("OPTIONS", "IDENTITY", "LOG")) {
      flipBit(file(follower, kind), 10);
    }
    cluster.nodes.process(follower).kill();
    cluster.nodes.start(follower);

    visit();
    awaitEqualStates();
    assertThat(restores(follower)).isZero();
  }

  @Test
  void leaderHealsAfterAMergeHasFailed() throws IOException {
    start("corrupt-merge", 3, 0); // only a merge reads the block
    int leader = cluster.awaitLeader();
    long before = restores(leader);
    File file = coldFile(leader);
    flipBit(file, file.length() / 2);

    await()
        .atMost(TIMEOUT)
        .until(() -> {
          putDocuments();
          return restores(leader) > before;
        });

    awaitHealed(leader, before);
    awaitEqualStates();
  }

  @Test
  void replicasWithDifferentBadBlocksKeepServingAndDoctorNamesThemAll() throws Exception {
    start("corrupt-everywhere", 3, SCRUB_RATE);
    List<File> files = nodes().mapToObj(this::coldFile).toList();
    for (int node = 0; node < 3; node++) {
      flipBit(files.get(node), files.get(node).length() * (node + 1) / 4);
    }
    await()
        .atMost(TIMEOUT)
        .until(() -> nodes().allMatch(node -> cluster.report(node).number("failures") > 0));

    for (long key = 0; key < DOCUMENTS; key++) {
      visit();
      assertThat(reply(client.read(DatabaseHost.SIZE, key).join())).isEqualTo(DOCUMENT_BYTES);
    }
    putDocuments(); // would start merges
    putDocuments();

    assertDoctorNamesEveryNode();
  }

  @Test
  void soleVoterServesItsIntactKeys() throws Exception {
    start("corrupt-alone", 1, SCRUB_RATE);
    File file = coldFile(0);
    flipBit(file, file.length() / 2);
    await().atMost(TIMEOUT).until(() -> cluster.report(0).number("failures") > 0);

    try (RaftClient<?, ?> impatient = openClient(Duration.ofSeconds(5))) {
      assertThat(LongStream.range(0, DOCUMENTS))
          .filteredOn(
              key -> !(impatient.read(DatabaseHost.SIZE, key).join() instanceof Outcome.Committed))
          .hasSize(1);
    }

    visit();
    assertDoctorNamesEveryNode();
  }

  private void assertDoctorNamesEveryNode() throws IOException, InterruptedException {
    List<String> arguments =
        List.of("doctor", "--plaintext", "--nodes", String.join(",", cluster.nodes.addresses()));
    Process doctor =
        new ProcessBuilder(
                ProcessCluster.java(List.of(), "io.bowline.raft.cli.BowlineMain", arguments))
            .redirectErrorStream(true)
            .start();
    String output = new String(doctor.getInputStream().readAllBytes(), UTF_8);

    assertThat(doctor.waitFor()).as(output).isOne();
    nodes()
        .forEach(node ->
            assertThat(output)
                .containsPattern(cluster.nodes.name(node) + ".*the database is corrupt"));
  }
}
