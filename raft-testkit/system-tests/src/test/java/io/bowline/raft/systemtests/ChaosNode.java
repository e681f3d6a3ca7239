package io.bowline.raft.systemtests;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.examples.counter.CounterMain;
import io.bowline.raft.examples.counter.Counters;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.examples.counter.NodeTerminal;
import io.bowline.raft.fixtures.NodeArguments;
import io.bowline.raft.fixtures.NodeStartup;
import io.bowline.raft.fixtures.ParentLink;
import io.bowline.raft.fixtures.Report;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Main class of a counter node whose disk and transport are wrapped for fault injection.
///
/// It takes the [NodeArguments], routes (the proxy address of each peer), disk and start (`first`
/// to bootstrap, `later` to resume, or `either`). Optional arguments are heartbeat, election and
/// timeout (milliseconds), segment (bytes), snapshots (log bytes between snapshots), speed
/// (snapshot bytes per second) and padding (bytes added to each snapshot).
///
/// The argument apply sets the node up for load tests. It then runs a [ThrottledStateMachine] in
/// the given mode, takes no snapshots, and connects to its peers directly.
final class ChaosNode implements StateMachine<Command, List<Count>>, Snapshottable, RaftListener {
  /// The name of a special counter. The first time that it is incremented in a cluster, the leader
  /// crashes after applying the command and before replying.
  static final String CRASH_TRIGGER = "last-word";

  private final Counters counters = new Counters();
  private final CountersWithPaddedSnapshots snapshots;
  private final Path crashMarker;
  private final ThrottledStateMachine throttled = new ThrottledStateMachine();
  private final InboundTrafficMonitor monitor = new InboundTrafficMonitor();
  private final long startedNanos = System.nanoTime();
  private volatile @Nullable RaftNode<Command, List<Count>> node;
  private volatile boolean serves;
  private volatile String haltReason = "";

  /// The commands that [#throttled] had applied when the node first served, or -1.
  private volatile long commandsWhenServing = -1;

  private volatile long servingMillis = -1;

  private ChaosNode(Path crashMarker, long paddingBytes) {
    this.crashMarker = crashMarker;
    this.snapshots = new CountersWithPaddedSnapshots(counters, paddingBytes);
  }

  public static void main(String[] args) throws Exception {
    NodeArguments arguments = NodeArguments.parse(args);
    Report options = arguments.options();
    Path data = arguments.data();
    ChaosNode chaos = new ChaosNode(data.resolveSibling("died"), options.number("padding"));
    GrpcTransport transport = arguments.newTransport();
    boolean isThrottled = !options.text("apply").isEmpty();
    chaos.throttled.setMode(isThrottled ? options.text("apply") : "go");
    RaftConfig config = config(options);
    ProxyRoutingTransport routed =
        new ProxyRoutingTransport(transport, addresses(options.text("routes")), chaos.monitor);
    try (RaftHost host =
        arguments
            .hostBuilder("counter")
            .transport(isThrottled ? transport : routed)
            .disk(disk(options.text("disk"), data))
            .open()) {
      GroupBuilder<Command, List<Count>> group =
          host.group(CounterMain.GROUP, isThrottled ? chaos.throttled : chaos)
              .commands(Counters.COMMANDS)
              .replies(Counters.COUNTS)
              .config(config)
              .listener(chaos)
              .directory(data);
      if (options.number("snapshots") > 0) {
        group
            .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
            .snapshots(snapshots(options));
      }
      if (options.number("segment") > 0) {
        group.storageOptions(StorageOptions.defaults().withSegmentBytes(options.number("segment")));
      }
      RaftNode<Command, List<Count>> node =
          switch (options.text("start")) {
            case "first" -> group.bootstrap(arguments.membership());
            case "either" -> NodeStartup.open(group, arguments.membership());
            default -> group.resume();
          };
      chaos.node = node;
      try (StressLoadGenerator load =
          new StressLoadGenerator(node, config.proposalTimeout().toNanos())) {
        ParentLink.serve(request -> chaos.handleRequest(request, node, load));
      }
    }
  }

  private static SnapshotConfig snapshots(Report options) {
    SnapshotConfig config =
        SnapshotConfig.defaults().withEveryLogBytes(options.number("snapshots"));
    long speed = options.number("speed");
    return speed == 0 ? config : config.withBytesPerSecond(speed);
  }

  private static RaftConfig config(Report options) {
    RaftConfig.Builder config = RaftConfig.builder();
    if (options.number("heartbeat") > 0) {
      config.heartbeatInterval(Duration.ofMillis(options.number("heartbeat")));
      config.electionTimeout(Duration.ofMillis(options.number("election")));
    }
    if (options.number("timeout") > 0) {
      config.proposalTimeout(Duration.ofMillis(options.number("timeout")));
    }
    return config.build();
  }

  /// Runs the command in the request's first word, and returns the node's status.
  private String handleRequest(
      String request, RaftNode<Command, List<Count>> node, StressLoadGenerator load) {
    Report values = Report.parse(request);
    int bytes = (int) values.number("bytes");
    String call = "";
    switch (request.split("[ =]", -1)[0]) {
      case "apply" -> throttled.setMode(values.text("apply"));
      case "callers" -> load.startClosedLoop((int) values.number("callers"), bytes);
      case "rate" -> load.startOpenLoop((int) values.number("rate"), bytes);
      case "rest" -> load.stop();
      case "gc" -> System.gc();
      case "propose" -> call = awaitCall(node.propose(new Command("probe", 1)));
      case "read" -> call = awaitCall(node.read(new Command("load", 0)));
      case "clear" -> monitor.clear();
      case "damage" -> monitor.setCorrupting(true);
      case "repair" -> monitor.setCorrupting(false);
      case "snapshot" -> {
        // Do not wait for the snapshot. The test process polls this node's status to see when it
        // is complete.
        var _ = node.snapshot();
      }
      default -> {} // any other request only returns the status
    }
    return NodeTerminal.report(node, counters) + monitor.report() + load.report() + report() + call;
  }

  private static String awaitCall(CompletableFuture<Outcome<List<Count>>> call) {
    long begin = System.nanoTime();
    Outcome<List<Count>> outcome = call.orTimeout(30, TimeUnit.SECONDS).join();
    long value =
        outcome instanceof Outcome.Committed<List<Count>> done
            ? done.reply().getFirst().value()
            : -1;
    return " took=%d value=%d outcome=%s"
        .formatted(millisSince(begin), value, outcome.toString().replace(' ', '_'));
  }

  private String report() {
    long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    return " commands=%d serves=%b commandsWhenServing=%d servingMillis=%d heap=%d halted=%s"
        .formatted(
            throttled.applied(), serves, commandsWhenServing, servingMillis, heap, haltReason);
  }

  private static long millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1_000_000;
  }

  @Override
  public void healthChanged(boolean serving) {
    if (serving && commandsWhenServing < 0) {
      commandsWhenServing = throttled.applied();
      servingMillis = millisSince(startedNanos);
    }
    serves = serving;
  }

  @Override
  public void halted(String reason) {
    haltReason = reason.replaceAll("\\s", "_");
  }

  @Override
  public void apply(CommittedBatch<Command, List<Count>> batch) throws IOException {
    counters.apply(batch);
    RaftNode<Command, List<Count>> self = node;
    if (self != null
        && self.isLeader()
        && counters.query(new Command(CRASH_TRIGGER, 0)).getFirst().value() > 0
        && !Files.exists(crashMarker)) {
      Files.createFile(crashMarker);
      Runtime.getRuntime().halt(137); // crash after applying, before the reply is sent
    }
  }

  @Override
  public List<Count> query(Command query) {
    return counters.query(query);
  }

  @Override
  public StateSnapshot snapshot() {
    return snapshots.snapshot();
  }

  @Override
  public void restore(InputStream state) throws IOException {
    snapshots.restore(state);
  }

  private static Disk disk(String kind, Path data) throws IOException {
    Disk real = new FileDisk();
    return switch (kind) {
      case "recording" -> {
        real.createDirectories(data);
        yield new FsyncRecordingDisk(real, data.resolveSibling(data.getFileName() + ".syncs"));
      }
      case "losing" -> new PowerLossDisk(real, data.resolveSibling(data.getFileName() + ".attic"));
      default -> real;
    };
  }

  /// Parses `n1=host:port,n2=host:port`.
  static Map<NodeId, String> addresses(String text) {
    Map<NodeId, String> addresses = new TreeMap<>();
    Report.of(List.of(text.split(",", -1)))
        .values()
        .forEach((id, address) -> addresses.put(NodeId.of(id), address));
    return addresses;
  }
}
