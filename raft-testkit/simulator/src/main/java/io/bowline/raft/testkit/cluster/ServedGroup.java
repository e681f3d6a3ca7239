package io.bowline.raft.testkit.cluster;

import io.bowline.raft.DurableState;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.StateMachine;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.testkit.checks.calls.LeaderCommands;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.coverage.TimeCoverage;
import io.bowline.raft.testkit.checks.safety.ObservedStorage;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.cluster.process.LocalNodeWorkload;
import io.bowline.raft.testkit.cluster.process.ObservedLeaderTask;
import io.bowline.raft.testkit.cluster.process.ObservedStateMachine;
import io.bowline.raft.testkit.cluster.process.TypedQueryWorkload;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.workload.ForeignCode;
import io.bowline.raft.testkit.workload.ForeignCodec;
import io.bowline.raft.testkit.workload.SerialCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// One group in one process: the production node, its state machine and the workloads that call it
/// directly.
public final class ServedGroup<C, R> {
  private static final long MAX_COMMAND_BYTES = 4 << 20;
  private static final int FILLER_COMMANDS = 3;
  private static final int MAX_FILLER_BYTES = 96 << 10;

  private final Cluster cluster;
  private final SimulatedNode machine;
  private final ProcessLifetime life;
  private final ForeignCode userCode;
  private final boolean isMainGroup;
  private final ObservedStateMachine<C, R> stateMachine;
  private final RaftNode<C, R> node;
  private final LocalNodeWorkload<C, R> localCaller;
  private final FaultFreePhaseWorkload<C, R> faultFreeCaller;
  private final TypedQueryWorkload typedCaller;
  private final ServiceRunContext<C, R> service;
  private final List<ObservedLeaderTask<C, R>> tasks = new ArrayList<>();
  private final boolean wasRemoved;
  private boolean halted;
  private @Nullable Membership notifiedMembership;

  /// Opens the group, recovering its state from disk.
  ServedGroup(
      Cluster cluster,
      SimulatedNode machine,
      ProcessLifetime life,
      ServiceRunContext<C, R> service,
      RaftHost host,
      @Nullable HostDirectory shared,
      Membership initial,
      Prng random)
      throws RaftException {
    this.cluster = cluster;
    this.service = service;
    this.machine = machine;
    this.life = life;
    this.userCode = machine.userCode();
    this.isMainGroup = service == cluster.service();
    this.wasRemoved = cluster.protocol().bootstrap().removedAt(machine.slot()) > 0;
    if (cluster.protocol().isCorrupted(machine.slot()) && !cluster.hosts().rebuilds()) {
      // Discard the state machine's persistent state, because it may include entries that the
      // corrupted log has lost. A rebuild must invalidate that state by itself.
      service.discardState(machine.slot());
    }
    this.stateMachine =
        ObservedStateMachine.of(
            cluster.simulation().marks(),
            service,
            machine.slot(),
            userCode,
            this::onFirstApplied,
            isMainGroup ? machine.checks() : null);
    Served<C, R> version = service.version(machine.slot());
    StateMachine<C, R> observed = stateMachine.withAllInterfaces();
    GroupBuilder<C, R> group =
        host.group(service.group(), observed)
            .applicationLevel(version.applicationLevel())
            .commands(ForeignCodec.ofCommands(commandCodec(version), userCode))
            .replies(
                ForeignCodec.ofReplies(
                    Codec.withStorageFallback(service.application().replies()), userCode))
            .config(config(machine.settings()))
            .snapshots(
                SnapshotConfig.defaults().withEveryLogBytes(machine.settings().snapshotLogBytes()))
            .listener(new CheckingListener());
    version
        .legacyCommands()
        .forEach((level, codec) ->
            group.legacyCommands(level, new SerialCodec<>(cluster.simulation(), codec)));
    Path directory = isMainGroup ? Names.DIRECTORY : Names.NEIGHBOURS_DIRECTORY;
    StorageProvider storage;
    if (shared != null) {
      storage = shared.place(service.group());
      group.storage(storage);
    } else {
      storage =
          new SegmentedStorage(machine.disk().mount(), directory, machine.options(), Runnable::run);
      group.directory(directory).storageOptions(machine.options());
    }
    if (isMainGroup) {
      EnvironmentInjector.decorateStorage(group, this::observe);
      machine.checks().unstored().setAcceptsUnstored(!(stateMachine instanceof DurableState));
    }
    for (LeaderTask<C, R> task : version.leaderTasks()) {
      ObservedLeaderTask.requireSimulatable(task);
      tasks.add(new ObservedLeaderTask<>(task, service.leaderCommands(), cluster.protocol(), life));
    }
    tasks.forEach(group::whileLeader);
    cluster.externalCalls().performersFor(observed).forEach(group::performing);
    this.node =
        isMainGroup
            ? machine.script().open(group, storage, initial)
            : NodeStartupPolicy.openInitialMember(group, storage, initial);
    cluster.nodeOpened(node);
    this.localCaller =
        new LocalNodeWorkload<>(service, machine.slot(), life, node, random, userCode);
    localCaller.begin(machine.settings().localCallIntervalNanos());
    this.typedCaller = new TypedQueryWorkload(service, life, node);
    if (isMainGroup) {
      typedCaller.begin(random.split("typed queries"));
    }
    this.faultFreeCaller =
        new FaultFreePhaseWorkload<>(
            cluster,
            service,
            machine.settings(),
            machine.slot(),
            life,
            node,
            random.split("in calm"));
  }

  @SuppressWarnings("ReferenceEquality") // compares identities
  private Codec<C> commandCodec(Served<C, R> version) {
    Codec<C> current = service.leaderCommands().codec(machine.slot());
    if (version == service.application()) {
      return current;
    }
    Codec<C> old = new SerialCodec<>(cluster.simulation(), version.commands());
    return Codec.of(
        current::encode,
        bytes -> {
          var _ = old.decode(bytes.duplicate());
          return current.decode(bytes);
        });
  }

  private RaftStorage observe(RaftStorage opened) {
    machine.corruption().onOpening(opened.identity().incarnation());
    return ObservedStorage.of(opened, machine.checks());
  }

  private void onFirstApplied(long serial) {
    if (!isMainGroup) {
      return;
    }
    long index = service.referenceLog().lastIndex();
    long timestamp = service.referenceLog().lastTime();
    ProtocolChecks protocol = cluster.protocol();
    if (serial > 0) {
      protocol.time().onFirstApplied(index, timestamp, service.history().requestedAt(serial));
      cluster.checkDate(service.history().requestedAt(serial));
      machine.checks().unstored().onReplied(index);
      cluster.applied(machine.slot(), service.history().callerOf(serial));
      return;
    }
    LeaderCommands.Proposed<C> own = service.leaderCommands().get(serial);
    protocol.time().onFirstApplied(index, timestamp, own.requestedAt());
    cluster.checkDate(own.requestedAt());
    protocol
        .marks()
        .hit(own.term() == 0 ? TimeCoverage.TICK_APPLIED : TimeCoverage.TASK_COMMAND_APPLIED);
    protocol
        .marks()
        .hitIf(
            own.term() == 0 && service.hasLostTransactions(own.slot()),
            TimeCoverage.TICK_AFTER_LOST_TRANSACTIONS);
    long term = protocol.committed().termAt(index);
    if (own.term() != 0 && own.term() != term) {
      throw protocol.fail(
          "TASK_IN_TERM",
          own.slot(),
          "committed a command from its leader task of term "
              + own.term()
              + " at "
              + index
              + "@"
              + term);
    }
  }

  /// Whether the leader tasks run if the node leads, and are closed if it does not.
  boolean tasksFollowLeadership() {
    return tasks.stream().allMatch(task -> task.isRunning() == node.isLeader());
  }

  RaftNode<C, R> node() {
    return node;
  }

  @Nullable Membership notifiedMembership() {
    return notifiedMembership;
  }

  void read(ReadMode mode) {
    localCaller.read(mode);
  }

  void write(int count, int paddingBytes) {
    if (!halted) {
      localCaller.write(count, acceptsLargeCommands() ? paddingBytes : 0);
    }
  }

  void startFaultFreeCalls() {
    faultFreeCaller.startPhase();
  }

  /// Writes a few large commands and takes a snapshot, so that the log is soon compacted.
  void triggerCompaction() {
    if (!halted) {
      localCaller.writeAndSnapshot(
          FILLER_COMMANDS, acceptsLargeCommands() ? MAX_FILLER_BYTES / FILLER_COMMANDS : 0);
    }
  }

  private boolean acceptsLargeCommands() {
    long capacity = machine.settings().maxUncommittedBytes();
    for (SimulatedNode each : cluster.nodes()) {
      capacity = Math.min(capacity, each.settings().maxReceivedBytes());
    }
    return capacity >= 8 * MAX_FILLER_BYTES;
  }

  /// Returns the index of the last applied command.
  long lastApplied() {
    return stateMachine.lastIndex();
  }

  /// The pending snapshots, state hashes and watches, each of which has its own timer.
  int pendingCallsWithTimers() {
    return localCaller.pendingCallsWithTimers()
        + service.history().typedQueries().pendingCalls(machine.slot());
  }

  /// Stops the local workload and closes the node gracefully.
  CompletableFuture<@Nullable Void> close() {
    localCaller.end();
    typedCaller.end();
    return node.closeAsync().whenComplete((_, _) -> stateMachine.requireViewsClosed());
  }

  /// Checks that every call to the closed node has completed, and its tasks are closed.
  void requireCallsCompleted() {
    if (!tasksFollowLeadership()) {
      throw cluster
          .protocol()
          .fail("LEADER_TASK", machine.slot(), "is closed, but its leader task is not");
    }
    service.history().requireAllCompleted(machine.slot());
  }

  private RaftConfig config(NodeSettings settings) {
    return (isMainGroup ? cluster.operators().config() : RaftConfig.builder())
        .heartbeatInterval(Duration.ofNanos(settings.heartbeatNanos()))
        .electionTimeout(Duration.ofNanos(settings.electionTimeoutNanos()))
        .maxBatchBytes(settings.maxBatchBytes())
        .maxInflightBytes(settings.maxInflightBytes())
        .maxInflightMessages(settings.maxInflightMessages())
        .tailCacheBytes(settings.tailCacheBytes())
        .maxCommandBytes((int) Math.min(MAX_COMMAND_BYTES, settings.maxUncommittedBytes()))
        .maxUncommittedBytes(settings.maxUncommittedBytes())
        .maxPendingProposals(settings.maxPendingProposals())
        .maxMailboxItems(settings.maxMailboxItems())
        .maxWaitingReads(settings.maxWaitingReads())
        .proposalTimeout(NodeSettings.PROPOSAL_TIMEOUT)
        .build();
  }

  /// Forwards node events to the checks, then throws if a listener fault is being injected.
  private final class CheckingListener implements RaftListener {
    @Override
    public void leadershipGained(long term) {
      if (isMainGroup) {
        cluster.wire().recordLeader(machine.slot(), term);
      }
      if (isMainGroup && !life.isDead()) {
        cluster.protocol().persistence().checkNewLeader(machine.slot(), term);
      }
      userCode.called(Seam.LISTENER);
    }

    @Override
    public void leadershipLost(long term) {
      if (isMainGroup && !life.isDead()) {
        cluster.faultFreePhases().leadershipLost(machine.slot(), term);
      }
      userCode.called(Seam.LISTENER);
    }

    @Override
    public void leaderChanged(Optional<NodeId> leader, long term) {
      userCode.called(Seam.LISTENER);
    }

    @Override
    public void membershipChanged(Membership membership) {
      notifiedMembership = membership;
      userCode.called(Seam.LISTENER);
    }

    @Override
    public void removed(long index) {
      if (isMainGroup && !life.isDead()) {
        cluster.operators().checks().checkRemoval(machine.slot(), index);
        cluster
            .simulation()
            .marks()
            .hitIf(wasRemoved, MembershipCoverage.TOLD_OF_REMOVAL_AFTER_START);
      }
      userCode.called(Seam.LISTENER);
    }

    @Override
    public void healthChanged(boolean serving) {
      if (isMainGroup && !life.isDead()) {
        machine.onHealthChanged(serving);
      }
      userCode.called(Seam.LISTENER);
    }

    @Override
    public void halted(String reason) {
      halted = true;
      if (!life.isDead()) {
        machine.halted(life, reason);
      }
      userCode.called(Seam.LISTENER);
    }
  }
}
