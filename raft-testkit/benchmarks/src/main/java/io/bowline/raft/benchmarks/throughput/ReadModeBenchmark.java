package io.bowline.raft.benchmarks.throughput;

import io.bowline.raft.benchmarks.cluster.BenchCluster;
import io.bowline.raft.benchmarks.cluster.BenchNode;
import io.bowline.raft.benchmarks.cluster.Benchmark;
import io.bowline.raft.benchmarks.cluster.ServerOptions;
import io.bowline.raft.benchmarks.measure.PerformanceTargetChecker;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Compares the cost of each read mode and of writes, in a group with leases.
@Command(
    name = "reads",
    description = "Measures writes and each read mode in short, alternating windows.")
public final class ReadModeBenchmark extends Benchmark {
  private static final double MAX_LEASE_P50_RATIO = 0.7;
  private static final double MAX_SPREAD_CPU_RATIO = 1.3;
  private static final long LEASE_MILLIS = 1_000;
  private static final Duration AGE = Duration.ofMillis(100);
  private static final byte[] COMMAND = new byte[32];
  private static final byte[] QUERY = new byte[0];

  @Option(
      names = "--outstanding",
      split = ",",
      arity = "0..1",
      defaultValue = "1,64,1024",
      description = "Outstanding calls of one client in each mode. Without a value, skips these.")
  List<Integer> outstanding = List.of();

  @Option(
      names = "--spread",
      split = ",",
      defaultValue = "64,1024",
      description = "Outstanding calls per client when three clients read concurrently.")
  List<Integer> spread = List.of();

  @Mixin AlternatingRounds rounds = new AlternatingRounds();

  @Mixin ServerOptions servers = new ServerOptions();

  private final List<MeasurementSeries> table = new ArrayList<>();
  private final List<Consumer<PerformanceTargetChecker>> checks = new ArrayList<>();
  private final List<RaftClient<byte[], Long>> clients = new ArrayList<>();

  @Override
  protected int run() throws IOException, InterruptedException {
    PerformanceTargetChecker bounds = new PerformanceTargetChecker();
    try (BenchCluster cluster = servers.start(directory, 3, BenchNode.leaseFlag(LEASE_MILLIS));
        GrpcClientTransport transport = GrpcClientTransport.plaintext()) {
      Outcome<Long> first = cluster.client.submitAndWait(COMMAND);
      if (!(first instanceof Outcome.Committed<Long> written)) {
        throw new IOException("the first write failed: " + first);
      }
      long term = cluster.term();
      int leader = cluster.leader();
      IntFunction<RaftClient<byte[], Long>> clientAtLeaderOffset =
          offset -> open(cluster, transport, (leader + offset) % 3);
      planModes(cluster.client, clientAtLeaderOffset.apply(1), ReadMode.atLeast(written));
      spread.forEach(each -> planSpread(clientAtLeaderOffset, each));
      rounds.run(cluster, table, (series, seconds) -> series.measure(cluster, seconds));
      clients.forEach(RaftClient::close);
      bounds.atMost("changes of term", (double) (cluster.term() - term), 0);
    }
    checks.forEach(check -> check.accept(bounds));
    return bounds.exitCode();
  }

  private RaftClient<byte[], Long> open(
      BenchCluster cluster, GrpcClientTransport transport, int near) {
    RaftClient<byte[], Long> client =
        cluster
            .clientBuilder()
            .transport(transport)
            .readFrom(cluster.nodes.addresses().get(near))
            .open();
    clients.add(client);
    return client;
  }

  private void planModes(
      RaftClient<byte[], Long> atLeader, RaftClient<byte[], Long> atFollower, ReadMode atLeast) {
    for (int n : outstanding) {
      add("write 32 B", n, List.of(() -> atLeader.submit(COMMAND)));
      MeasurementSeries index =
          add("`linearizable`", n, List.of(read(atLeader, ReadMode.linearizable())));
      MeasurementSeries lease = add("`lease`", n, List.of(read(atLeader, ReadMode.lease())));
      add("`anyMember` at a follower", n, List.of(read(atFollower, ReadMode.anyMember())));
      add("`atLeast` at a follower", n, List.of(read(atFollower, atLeast)));
      add(
          "`atMostOld` " + AGE.toMillis() + " ms at a follower",
          n,
          List.of(read(atFollower, ReadMode.atMostOld(AGE))));
      String what = " of lease / linearizable, " + n + " outstanding";
      checks.add(
          n == 1
              ? bounds ->
                  bounds.atMost(
                      "p50" + what,
                      lease.ratioTo(index, MeasurementSeries.Window::p50Micros),
                      MAX_LEASE_P50_RATIO)
              : bounds ->
                  bounds.atLeast(
                      "op/s" + what, lease.ratioTo(index, MeasurementSeries.Window::perSecond), 1));
    }
  }

  private void planSpread(IntFunction<RaftClient<byte[], Long>> clientAtLeaderOffset, int each) {
    MeasurementSeries together =
        add(
            "`anyMember`, all at the leader",
            each,
            Stream.of(0, 0, 0)
                .map(offset -> read(clientAtLeaderOffset.apply(offset), ReadMode.anyMember()))
                .toList());
    MeasurementSeries apart =
        add(
            "`anyMember`, one at each node",
            each,
            Stream.of(0, 1, 2)
                .map(offset -> read(clientAtLeaderOffset.apply(offset), ReadMode.anyMember()))
                .toList());
    checks.add(bounds ->
        bounds.atMost(
            "server CPU per read, spread over all nodes / leader only, 3 x " + each,
            apart.ratioTo(together, MeasurementSeries.Window::cpuMicros),
            MAX_SPREAD_CPU_RATIO));
  }

  private static MeasurementSeries.Call read(RaftClient<byte[], Long> client, ReadMode mode) {
    return () -> client.query(QUERY, mode);
  }

  private MeasurementSeries add(String name, int each, List<MeasurementSeries.Call> calls) {
    MeasurementSeries series = new MeasurementSeries(name, each, calls);
    table.add(series);
    return series;
  }
}
