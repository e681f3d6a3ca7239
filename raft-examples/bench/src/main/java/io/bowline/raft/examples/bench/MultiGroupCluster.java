package io.bowline.raft.examples.bench;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.examples.lab.LocalCluster;
import io.bowline.raft.examples.lab.Report;
import io.bowline.raft.grpc.GrpcClientTransport;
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
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three server processes with many groups, and a client for each group. */
final class MultiGroupCluster implements AutoCloseable {
  static final int SIZE = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  final LocalCluster nodes;
  final int groups;
  private final GrpcClientTransport transport = GrpcClientTransport.plaintext();
  private final Map<Integer, RaftClient<byte[], Long>> clients = new TreeMap<>();

  /** Wipes the directory and configures the servers without starting them. */
  MultiGroupCluster(
      Path directory, int groups, boolean isShared, boolean isBalanced, List<String> jvm)
      throws IOException {
    LocalCluster.wipe(directory);
    this.groups = groups;
    this.nodes =
        new LocalCluster(
            directory,
            SIZE,
            (cluster, number) -> {
              List<String> arguments =
                  new ArrayList<>(
                      List.of(
                          "" + number,
                          cluster.data(number).toString(),
                          "" + groups,
                          isShared ? "shared" : "own",
                          isBalanced ? "balanced" : "left",
                          cluster.wasStarted(number) ? "resume" : "bootstrap"));
              arguments.addAll(cluster.addresses());
              return LocalCluster.java(
                  Stream.concat(Stream.of("-Xmx1g"), jvm.stream()).toList(),
                  MultiGroupBenchNode.class.getName(),
                  arguments);
            });
  }

  /** Starts all servers. Returns the seconds until every replica is healthy. */
  double start() throws IOException {
    nodes.startAll();
    return await("all groups serve", this::servesAll);
  }

  boolean servesAll() {
    return sum("serving") == (long) SIZE * groups;
  }

  /** Waits for the condition and returns the elapsed seconds. */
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

  /** Sends a control command to a server. Returns an empty report if the server is down. */
  Report ask(int number, String question) {
    return Report.parse(
        nodes.process(number).isAlive()
            ? nodes.process(number).ask(question, TIMEOUT).orElse("")
            : "");
  }

  /** Sends a control command to all servers in parallel. */
  List<Report> askAll(String question) {
    List<CompletableFuture<Report>> all =
        IntStream.range(0, SIZE)
            .mapToObj(
                number ->
                    CompletableFuture.supplyAsync(
                        () -> ask(number, question), task -> new Thread(task).start()))
            .toList();
    return all.stream().map(CompletableFuture::join).toList();
  }

  long sum(String metric) {
    return askAll("status").stream().mapToLong(report -> report.number(metric)).sum();
  }

  /**
   * Returns whether every group has a leader and the running hosts' leader counts differ by at most
   * one.
   */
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
        any ->
            RaftClient.builder()
                .group(MultiGroupBenchNode.group(group))
                .commands(CommandCounter.OPAQUE)
                .replies(Codec.int64())
                .addresses(nodes.addresses())
                .transport(transport)
                .timeout(Duration.ofSeconds(30))
                .open());
  }

  /** Writes once to each group and returns the number of failures. */
  long writeToAll() {
    return IntStream.range(0, groups)
        .mapToObj(group -> client(group).submit(new byte[32]))
        .toList()
        .stream()
        .filter(call -> !(call.join() instanceof Outcome.Committed))
        .count();
  }

  /**
   * Returns writes per second with {@code outstanding} calls divided among the first {@code busy}
   * groups.
   */
  double rate(int busy, int payloadBytes, int outstanding, double seconds) throws IOException {
    List<ClosedLoop> loops =
        IntStream.range(0, busy)
            .mapToObj(group -> new ClosedLoop(client(group), Cell.Op.WRITE, payloadBytes))
            .toList();
    loops.forEach(loop -> loop.start(outstanding / busy));
    Sleeper.seconds(seconds / 4);
    long before = loops.stream().mapToLong(loop -> loop.committed.sum()).sum();
    long began = System.nanoTime();
    Sleeper.seconds(seconds);
    double rate =
        (loops.stream().mapToLong(loop -> loop.committed.sum()).sum() - before)
            * 1e9
            / (System.nanoTime() - began);
    loops.forEach(loop -> loop.drain(0));
    if (!loops.stream().allMatch(loop -> loop.drain(60))) {
      throw new IOException(
          "some client calls never completed: see the server log " + nodes.log(0));
    }
    return rate;
  }

  @Override
  public void close() {
    clients.values().forEach(RaftClient::close);
    transport.close();
    nodes.close();
  }
}
