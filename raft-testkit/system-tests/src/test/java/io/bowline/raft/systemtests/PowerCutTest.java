package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Cuts the power of three [PowerCutHost]s under load, on real file systems with real RocksDB.
/// After each cut, every acknowledged write must be there once, and the states must be equal. The
/// client survives, and retries the writes that the cut interrupted.
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class PowerCutTest {
  private static final int CUTS = Integer.getInteger("bowline.powerCuts", 30);
  private static final int WRITERS = 8;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final AtomicLong nextId = new AtomicLong();
  private volatile boolean isLoaded;
  private boolean stallsLeader;
  private int cutsWithUnstoredEntries;
  private LoopVolumes volumes;
  private ProcessCluster cluster;
  private RaftClient<?, ?> client;

  @BeforeAll
  static void needsLoopDevices() throws Exception {
    assumeTrue(
        Files.isWritable(Path.of("/dev/loop-control"))
            && FullVolumeTest.run("sh", "-c", "command -v xfs_io"),
        "needs root, loop devices and xfs_io");
  }

  private void start(String sync) throws Exception {
    Path directory = Path.of("target").toRealPath().resolve("chaos/power-cut-" + sync);
    ProcessCluster.wipe(directory);
    Path temp = Files.createDirectories(directory.resolve("tmp"));
    List<String> flags =
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Xmx256m",
            "-Dbowline.log=INFO",
            "-Djava.io.tmpdir=" + temp);
    volumes = new LoopVolumes();
    cluster =
        new ProcessCluster(
            directory,
            3,
            (nodes, node) ->
                volumes.enter(
                    ProcessCluster.java(
                        flags,
                        PowerCutHost.class.getName(),
                        NodeArguments.format(nodes, node, List.of("sync=" + sync)))));
    for (int node = 0; node < cluster.size(); node++) {
      volumes.create(cluster.data(node));
    }
    cluster.startAll();
    client =
        RaftClient.builder()
            .cluster(ClusterId.of("power"))
            .group(PowerCutHost.GROUP)
            .addresses(cluster.addresses())
            .timeout(TIMEOUT)
            .transport(GrpcClientTransport.plaintext())
            .open();
    cluster.awaitLeader(TIMEOUT);
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable resource : new AutoCloseable[] {client, cluster, volumes}) {
      if (resource != null) {
        resource.close();
      }
    }
  }

  private CompletableFuture<?> writeWhileLoaded() {
    String id = Long.toString(nextId.incrementAndGet());
    return client
        .submit(PowerCutHost.WRITE, id + " ".repeat(4 << 10))
        .thenCompose(outcome -> {
          outcome.orElseThrow();
          acknowledged.add(id);
          return isLoaded ? writeWhileLoaded() : CompletableFuture.completedFuture(null);
        });
  }

  /// Cuts the power after so many writes, restarts all hosts, and returns the interrupted writes.
  private List<CompletableFuture<?>> cutPowerAfter(int writes) throws Exception {
    int target = acknowledged.size() + writes;
    isLoaded = true;
    List<CompletableFuture<?>> writers =
        Stream.<CompletableFuture<?>>generate(this::writeWhileLoaded).limit(WRITERS).toList();
    await().atMost(TIMEOUT).until(() -> acknowledged.size() >= target);
    if (stallsLeader) {
      int leader = cluster.awaitLeader(TIMEOUT);
      assertThat(cluster.process(leader).ask("stall", TIMEOUT)).isPresent();
      int later = acknowledged.size() + writes / 2; // often enough for a snapshot to be due
      await().atMost(TIMEOUT).until(() -> acknowledged.size() >= later);
      cutsWithUnstoredEntries += reports().get(leader).number("unstored") > 0 ? 1 : 0;
    }

    cluster.killAll();
    isLoaded = false;
    for (int node = 0; node < cluster.size(); node++) {
      volumes.cutPower(cluster.data(node));
    }
    for (int node = 0; node < cluster.size(); node++) {
      volumes.remount(cluster.data(node));
    }
    cluster.startAll();
    return writers;
  }

  private List<Report> reports() {
    return IntStream.range(0, cluster.size())
        .mapToObj(node -> cluster.process(node).ask("hash", TIMEOUT))
        .map(reply -> Report.parse(reply.orElseThrow()))
        .toList();
  }

  private void assertEveryHostKeptItsState() {
    assertThat(reports())
        .as("hosts that lost their state or halted")
        .noneMatch(report -> report.number("losses") > 0 || report.flag("halted"));
  }

  private void assertRecovers(List<CompletableFuture<?>> interrupted) {
    await()
        .atMost(TIMEOUT)
        .until(() -> {
          assertEveryHostKeptItsState();
          return interrupted.stream().allMatch(CompletableFuture::isDone);
        });
    interrupted.forEach(CompletableFuture::join);
    String applied = client.read(PowerCutHost.APPLIED, 0L).join().orElseThrow();
    assertThat(Stream.of(applied.split(" ")).sorted().toList())
        .isEqualTo(acknowledged.stream().sorted().toList());
    await()
        .atMost(TIMEOUT)
        .until(() -> reports().stream().map(report -> report.text("hash")).distinct().count() == 1);
    assertEveryHostKeptItsState();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyAcknowledgedWriteSurvivesOnce(boolean stalls) throws Exception {
    stallsLeader = stalls;
    start("real");
    Random random = new Random(1);

    for (int cut = 1; cut <= CUTS; cut++) {
      assertRecovers(cutPowerAfter(20 + random.nextInt(200)));
      System.out.printf("cut %d of %d: %d writes are intact%n", cut, CUTS, acknowledged.size());
    }
    assertThat(cutsWithUnstoredEntries > 0).isEqualTo(stalls);
  }

  @Test
  void skippedSyncOfTheDatabaseIsDetected() throws Exception {
    start("skipped");

    List<CompletableFuture<?>> interrupted = cutPowerAfter(220);

    assertThatThrownBy(() -> assertRecovers(interrupted))
        .hasMessageContaining("hosts that lost their state");
  }

  @Test
  void onlyTheMountPointOfAVolumeMayBeCut() throws Exception {
    Path directory = Path.of("target").toRealPath().resolve("chaos/power-cut-guard");
    ProcessCluster.wipe(directory);
    volumes = new LoopVolumes();
    volumes.create(directory.resolve("volume"));
    Path plain = Files.createDirectory(directory.resolve("plain"));
    Files.createLink(directory.resolve("plain.ext4"), directory.resolve("volume.ext4"));

    volumes.requireOwnVolume(directory.resolve("volume"));
    assertThatThrownBy(() -> volumes.requireOwnVolume(directory))
        .hasMessageContaining("loop device");
    assertThatThrownBy(() -> volumes.requireOwnVolume(plain)).hasMessageContaining("findmnt");
  }
}
