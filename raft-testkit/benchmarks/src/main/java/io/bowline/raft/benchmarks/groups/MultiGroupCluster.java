package io.bowline.raft.benchmarks.groups;

import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.benchmarks.cluster.CommandCounter;
import io.bowline.raft.benchmarks.load.ClosedLoop;
import io.bowline.raft.benchmarks.measure.JitWarmup;
import io.bowline.raft.benchmarks.measure.ResourceCounts;
import io.bowline.raft.benchmarks.measure.Sleeper;
import io.bowline.raft.benchmarks.measure.SystemStats;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.fixtures.ScratchDirectory;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Three server processes with many groups, and a client for each group.
final class MultiGroupCluster implements AutoCloseable {
  static final int SIZE = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  final ProcessCluster nodes;
  final int groups;
  final String description;
  private final GrpcClientTransport transport = GrpcClientTransport.plaintext();
  private final Map<Integer, RaftClient<byte[], Long>> clients = new TreeMap<>();

  /// Wipes the directory and configures the servers without starting them.
  MultiGroupCluster(
      Path directory, int groups, boolean isShared, boolean isBalanced, List<String> jvm)
      throws IOException {
    ScratchDirectory.clear(directory);
    this.groups = groups;
    this.description =
        groups == 1
            ? "one group"
            : groups + " groups, " + (isShared ? "shared log" : "separate logs");
    this.nodes =
        new ProcessCluster(
            directory,
            SIZE,
            (cluster, number) -> {
              List<String> arguments =
                  List.of(
                      "groups=" + groups,
                      "shared=" + isShared,
                      "balanced=" + isBalanced,
                      "resume=" + cluster.wasStarted(number));
              return ProcessCluster.java(
                  Stream.concat(
                          Stream.of("-Xmx1g", SystemStats.KEEP_COMPILER_THREADS), jvm.stream())
                      .toList(),
                  MultiGroupBenchNode.class.getName(),
                  NodeArguments.format(cluster, number, arguments));
            });
  }

  /// Starts all servers. Returns the seconds until every replica is healthy.
  double start() throws IOException {
    nodes.startAll();
    return await("all groups serve", this::servesAll);
  }

  boolean servesAll() {
    return sum("serving") == (long) SIZE * groups;
  }

  /// Waits for the condition and returns the elapsed seconds.
  double await(String what, BooleanSupplier condition) throws IOException {
    long began = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - began > 3 * TIMEOUT.toNanos()) {
        throw new IOException("timed out waiting until " + what + ": see " + nodes.log(0));
      }
      Sleeper.seconds(0.1);
    }
    return (System.nanoTime() - began) / 1e9;
  }

  /// Sends a control command to a server. Returns an empty report if the server is down.
  Report ask(int number, String question) {
    return Report.parse(
        nodes.process(number).isAlive()
            ? nodes.process(number).ask(question, TIMEOUT).orElse("")
            : "");
  }

  /// Sends a control command to all servers in parallel.
  List<Report> askAll(String question) {
    List<CompletableFuture<Report>> all =
        IntStream.range(0, SIZE)
            .mapToObj(number ->
                CompletableFuture.supplyAsync(
                    () -> ask(number, question), task -> new Thread(task).start()))
            .toList();
    return all.stream().map(CompletableFuture::join).toList();
  }

  long sum(String metric) {
    return askAll("status").stream().mapToLong(report -> report.number(metric)).sum();
  }

  /// Returns whether every group has a leader and the running hosts' leader counts differ by at
  /// most one.
  boolean areLeadersBalanced() {
    LongSummaryStatistics led =
        askAll("status").stream()
            .filter(report -> !report.values().isEmpty())
            .mapToLong(report -> report.number("leading"))
            .summaryStatistics();
    return led.getSum() == groups && led.getMax() - led.getMin() <= 1;
  }

  RaftClient<byte[], Long> client(int group) {
    return clients.computeIfAbsent(
        group,
        _ ->
            RaftClient.builder()
                .cluster(ClusterId.of(BenchNode.CLUSTER))
                .group(MultiGroupBenchNode.group(group))
                .commands(CommandCounter.OPAQUE)
                .replies(Codec.int64())
                .addresses(nodes.addresses())
                .transport(transport)
                .timeout(Duration.ofSeconds(30))
                .open());
  }

  /// Writes once to each group and returns the number of failures.
  long writeToAll() {
    return IntStream.range(0, groups)
        .mapToObj(group -> client(group).submit(new byte[32]))
        .toList()
        .stream()
        .filter(call -> !(call.join() instanceof Outcome.Committed))
        .count();
  }

  /// Writes until the JIT compilers are quiet, but for at most `maxSeconds`.
  void warmUp(int payloadBytes, int outstanding, double maxSeconds) throws IOException {
    ClosedLoop loop = startWrites(payloadBytes, outstanding);
    JitWarmup.awaitQuiet(nodes, maxSeconds);
    drain(loop);
  }

  record Measurement(double writesPerSecond, ResourceCounts perWrite) {}

  /// Measures one window with `outstanding` writes in flight over all groups.
  Measurement measure(int payloadBytes, int outstanding, double seconds) throws IOException {
    ResourceCounts countsBefore = ResourceCounts.of(nodes);
    ClosedLoop loop = startWrites(payloadBytes, outstanding);
    Sleeper.seconds(seconds / 4);
    long before = loop.committed.sum();
    long began = System.nanoTime();
    Sleeper.seconds(seconds);
    double rate = (loop.committed.sum() - before) * 1e9 / (System.nanoTime() - began);
    drain(loop);
    return new Measurement(
        rate, ResourceCounts.of(nodes).perOperationSince(countsBefore, loop.committed.sum()));
  }

  /// Measures consecutive windows of one load, from its first write on.
  List<Measurement> measureWindows(int payloadBytes, int outstanding, int count, double seconds)
      throws IOException {
    List<Measurement> windows = new ArrayList<>();
    ResourceCounts counts = ResourceCounts.of(nodes);
    long committed = 0;
    long began = System.nanoTime();
    ClosedLoop loop = startWrites(payloadBytes, outstanding);
    while (windows.size() < count) {
      Sleeper.seconds(seconds);
      ResourceCounts countsNow = ResourceCounts.of(nodes);
      long writes = loop.committed.sum() - committed;
      long now = System.nanoTime();
      windows.add(
          new Measurement(
              writes * 1e9 / (now - began), countsNow.perOperationSince(counts, writes)));
      counts = countsNow;
      committed += writes;
      began = now;
    }
    drain(loop);
    return windows;
  }

  /// Sends each write to a random group, as hashed keys do. A separate loop per group would keep
  /// that group's writes together, and so overstate the batch size.
  private ClosedLoop startWrites(int payloadBytes, int outstanding) {
    List<RaftClient<byte[], Long>> all = IntStream.range(0, groups).mapToObj(this::client).toList();
    byte[] payload = new byte[payloadBytes];
    ThreadLocalRandom.current().nextBytes(payload);
    ClosedLoop loop =
        new ClosedLoop(() -> all.get(ThreadLocalRandom.current().nextInt(groups)).submit(payload));
    loop.start(outstanding);
    return loop;
  }

  private void drain(ClosedLoop loop) throws IOException {
    if (!loop.drain(60)) {
      throw new IOException(
          "some client calls never completed: see the server log " + nodes.log(0));
    }
  }

  @Override
  public void close() {
    clients.values().forEach(RaftClient::close);
    transport.close();
    nodes.close();
  }
}
