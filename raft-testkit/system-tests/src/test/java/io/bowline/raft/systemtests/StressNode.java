package io.bowline.raft.systemtests;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.NodeStatus;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.examples.counter.CounterMain;
import io.bowline.raft.examples.counter.Counters;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.examples.lab.ParentLink;
import io.bowline.raft.examples.lab.Report;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.StorageOptions;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Main class of a node for stress tests. The parent sends lines of {@code name=value} pairs to
 * throttle the state machine, generate load or trigger a GC, and receives the node's status in
 * reply.
 *
 * <p>Required arguments are node, data and nodes. Optional arguments are apply, segment (bytes),
 * timeout (milliseconds) and resume.
 */
final class StressNode implements RaftListener {
  private final ThrottledStateMachine machine = new ThrottledStateMachine();
  private final long started = System.nanoTime();
  private volatile boolean serves;
  private volatile long appliedWhenServing = -1;
  private volatile long servingMillis = -1;
  private volatile String halted = "";

  public static void main(String[] args) throws Exception {
    new StressNode().run(Report.of(List.of(args)));
  }

  private void run(Report options) throws Exception {
    Report nodes = Report.of(List.of(options.text("nodes").split(",", -1)));
    String self = options.text("node");
    List<Member> members = new ArrayList<>();
    nodes.values().forEach((id, at) -> members.add(Member.voter(NodeId.of(id), at)));
    RaftConfig.Builder config = RaftConfig.builder();
    Duration timeout = Duration.ofMillis(Math.max(options.number("timeout"), 0));
    timeout = timeout.isZero() ? RaftConfig.defaults().proposalTimeout() : timeout;
    machine.setMode(options.values().getOrDefault("apply", "go"));
    try (RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("counter"))
            .node(NodeId.of(self))
            .transport(GrpcTransport.builder().plaintext().listen(nodes.text(self)).build())
            .open()) {
      GroupBuilder<Command, List<Count>> group =
          host.group(CounterMain.GROUP, machine)
              .commands(Counters.COMMANDS)
              .replies(Counters.COUNTS)
              .directory(Path.of(options.text("data")))
              .config(config.proposalTimeout(timeout).build())
              .storageOptions(storage(options))
              .listener(this);
      RaftNode<Command, List<Count>> node =
          options.text("resume").equals("true")
              ? group.resume()
              : group.bootstrapOrResume(Membership.of(members.toArray(new Member[0])));
      try (StressLoadGenerator load = new StressLoadGenerator(node, timeout.toNanos())) {
        ParentLink.serve(request -> handleRequest(Report.parse(request), node, load));
      }
    }
  }

  private static StorageOptions storage(Report options) {
    long segment = options.number("segment");
    return segment == 0
        ? StorageOptions.defaults()
        : StorageOptions.defaults().withSegmentBytes(segment);
  }

  @Override
  public void healthChanged(boolean serving) {
    if (serving && appliedWhenServing < 0) {
      appliedWhenServing = machine.applied();
      servingMillis = millis(started);
    }
    serves = serving;
  }

  @Override
  public void halted(String reason) {
    halted = reason.replace(' ', '_');
  }

  private static long millis(long since) {
    return (System.nanoTime() - since) / 1_000_000;
  }

  private String handleRequest(
      Report request, RaftNode<Command, List<Count>> node, StressLoadGenerator load) {
    if (!request.text("apply").isEmpty()) {
      machine.setMode(request.text("apply"));
    }
    if (request.number("callers") > 0) {
      load.startClosedLoop((int) request.number("callers"), (int) request.number("bytes"));
    }
    if (request.number("rate") > 0) {
      load.startOpenLoop((int) request.number("rate"), (int) request.number("bytes"));
    }
    if (request.number("rest") > 0) {
      load.stop();
    }
    if (request.number("gc") > 0) {
      System.gc(); // Collect garbage, so that the reported heap contains only live objects.
    }
    String call = "";
    if (request.number("propose") > 0) {
      call = timed(node.propose(new Command("probe", 1)));
    }
    if (request.number("read") > 0) {
      call = timed(node.read(new Command("load", 0)));
    }
    return report(node) + load.report() + call;
  }

  private static String timed(CompletableFuture<Outcome<List<Count>>> call) {
    long startNanos = System.nanoTime();
    Outcome<List<Count>> outcome = call.orTimeout(30, TimeUnit.SECONDS).join();
    long value =
        outcome instanceof Outcome.Committed<List<Count>> done ? done.reply().get(0).value() : -1;
    return " took="
        + millis(startNanos)
        + " value="
        + value
        + " outcome="
        + outcome.toString().replace(' ', '_');
  }

  private String report(RaftNode<Command, List<Count>> node) {
    NodeStatus status = node.status().orTimeout(20, TimeUnit.SECONDS).join();
    long heap = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    return "node="
        + status.self()
        + " role="
        + status.role()
        + " term="
        + status.term()
        + " leader="
        + status.leader()
        + " commit="
        + status.commitIndex()
        + " lastApplied="
        + status.lastApplied()
        + " applied="
        + machine.applied()
        + " serves="
        + serves
        + " appliedWhenServing="
        + appliedWhenServing
        + " servingMillis="
        + servingMillis
        + " heap="
        + heap
        + " halted="
        + halted;
  }
}
