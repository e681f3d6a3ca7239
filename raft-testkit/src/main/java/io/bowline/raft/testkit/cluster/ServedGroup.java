package io.bowline.raft.testkit.cluster;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.testkit.checks.ServiceRunContext;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.service.ForeignCode;
import io.bowline.raft.testkit.service.ForeignCodec;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Prng;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One group in one process: the production node, its state machine and the workloads that call it
 * directly.
 */
public final class ServedGroup<C, R> {
  /** The timeout of direct calls to the node. */
  public static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

  private static final long MOST_COMMAND_BYTES = 4 << 20;
  private static final int FEW = 3;
  private static final int MOST_MOVED_BYTES = 96 << 10;

  private final Cluster cluster;
  private final SimulatedNode machine;
  private final Life life;
  private final ForeignCode foreign;
  private final boolean isFirst;
  private final ObservedStateMachine<C, R> applied;
  private final RaftNode<C, R> node;
  private final EmbeddedCaller<C, R> embedder;
  private final FaultFreeCaller<C, R> calmCaller;
  private final ServiceRunContext<C, R> service;
  private final boolean wasRemoved;
  private boolean halted;
  private @Nullable Membership toldMembership;

  /** Opens the group, recovering its state from disk. */
  ServedGroup(
      Cluster cluster,
      SimulatedNode machine,
      Life life,
      ServiceRunContext<C, R> service,
      RaftHost host,
      StorageProvider place,
      Membership initial,
      Prng random)
      throws RaftException {
    this.cluster = cluster;
    this.service = service;
    this.machine = machine;
    this.life = life;
    this.foreign = machine.foreign();
    this.isFirst = service == cluster.service();
    this.wasRemoved = cluster.protocol().foundings().removedAt(machine.slot()) > 0;
    this.applied = ObservedStateMachine.of(cluster, service, machine.slot(), foreign);
    GroupBuilder<C, R> group =
        host.group(service.group(), applied)
            .commands(ForeignCodec.ofCommands(service.commands(), foreign))
            .replies(ForeignCodec.ofReplies(service.application().replies(), foreign))
            .storage(place)
            .config(config(machine.settings()))
            .snapshots(
                SnapshotConfig.defaults().withEveryLogBytes(machine.settings().snapshotLogBytes()))
            .listener(new Watch());
    this.node =
        isFirst ? machine.script().open(group, place, initial) : group.bootstrapOrResume(initial);
    this.embedder = new EmbeddedCaller<>(service, machine.slot(), life, node, random, foreign);
    embedder.begin(machine.settings().embedderNanos());
    this.calmCaller =
        new FaultFreeCaller<>(
            cluster,
            service,
            machine.settings(),
            machine.slot(),
            life,
            node,
            random.split("in calm"));
  }

  RaftNode<C, R> node() {
    return node;
  }

  @Nullable Membership toldMembership() {
    return toldMembership;
  }

  void readByLease() {
    embedder.readByLease();
  }

  void askInCalm() {
    calmCaller.calmBegins();
  }

  /** Writes a few large commands and takes a snapshot, so that the log is soon compacted. */
  void moveOn() {
    if (halted) {
      return;
    }
    long room = machine.settings().maxUncommittedBytes();
    for (SimulatedNode each : cluster.nodes()) {
      room = Math.min(room, each.settings().mostReceivedBytes());
    }
    embedder.moveOn(FEW, room < 8 * MOST_MOVED_BYTES ? 0 : MOST_MOVED_BYTES / FEW);
  }

  /** Returns the index of the last applied command. */
  long lastApplied() {
    return applied.lastIndex();
  }

  /** Stops the local workload and closes the node gracefully. */
  CompletableFuture<@Nullable Void> close() {
    embedder.end();
    return node.closeAsync();
  }

  /** Checks that every call to the closed node has completed. */
  void requireAllTold() {
    service.history().requireAllTold(machine.slot());
  }

  private RaftConfig config(NodeSettings settings) {
    return (isFirst ? cluster.operators().config() : RaftConfig.builder())
        .heartbeatInterval(Duration.ofNanos(settings.heartbeatNanos()))
        .electionTimeout(Duration.ofNanos(settings.electionTimeoutNanos()))
        .maxBatchBytes(settings.maxBatchBytes())
        .maxInflightBytes(settings.maxInflightBytes())
        .maxInflightMessages(settings.maxInflightMessages())
        .tailCacheBytes(settings.tailCacheBytes())
        .maxCommandBytes((int) Math.min(MOST_COMMAND_BYTES, settings.maxUncommittedBytes()))
        .maxUncommittedBytes(settings.maxUncommittedBytes())
        .maxPendingProposals(settings.maxPendingProposals())
        .maxMailboxItems(settings.maxMailboxItems())
        .maxWaitingReads(settings.maxWaitingReads())
        .proposalTimeout(PROPOSAL_TIMEOUT)
        .build();
  }

  /** Forwards node events to the checks, then throws if a listener fault is being injected. */
  private final class Watch implements RaftListener {
    @Override
    public void leadershipGained(long term) {
      if (isFirst) {
        cluster.wire().leads(machine.slot(), term);
      }
      if (isFirst && !life.isDead()) {
        cluster.protocol().promises().leads(machine.slot(), term);
      }
      foreign.called(Seam.LISTENER);
    }

    @Override
    public void leadershipLost(long term) {
      if (isFirst && !life.isDead()) {
        cluster.calm().leadershipLost(machine.slot(), term);
      }
      foreign.called(Seam.LISTENER);
    }

    @Override
    public void leaderChanged(Optional<NodeId> leader, long term) {
      foreign.called(Seam.LISTENER);
    }

    @Override
    public void membershipChanged(Membership membership) {
      toldMembership = membership;
      foreign.called(Seam.LISTENER);
    }

    @Override
    public void removed(long index) {
      if (isFirst && !life.isDead()) {
        cluster.operators().checks().removed(machine.slot(), index);
        cluster
            .simulation()
            .marks()
            .hitIf(wasRemoved, MembershipCoverage.TOLD_OF_REMOVAL_AFTER_START);
      }
      foreign.called(Seam.LISTENER);
    }

    @Override
    public void healthChanged(boolean serving) {
      foreign.called(Seam.LISTENER);
    }

    @Override
    public void halted(String reason) {
      halted = true;
      if (!life.isDead()) {
        machine.halted(life, reason);
      }
      foreign.called(Seam.LISTENER);
    }
  }
}
