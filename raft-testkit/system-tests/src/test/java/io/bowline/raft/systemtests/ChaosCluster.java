package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Node processes on a network that tests can partition: by default, three [ChaosNode]s.
final class ChaosCluster implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  /// The default election timeout of `RaftConfig`. Failover limits are multiples of it.
  static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

  static final int SIZE = 3;

  private static final List<String> FLAGS =
      List.of(
          "-XX:TieredStopAtLevel=1",
          "-XX:+UseSerialGC",
          // By default, three of four full GCs leave dead objects that count as used heap.
          "-XX:MarkSweepAlwaysCompactCount=1",
          "-Xmx512m",
          "-Dbowline.log=WARN");

  final ProcessCluster nodes;
  final Network network;

  /// Extra or overriding options by node number, evaluated each time a node starts.
  private final IntFunction<List<String>> options;

  /// Options for all nodes that start from now on. They override [#options].
  private volatile List<String> laterOptions = List.of();

  /// Starts a fresh cluster on loopback, in which nodes connect to each other through
  /// fault-injecting proxies.
  ChaosCluster(String name, String disk) throws IOException {
    this(name, disk, new ProxyNetwork(SIZE));
  }

  /// Starts a fresh cluster and waits for it to converge.
  ///
  /// @param name the test's directory under `target/chaos`
  /// @param disk `real`, `recording` ([FsyncRecordingDisk]) or `losing` ([PowerLossDisk])
  /// @param network the network, which is closed with the cluster
  ChaosCluster(String name, String disk, Network network) throws IOException {
    this(name, disk, network, _ -> List.of());
    nodes.startAll();
    awaitConverged();
  }

  /// Creates a cluster without starting it. Each option is a JVM flag or a `name=value` node
  /// argument. The argument maxOpenFiles limits the process's file descriptors, and priority=idle
  /// lets it run only on a CPU that no other process wants.
  ChaosCluster(String name, String disk, Network network, IntFunction<List<String>> options)
      throws IOException {
    this(name, ChaosNode.class, disk, network, options);
  }

  /// Creates a cluster of another main class, with one node for each address of the network. The
  /// methods that read a node's status work only with [ChaosNode].
  ChaosCluster(
      String name, Class<?> main, String disk, Network network, IntFunction<List<String>> options)
      throws IOException {
    Path directory = Path.of("target", "chaos", name);
    ProcessCluster.wipe(directory);
    this.network = network;
    this.options = options;
    this.nodes =
        new ProcessCluster(
            directory,
            network.addresses(),
            (cluster, number) -> network.wrapCommand(number, command(cluster, number, main, disk)));
  }

  /// Creates a cluster for load tests, without starting it. Its nodes run a
  /// [ThrottledStateMachine], and bootstrap if their data directory is empty.
  static ChaosCluster throttled(String name, String... options) throws IOException {
    List<String> all = new ArrayList<>(List.of("apply=go", "start=either"));
    all.addAll(List.of(options));
    return new ChaosCluster(name, "real", new ProxyNetwork(SIZE), _ -> all);
  }

  /// Overrides options for the nodes that start after this call.
  void overrideOptions(String... overrides) {
    laterOptions = List.of(overrides);
  }

  private List<String> command(ProcessCluster cluster, int number, Class<?> main, String disk) {
    List<String> routes = new ArrayList<>();
    network.routes(number).forEach((peer, to) -> routes.add(cluster.name(peer) + "=" + to));
    List<String> flags = new ArrayList<>(FLAGS);
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "routes=" + String.join(",", routes),
                "start=" + (cluster.wasStarted(number) ? "later" : "first"),
                "disk=" + disk));
    for (String option :
        Stream.concat(options.apply(number).stream(), laterOptions.stream()).toList()) {
      (option.startsWith("-") ? flags : arguments).add(option);
    }
    List<String> command =
        new ArrayList<>(
            ProcessCluster.java(
                flags, main.getName(), NodeArguments.format(cluster, number, arguments)));
    long maxOpenFiles = Report.of(arguments).number("maxOpenFiles");
    if (maxOpenFiles > 0) {
      command.addAll(
          0, List.of("bash", "-c", "ulimit -n " + maxOpenFiles + "; exec \"$@\"", "node"));
    }
    if (arguments.contains("priority=idle")) {
      command.addAll(0, List.of("chrt", "--idle", "0"));
    }
    return command;
  }

  /// Starts all nodes, waits for a leader and returns its number.
  int startAll() throws IOException {
    nodes.startAll();
    return awaitLeader();
  }

  /// Waits until the cluster can tolerate the loss of any node. All nodes must have the same term,
  /// and have applied what the most advanced one had during the wait. The membership must also
  /// record the ID of every node's data directory (its incarnation), because a node does not count
  /// towards a quorum before that.
  void awaitConverged() {
    nodes.awaitLeader(TIMEOUT);
    AtomicLong target = new AtomicLong(Long.MAX_VALUE);
    await().atMost(TIMEOUT).until(() -> isConverged(target));
  }

  /// The first poll that finds all nodes in one term sets the index that all must apply.
  private boolean isConverged(AtomicLong target) {
    Set<Long> terms = new HashSet<>();
    LongSummaryStatistics applied = new LongSummaryStatistics();
    for (int node = 0; node < SIZE; node++) {
      Optional<Report> report = nodes.report(node);
      if (report.isEmpty() || report.get().number("named") < SIZE) {
        return false;
      }
      terms.add(report.get().number("term"));
      applied.accept(report.get().number("applied"));
    }
    return terms.size() == 1
        && applied.getMin() >= target.accumulateAndGet(applied.getMax(), Math::min);
  }

  /// Waits until the node is a follower that has applied what the leader had at the start. Under
  /// load, a follower is rarely level with the leader. Returns the time taken.
  Duration awaitCaughtUp(int node, Duration timeout) {
    long begin = System.nanoTime();
    AtomicLong target = new AtomicLong(Long.MAX_VALUE);
    await()
        .atMost(timeout)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> followsLeader(node, applied -> target.accumulateAndGet(applied, Math::min)));
    return Duration.ofNanos(System.nanoTime() - begin);
  }

  boolean isCaughtUpFollower(int node) {
    return followsLeader(node, LongUnaryOperator.identity());
  }

  /// `target` maps the leader's applied index to the index that the node must have applied.
  private boolean followsLeader(int node, LongUnaryOperator target) {
    int leader = nodes.leader().orElse(node);
    Optional<Report> nodeReport = nodes.report(node);
    Optional<Report> leaderReport = nodes.report(leader);
    return leader != node
        && nodeReport.isPresent()
        && leaderReport.isPresent()
        && nodeReport.get().text("leader").equals(nodes.name(leader))
        && nodeReport.get().number("term") == leaderReport.get().number("term")
        && nodeReport.get().number("applied")
            >= target.applyAsLong(leaderReport.get().number("applied"));
  }

  /// Asserts that the node remains the leader for the given time.
  void assertLeads(int node, Duration span) {
    FaultDuration.assertThroughout(
        span, () -> assertThat(report(node).text("role")).isEqualTo("LEADER"));
  }

  /// Returns a follower other than the given node. Pass -1 for any follower.
  int followerOtherThan(int other) {
    int leader = awaitLeader();
    return IntStream.range(0, SIZE)
        .filter(n -> n != leader && n != other)
        .findFirst()
        .orElseThrow();
  }

  int awaitLeader() {
    return nodes.awaitLeader(TIMEOUT);
  }

  /// Sends a control command to the node and returns its status.
  Report send(int node, String request) {
    return Report.parse(
        nodes
            .process(node)
            .ask(request, TIMEOUT)
            .orElseThrow(() ->
                new AssertionError(nodes.name(node) + " did not respond: see " + nodes.log(node))));
  }

  Report report(int node) {
    return send(node, "status");
  }

  /// Waits until a throttled node has applied at least the given number of commands.
  void awaitCommands(int node, long commands) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> report(node).number("commands") >= commands);
  }

  /// Returns the node's heap usage in bytes after a full GC.
  long liveHeapBytes(int node) {
    return send(node, "gc").number("heap");
  }

  long term(int node) {
    return nodes.report(node).orElseThrow().number("term");
  }

  @Override
  public void close() throws IOException {
    network.heal();
    nodes.close();
    network.close();
  }
}
