package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.calls.AvailabilityChecks;
import io.bowline.raft.testkit.checks.calls.FaultableDatabase;
import io.bowline.raft.testkit.checks.coverage.LivenessCoverage;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.faults.LivenessFault.Defect;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Injects one [LivenessFault], and checks the leadership until that fault ends.
final class LivenessScenario implements SimulatedNetwork.Observer {
  /// The election timeout of the clusters that run these faults.
  private static final long SECOND = 1_000_000_000L;

  /// Longer than any run.
  private static final long FOREVER = 3_600 * SECOND;

  private final Cluster cluster;
  private final SimulatedNetwork network;
  private final AvailabilityChecks availability;
  private final Marks marks;
  private final int leader;
  private final long term;
  private final ScenarioFaultInjector steps;
  private final List<Runnable> undo = new ArrayList<>();

  /// The check that a change of leader violates, or null if the leadership may move.
  private @Nullable String leaderCheck;

  private @Nullable ApplyDelays applyDelays;
  private boolean transferred;

  /// When the leader's slow disk can first cause a transfer for its apply backlog, or 0.
  private long slowDiskBacklogAt;

  private LivenessScenario(Cluster cluster) {
    this.cluster = cluster;
    this.network = cluster.network();
    this.availability = cluster.history().availability();
    this.marks = cluster.simulation().marks();
    this.leader = cluster.leaderSlot();
    this.term = marks.newestTerm;
    this.steps = new ScenarioFaultInjector(cluster, leader);
  }

  /// Starts a scenario if the group has a leader that has served, and can spare a node.
  ///
  /// @return the action that ends it
  static Runnable begin(Cluster cluster, Consumer<LivenessScenario> fault) {
    if (cluster.leaderSlot() < 0 || cluster.size() < 3 || cluster.history().successCount() == 0) {
      return () -> {};
    }
    LivenessScenario scenario = new LivenessScenario(cluster);
    cluster.network().observe(scenario);
    fault.accept(scenario);
    return scenario::end;
  }

  private void end() {
    availability.end();
    network.unobserve(this);
    steps.end();
    undo.forEach(Runnable::run);
  }

  private void inject(Fault fault) {
    undo.add(fault.strike(cluster));
  }

  /// A call on a node is not retried, so only the calls of clients must succeed.
  private void requireClientsSucceed(String check) {
    availability.begin(check, call -> call.slot() >= cluster.size());
  }

  @Override
  public void sent(int from, int to, Message message) {
    boolean isTransfer = message instanceof Message.TimeoutNow;
    transferred |= isTransfer;
    marks.hitIf(
        isTransfer && from == leader && isOnlyLeadersDiskSlow(),
        LivenessCoverage.HANDED_OVER_TO_FASTER_DISKS);
    if (applyDelays != null) {
      applyDelays.sample();
      if (isTransfer && applyDelays.isPrompt(to)) {
        leaderCheck = null; // the replicas have not been equally slow
      }
    }
    if (cluster.isHealed()) {
      return;
    } else if (leaderCheck != null && (isTransfer || marks.newestTerm > term)) {
      // A needless transfer between slow replicas only costs time.
      FailureKind kind =
          isTransfer && applyDelays != null ? FailureKind.OVERRUN : FailureKind.BOWLINE;
      throw kind.mark(
          cluster.protocol().fail(leaderCheck, leader, "lost a leadership that it should keep"));
    } else if (isTransfer && lagsEvidently(to)) {
      throw cluster
          .protocol()
          .fail("SUCCESSOR_CAUGHT_UP", to, "is offered the leadership, but lags far behind");
    }
  }

  /// Whether the leader's disk is slow, but neither a backlog nor a stall explains a transfer.
  private boolean isOnlyLeadersDiskSlow() {
    long now = cluster.simulation().now();
    long writeBegan = cluster.protocol().node(leader).writes().busySince();
    return now < slowDiskBacklogAt && writeBegan <= now && writeBegan > now - SECOND;
  }

  private boolean lagsEvidently(int slot) {
    return availability.lagsEvidently(cluster.node(slot).lastApplied());
  }

  void impairMinority(Defect defect, long order) {
    Prng random = new Prng(order);
    int first = random.nextInt(3) > 0 ? leader : random.nextInt(cluster.size());
    int second = random.nextInt(cluster.size());
    boolean impairsTwo = cluster.size() >= 5 && second != first && random.nextBoolean();
    List<Integer> faulty = impairsTwo ? List.of(first, second) : List.of(first);
    if (random.nextInt(3) == 0) {
      inject(new LeadershipFault.Prefer(cluster.id(first), 2, LeadershipFault.Vice.NONE, 0));
    }
    requireClientsSucceed("MAJORITY_SERVES");
    steps.schedule(SECOND / 2, () -> faulty.forEach(slot -> impair(slot, defect, random)));
    steps.schedule(
        14 * SECOND,
        () -> {
          marks.hitIf(
              first == leader && cluster.leaderSlot() != leader,
              LivenessCoverage.FAULTY_LEADER_REPLACED);
          // A leader cannot be expected to guard against a fault that has had no effect yet.
          if (random.nextInt(4) > 0 && faulty.stream().allMatch(this::lagsEvidently)) {
            tryRemoval(cluster.id(random.nextInt(cluster.size())));
          }
        });
  }

  private void impair(int slot, Defect defect, Prng random) {
    NodeId node = cluster.id(slot);
    switch (defect) {
      case HUNG_STATE_MACHINE -> inject(new ForeignFault.SlowApply(node, FOREVER));
      case SLOW_STATE_MACHINE ->
          inject(new ForeignFault.SlowApply(node, random.logUniform(SECOND / 5, 12 * SECOND)));
      case FULL_DISK -> inject(new DiskFault.DiskFull(node));
      case SLOW_DISK -> {
        // Each fsync ends with the stall in which it began.
        long fsyncNanos = random.logUniform(SECOND * 9 / 10, SECOND * 12 / 10);
        steps.repeat(fsyncNanos, () -> cluster.stallDisk(slot, fsyncNanos));
        if (slot == leader) {
          slowDiskBacklogAt = cluster.simulation().now() + 5 * SECOND;
        }
        undo.add(cluster::endDiskStalls);
      }
      case STALLED_DISK -> {
        cluster.stallDisk(slot, FOREVER);
        undo.add(cluster::endDiskStalls);
      }
      case PARTITION ->
          impairLinks(
              slot,
              random,
              (from, to) -> network.block(from, to, true),
              (from, to) -> network.block(from, to, false));
      case LARGE_MESSAGE_LOSS -> {
        int maxBytes = random.nextInt(300, 1_500);
        impairLinks(
            slot,
            random,
            (from, to) -> network.dropLargerThan(from, to, maxBytes),
            (from, to) -> network.dropLargerThan(from, to, 0));
      }
      case BANDWIDTH_LIMIT -> {
        // A link must carry the largest entry within an election timeout (protocol.md rule 35).
        long bytesPerSecond =
            random.logUniform(Ledger.MAX_COMMAND_BYTES, 4 * Ledger.MAX_COMMAND_BYTES);
        impairLinks(
            slot,
            random,
            (from, to) -> network.limitBandwidth(from, to, bytesPerSecond),
            (from, to) -> network.limitBandwidth(from, to, 0));
      }
    }
  }

  /// Impairs a node's outgoing links, its incoming links or both. Clients are unaffected.
  private void impairLinks(
      int slot, Prng random, BiConsumer<Integer, Integer> fault, BiConsumer<Integer, Integer> fix) {
    boolean outgoing = random.nextInt(4) > 0;
    boolean incoming = !outgoing || random.nextBoolean();
    for (int other = 0; other < cluster.size(); other++) {
      int peer = other;
      if (outgoing && peer != slot) {
        fault.accept(slot, peer);
        undo.add(() -> fix.accept(slot, peer));
      }
      if (incoming && peer != slot) {
        fault.accept(peer, slot);
        undo.add(() -> fix.accept(peer, slot));
      }
    }
  }

  /// Asks once to remove a voter. Any outcome is acceptable if the group keeps serving.
  private void tryRemoval(NodeId voter) {
    OperatorRequest request =
        cluster.operators().submit(List.of(new MemberChange.Remove(voter)), Duration.ofSeconds(5));
    if (request != null) {
      request.disableRetries();
      request.then(outcome -> {
        marks.hitIf(
            outcome instanceof MembershipOutcome.Done, LivenessCoverage.REMOVAL_DONE_DURING_FAULT);
        marks.hitIf(
            outcome instanceof MembershipOutcome.Refused,
            LivenessCoverage.REMOVAL_REFUSED_DURING_FAULT);
      });
    }
  }

  void slowAllReplicas(long millis) {
    long nanos = Duration.ofMillis(millis).toNanos();
    cluster
        .nodes()
        .forEach(node -> inject(new ForeignFault.SlowApply(cluster.id(node.slot()), nanos)));
    leaderCheck = "NO_FUTILE_TRANSFER";
    applyDelays = new ApplyDelays(cluster, nanos);
    // A call can wait for up to three batches, and the client awaits a reply for ten timeouts.
    if (nanos <= 3 * SECOND) {
      requireClientsSucceed("MAJORITY_SERVES");
    }
  }

  void slowAllLinks(long order) {
    int bytesPerSecond = new Prng(order).nextInt(70 << 10, 128 << 10);
    for (int slot = 0; slot < cluster.size(); slot++) {
      inject(new NetworkFault.BandwidthLimit(cluster.id(slot), bytesPerSecond));
    }
    leaderCheck = "LARGE_COMMAND_COMMITS";
    requireClientsSucceed("LARGE_COMMAND_COMMITS");
    // A limited link loses and reorders nothing, but earlier batches may need a resend. The leader
    // rightly does not wait for an entry that follows a lost one, so let the resend happen first.
    steps.schedule(SECOND, () -> cluster.node(leader).write(1, 8 * bytesPerSecond));
  }

  void shrinkVolumes(int freePercent, int recoverySeconds) {
    for (SimulatedNode node : cluster.nodes()) {
      node.disk().leaveFree(Nemesis.TIGHT_STATE_BYTES / 100L * freePercent);
      undo.add(() -> node.disk().leaveFree(Long.MAX_VALUE));
    }
    requireClientsSucceed("WRITES_RESUME");
    if (recoverySeconds > 0) {
      steps.schedule(recoverySeconds * SECOND, this::requireReplicasRecovered);
    }
  }

  private void requireReplicasRecovered() {
    for (int slot = 0; slot < cluster.size(); slot++) {
      FaultableDatabase<?, ?> database = cluster.service().database(slot);
      boolean isDamaged = database != null && database.isCorrupt();
      if (cluster.node(slot).isUp() && (isDamaged || lagsEvidently(slot))) {
        String problem = isDamaged ? "is still damaged" : "still lags far behind";
        throw cluster.protocol().fail("REPLICAS_RECOVER", slot, problem + " on its tight volume");
      }
    }
    marks.hit(LivenessCoverage.RECOVERED_ON_TIGHT_VOLUMES);
  }

  void fillAllDisks() {
    String check = "FULL_DISKS_SERVE_READS";
    inject(new DiskFault.AllDisksFull());
    steps.repeat(SECOND / 10, () -> cluster.node(leader).write(1, 8 * Ledger.MAX_COMMAND_BYTES));
    steps.schedule(
        8 * SECOND,
        () -> {
          // A follower with preallocated space left may take over, and then find no majority that
          // can store the first entry of its term. Only an established leader has to serve reads.
          if (transferred) {
            return;
          } else if (!availability.wasRefusedAsFull()) {
            throw cluster.protocol().fail(check, leader, "refused no write with DiskFull");
          }
          availability.begin(check, call -> call.isQuery() && call.slot() >= cluster.size());
          marks.hit(LivenessCoverage.READ_WITH_ALL_DISKS_FULL);
        });
  }
}
