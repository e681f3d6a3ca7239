package io.bowline.raft.benchmarks.restart;

import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.cluster.CommandCounter;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.NodeStartup;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProgressBars;
import io.bowline.raft.fixtures.ScratchDirectory;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import me.tongfei.progressbar.ProgressBar;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Compares the recovery speed of a node with a long log to raw disk and CRC32C throughput.
@Command(
    name = "restart",
    description = "Fills a node's log, then compares recovery speed with raw disk reads.")
public final class RecoveryBenchmark extends Benchmark {
  private static final int WINDOW = 256;
  private static final int CHUNK = 1 << 20;
  private static final int LARGE_CHUNK = 16 << 20;
  private static final int PAGE = 4096;
  private static final Path DROP_CACHES = Path.of("/proc/sys/vm/drop_caches");

  @Option(names = "--mib", defaultValue = "4096", description = "Log size in MiB.")
  int mebibytes;

  @Option(names = "--payload", defaultValue = "16384", description = "Command size in bytes.")
  int payloadBytes;

  @Option(names = "--rounds", defaultValue = "5", description = "Number of restarts to measure.")
  int rounds;

  @Option(
      names = "--keep-page-cache",
      description = "Do not drop the whole machine's page cache, so reads may come from memory.")
  boolean keepPageCache;

  /// The buffer for measuring raw disk reads. Like the node's own read buffers, it is allocated
  /// before the benchmark drops the OS page cache. Dropping the cache fragments free memory, and
  /// reads into a buffer allocated afterwards are up to three times slower.
  private final ByteBuffer largeChunk =
      ByteBuffer.allocateDirect(LARGE_CHUNK + PAGE).alignedSlice(PAGE).slice(0, LARGE_CHUNK);

  /// Throughput in one round, in MiB/s.
  ///
  /// @param disk sequential read of the log files
  /// @param recovered measured until the node is open
  /// @param applied measured until all entries are applied, including the election
  private record Round(double disk, double recovered, double applied) {}

  @Override
  protected int run() throws Exception {
    if (rounds < 1) {
      throw new CommandLine.ParameterException(
          spec.commandLine(), "--rounds=" + rounds + ": must be at least 1");
    }
    ScratchDirectory.clear(Files.createDirectories(directory));
    // Run the log scan once now, so that it allocates its read buffers. Dropping the OS page cache
    // later fragments free memory, which would make new buffers slower.
    scanSeconds();
    String address = "127.0.0.1:" + Ports.free(1).getFirst();
    fill(address);
    System.out.printf(
        Locale.ROOT,
        "%,.0f MiB of log on %s, page cache %s%n"
            + "| MiB/s | disk, in order | recovered, every byte checked | all applied |%n"
            + "|---|---|---|---|%n",
        logMebibytes(),
        SystemStats.fileSystem(directory),
        dropCaches() ? "dropped" : keepPageCache ? "kept" : "not dropped (needs root)");
    List<Round> measured = new ArrayList<>();
    for (int i = 1; i <= rounds; i++) {
      measured.add(round(address));
      print("round " + i, measured.get(i - 1));
    }
    double checksum = logMebibytes() / checksumSeconds();
    Round median =
        new Round(
            median(measured, Round::disk),
            median(measured, Round::recovered),
            median(measured, Round::applied));
    print("median", median);
    System.out.printf(
        Locale.ROOT,
        "CRC32C: %,.0f MiB/s; recovery speed / min(disk, CRC32C): %.2f%n",
        checksum,
        median.recovered / Math.min(median.disk, checksum));
    return 0;
  }

  private Round round(String address) throws Exception {
    double disk = diskSpeed();
    double mebibytes = logMebibytes();
    dropCaches();
    long begin = System.nanoTime();
    try (RaftHost host = host(address);
        RaftNode<byte[], Long> node = node(host, address)) {
      double opened = secondsSince(begin);
      await(node::isLeader);
      await(() -> node.status().join().lastApplied() >= count());
      return new Round(disk, mebibytes / opened, mebibytes / secondsSince(begin));
    }
  }

  private static void print(String name, Round round) {
    System.out.printf(
        Locale.ROOT,
        "| %s | %,.0f | %,.0f | %,.0f |%n",
        name,
        round.disk,
        round.recovered,
        round.applied);
  }

  private static double median(List<Round> rounds, ToDoubleFunction<Round> metric) {
    double[] sorted = rounds.stream().mapToDouble(metric).sorted().toArray();
    return (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
  }

  private void fill(String address) throws Exception {
    long count = count();
    byte[] payload = new byte[payloadBytes];
    Semaphore window = new Semaphore(WINDOW);
    try (RaftHost host = host(address);
        RaftNode<byte[], Long> node = node(host, address);
        ProgressBar bar = ProgressBars.builder("fill", count).build()) {
      await(node::isLeader);
      for (long i = 0; i < count; i++) {
        window.acquire();
        CompletableFuture<?> _ =
            node.propose(payload).thenAccept(outcome -> committed(outcome, window, bar));
      }
      window.acquire(WINDOW);
    }
  }

  private long count() {
    return ((long) mebibytes << 20) / payloadBytes;
  }

  private static void committed(Outcome<Long> outcome, Semaphore window, ProgressBar bar) {
    if (!(outcome instanceof Outcome.Committed<Long>)) {
      throw new IllegalStateException("a write was not committed: " + outcome);
    }
    bar.step();
    window.release();
  }

  private static RaftHost host(String address) throws IOException, RaftException {
    return RaftHost.builder()
        .cluster(ClusterId.of("bench"))
        .node(NodeId.of("n1"))
        .transport(GrpcTransport.builder().plaintext().listen(address).build())
        .open();
  }

  private RaftNode<byte[], Long> node(RaftHost host, String address) throws RaftException {
    return NodeStartup.open(
        host.group(BenchNode.GROUP, new CommandCounter())
            .commands(CommandCounter.OPAQUE)
            .replies(Codec.int64())
            .directory(directory.resolve("n1")),
        Membership.of(Member.voter(NodeId.of("n1"), address)));
  }

  private static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
    }
  }

  private static double secondsSince(long begin) {
    return (System.nanoTime() - begin) / 1e9;
  }

  /// Drops the page cache. Returns false if the user or the OS forbids that, in which case reads
  /// may come from memory.
  private boolean dropCaches() {
    if (keepPageCache) {
      return false;
    }
    try {
      Files.writeString(DROP_CACHES, "1");
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private double logMebibytes() throws IOException {
    long bytes = 0;
    for (Path file : logs()) {
      bytes += Files.size(file);
    }
    return bytes / 1048576.0;
  }

  private Path[] logs() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(".log")).sorted().toArray(Path[]::new);
    }
  }

  /// Reads the log files in three ways and returns the best speed in MiB/s: with buffered I/O, with
  /// direct I/O, and with the node's recovery scan without verifying checksums.
  private double diskSpeed() throws IOException {
    dropCaches();
    double cached = readSeconds(StandardOpenOption.READ);
    dropCaches();
    double direct = readSeconds(StandardOpenOption.READ, directOption());
    dropCaches();
    double scanned = scanSeconds(logs());
    return logMebibytes() / Math.min(scanned, Math.min(cached, direct));
  }

  /// Uses reflection, because javac's warning about this class cannot be suppressed.
  private static OpenOption directOption() {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("direct I/O needs the JDK module jdk.unsupported", e);
    }
  }

  private double readSeconds(OpenOption... how) throws IOException {
    long begin = System.nanoTime();
    for (Path file : logs()) {
      try (FileChannel channel = FileChannel.open(file, how)) {
        while (channel.position() < channel.size() && channel.read(largeChunk) > 0) {
          largeChunk.clear();
        }
      }
    }
    return secondsSince(begin);
  }

  private double scanSeconds(Path... files) throws IOException {
    ByteBuffer part = largeChunk.slice(0, CHUNK);
    long begin = System.nanoTime();
    new FileDisk()
        .scan(
            List.of(files),
            (_, file) -> {
              long at = 0;
              while (at < file.size()) {
                at += file.read(part.clear(), at);
              }
            });
    return secondsSince(begin);
  }

  /// Times CRC32C over as many in-memory bytes as the log holds.
  private double checksumSeconds() throws IOException {
    CRC32C crc = new CRC32C();
    byte[] chunk = new byte[CHUNK];
    long chunks = (long) logMebibytes();
    long begin = System.nanoTime();
    for (long i = 0; i < chunks; i++) {
      crc.update(chunk, 0, CHUNK);
    }
    return secondsSince(begin);
  }
}
