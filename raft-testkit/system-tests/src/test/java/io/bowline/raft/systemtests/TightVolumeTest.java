package io.bowline.raft.systemtests;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs three [DatabaseHost] processes on small volumes. Under steady writes, it takes a backup,
/// stops a follower for a minute, and meanwhile damages the other. No write may fail.
@Tag("long")
@Timeout(900)
@Execution(ExecutionMode.CONCURRENT)
class TightVolumeTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(45);
  private static final long STATE_BYTES = 48 << 20;
  private static final Pattern MISSING_BYTES =
      Pattern.compile("peer_snapshot.* \\d+ bytes are missing");

  @TempDir private Path scratch;
  private ChaosCluster cluster;
  private RaftClient<?, ?> client;
  private CompletableFuture<?> load = new CompletableFuture<>();
  private volatile boolean isLoaded = true;
  private volatile long writes;
  private volatile long slowestWriteNanos;

  @BeforeAll
  static void needsMounts(@TempDir Path directory) throws Exception {
    FullVolumeTest.needsMounts(directory);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.5, 1.35, 2.5})
  void writesContinueAndRepairsFinishWhereTheyFit(double freeStates) throws Exception {
    boolean copyFits = freeStates > 1;
    start(freeStates);
    load = CompletableFuture.runAsync(this::writeSteadily, task -> new Thread(task).start());

    Path backup = scratch.resolve("backup");
    String output = cli("admin", "backup", backup.toString());
    assertThat(Files.exists(backup)).as(output).isEqualTo(copyFits);

    int absent = cluster.followerOtherThan(-1);
    int damaged = cluster.followerOtherThan(absent);
    long stoppedAt = System.nanoTime();
    cluster.nodes.process(absent).close();
    flipBits(damaged);
    awaitUnderLoad(() -> System.nanoTime() - stoppedAt > Duration.ofMinutes(1).toNanos());
    cluster.nodes.start(absent);

    long applied = cluster.report(cluster.awaitLeader()).number("applied");
    awaitUnderLoad(() -> nodes().allMatch(n -> cluster.report(n).number("applied") >= applied));
    if (copyFits) {
      awaitUnderLoad(() -> cluster.report(damaged).number("restores") > 0);
      awaitUnderLoad(() -> nodes().allMatch(n -> cluster.report(n).number("failures") == 0));
    } else {
      // The leader cannot write the copy that the damaged follower has asked for.
      awaitUnderLoad(() -> MISSING_BYTES.matcher(cli("doctor")).find());
    }

    long before = writes;
    awaitUnderLoad(() -> writes > before + 20);
    nodes().forEach(node -> assertThat(cluster.report(node).text("halted")).isEqualTo("false"));
    System.out.printf(
        "free=%s writes=%d slowest=%d ms%n%s%n",
        freeStates, writes, slowestWriteNanos / 1_000_000, cli("doctor"));
  }

  private void start(double freeStates) throws Exception {
    List<String> options = List.of("scrub=" + (2 << 20), "-Djava.io.tmpdir=" + scratch);
    cluster =
        new ChaosCluster(
            "tight-" + freeStates, DatabaseHost.class, "real", new ProxyNetwork(3), _ -> options);
    for (int node = 0; node < 3; node++) {
      String volume = Files.createDirectories(cluster.nodes.data(node)).toString();
      assertThat(FullVolumeTest.run("mount", "-t", "tmpfs", "-o", "size=1g", "none", volume))
          .isTrue();
    }
    client =
        RaftClient.builder()
            .cluster(ClusterId.of("database"))
            .group(DatabaseHost.GROUP)
            .addresses(cluster.nodes.addresses())
            .timeout(WRITE_TIMEOUT)
            .transport(GrpcClientTransport.plaintext())
            .open();
    cluster.nodes.startAll();
    cluster.nodes.awaitLeader(TIMEOUT);
    for (long key = 0; key < STATE_BYTES / DatabaseHost.DOCUMENT_BYTES; key++) {
      client.submit(DatabaseHost.PUT, key).join().orElseThrow();
    }
    AtomicReference<List<File>> seen = new AtomicReference<>();
    await()
        .atMost(TIMEOUT)
        .during(Duration.ofSeconds(5))
        .until(() -> {
          List<File> files = nodes().boxed().flatMap(this::largeTableFiles).toList();
          return files.equals(seen.getAndSet(files));
        });
    for (int node = 0; node < 3; node++) {
      File volume = cluster.nodes.data(node).toFile();
      long used = volume.getTotalSpace() - volume.getUsableSpace();
      String size = "remount,size=" + (used + (long) (freeStates * STATE_BYTES));
      assertThat(FullVolumeTest.run("mount", "-o", size, volume.toString())).isTrue();
    }
  }

  @AfterEach
  void stop() throws Exception {
    isLoaded = false;
    try (ChaosCluster closing = cluster) {
      for (int node = 0; node < 3; node++) {
        closing.nodes.process(node).kill();
        FullVolumeTest.run("umount", "--lazy", closing.nodes.data(node).toString());
      }
      client.close();
    }
  }

  private void writeSteadily() {
    await()
        .forever()
        .dontCatchUncaughtExceptions()
        .pollInterval(Duration.ofMillis(200))
        .until(() -> {
          long begin = System.nanoTime();
          long visits = client.submit(DatabaseHost.VISIT, "x".repeat(3 << 10)).join().orElseThrow();
          slowestWriteNanos = Math.max(slowestWriteNanos, System.nanoTime() - begin);
          assertThat(visits).isEqualTo(writes + 1);
          writes = visits;
          return !isLoaded;
        });
  }

  private void awaitUnderLoad(Callable<Boolean> condition) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .dontCatchUncaughtExceptions()
        .failFast("a write failed", () -> load.getNow(null))
        .until(condition);
  }

  private static IntStream nodes() {
    return IntStream.range(0, 3);
  }

  private Stream<File> largeTableFiles(int node) {
    return Stream.of(DatabaseHost.database(cluster.nodes.data(node)).toFile().listFiles())
        .filter(file -> file.getName().endsWith(".sst") && file.length() > 256 << 10)
        .sorted();
  }

  /// Damages several files, because a cache can hide a bad block.
  private void flipBits(int node) throws IOException {
    for (File file : largeTableFiles(node).limit(3).toList()) {
      try (RandomAccessFile open = new RandomAccessFile(file, "rw")) {
        open.seek(file.length() / 2);
        int value = open.read();
        open.seek(file.length() / 2);
        open.write(value ^ 1);
      }
    }
  }

  /// Runs the CLI against the cluster, and returns its output.
  private String cli(String... command) throws IOException, InterruptedException {
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(
        List.of("--plaintext", "--nodes", String.join(",", cluster.nodes.addresses())));
    List<String> flags = List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC");
    Process process =
        new ProcessBuilder(ProcessCluster.java(flags, "io.bowline.raft.cli.BowlineMain", arguments))
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    process.waitFor();
    return output;
  }
}
