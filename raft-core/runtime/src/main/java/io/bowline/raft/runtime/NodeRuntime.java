package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Input;
import io.bowline.raft.core.RaftCore;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.apply.StateHasher;
import io.bowline.raft.runtime.compare.ReplicaComparator;
import io.bowline.raft.runtime.date.DateCorrector;
import io.bowline.raft.runtime.date.HostClocks;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.handshake.HandshakeHandler;
import io.bowline.raft.runtime.handshake.HandshakeStage;
import io.bowline.raft.runtime.log.LogWriter;
import io.bowline.raft.runtime.observe.HealthState;
import io.bowline.raft.runtime.observe.NodeEventListener.LeaderView;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.NodeObserver;
import io.bowline.raft.runtime.observe.PeerMetricsSampler;
import io.bowline.raft.runtime.observe.RefusalCounters;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.request.AdminRequests;
import io.bowline.raft.runtime.request.MembershipPublisher;
import io.bowline.raft.runtime.request.Proposal;
import io.bowline.raft.runtime.request.ProposalTracer;
import io.bowline.raft.runtime.request.Query;
import io.bowline.raft.runtime.request.ReadTracker;
import io.bowline.raft.runtime.request.WatchRegistry;
import io.bowline.raft.runtime.scrub.ReplicaRepairer;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.runtime.service.BuiltInProposer;
import io.bowline.raft.runtime.service.LeaderService;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import io.bowline.raft.runtime.state.StateStore;
import io.bowline.raft.storage.RaftStorage;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One node of one group. Starts and stops the stages, which [NodeComponents] constructs, and is
/// the entry point for client requests and peer messages.
///
/// Data flows one way. Everything bound for the Raft stage enters the [Mailbox], [NodeLoop] feeds
/// it to the core, and [EffectRunner] passes the core's effects to the log, apply and transport
/// stages, whose results return through the mailbox.
///
/// The node is fail-stop: a broken invariant, a failed write or an exception from the state machine
/// halts it and leaves its files as they are.
///
/// Public methods may be called from any thread.
public final class NodeRuntime {
  private static final Refusal SEPARATE_GROUP =
      new Refusal.NotServed(HealthState.Problem.SEPARATE_GROUP.description());

  private final NodeSetup setup;
  private final RaftStorage storage;
  private final GuardedEnvironment environment;
  private final long lastIndexAtStart;
  final NodeComponents parts;
  private volatile boolean hasSeparateGroup;

  /// Creates the node. Nothing runs until [#start].
  ///
  /// @throws StorageException if the state machine's stored state belongs to another log, the
  ///   snapshots cannot be listed, or either needs a level that this node does not support
  public NodeRuntime(NodeSetup setup) throws StorageException {
    this.setup = setup;
    this.storage = setup.storage();
    this.environment = setup.environment();
    this.parts = new NodeComponents(setup, this::onBootstrapped, this::stopStages);
    this.lastIndexAtStart = storage.log().last().index();
  }

  // ---- startup

  /// Adds a component that acts on other systems while this node leads an active group. Call it
  /// before [#start].
  public void addLeaderService(LeaderService service) {
    parts.leaderServices.addActing(service);
  }

  /// Adds a [TickScheduler]. Call it before [#start].
  public void scheduleTicks(
      Callable<OptionalLong> nextDeadline,
      LongFunction<CompletableFuture<? extends Outcome<?>>> proposeTick) {
    parts.leaderServices.add(
        new TickScheduler(
            environment,
            parts.mailbox,
            parts.loop,
            this::leads,
            store(),
            nextDeadline,
            proposeTick));
  }

  /// Adds the [GroupActivator] of a service with calls or dates. Call it before [#start].
  ///
  /// @param clocks null if the service uses no dates. Otherwise a [DateCorrector] is added too
  /// @param leaderships returns the proposer for a term
  /// @return the corrector's estimate of the date
  public Supplier<OptionalLong> addActivator(
      @Nullable HostClocks clocks, LongFunction<BuiltInCommand.Proposer> leaderships) {
    BuiltInProposer proposer = new LeadershipProposer(environment, parts, leaderships);
    DateCorrector corrector = null;
    if (clocks != null) {
      corrector =
          new DateCorrector(
              new DateCorrector.Node(
                  parts.peers.self(),
                  parts.mailbox::execute,
                  parts.peers::membership,
                  parts.loop::replicatedTimeAt,
                  parts.loop::setAwaitingDate),
              setup.environment(),
              setup.core().electionTimeoutNanos(),
              clocks,
              proposer);
      parts.leaderServices.add(corrector);
    }
    parts.leaderServices.setActivator(
        new GroupActivator(environment, parts.mailbox, proposer, parts.leaderServices, corrector));
    return corrector == null ? OptionalLong::empty : corrector::agreedMillis;
  }

  /// Returns null unless the service has calls or dates.
  public @Nullable GroupActivator activator() {
    return parts.leaderServices.activator();
  }

  /// Starts the handshakes with peers. The core starts as soon as the group is bootstrapped.
  public void start() {
    setup.metrics().initialize();
    parts.leaderServices.start();
    parts.writer.start();
    Membership bootstrapped = setup.bootstrapped();
    if (bootstrapped != null) {
      startCore(bootstrapped);
    } else {
      parts.peers.setMembership(parts.peers.membership());
    }
    setup.host().transport().openGroup(setup.group());
    parts.handshake.start();
    // Subscribe to failures of the shared log last. An existing failure halts the node at once,
    // which must not happen before the startup steps above.
    parts.writer.watchSharedFailures();
  }

  private void onBootstrapped(Membership bootstrapped) {
    if (!parts.lifecycle.isStopping()) {
      Membership given =
          Objects.requireNonNullElse(setup.startup().hints(), setup.initialMembers());
      parts.observer.onBootstrapped(bootstrapped, given);
      startCore(bootstrapped);
    }
  }

  /// Creates and starts the Raft core. The group's first membership must already be durable,
  /// because no vote or entry may be written before it (identity.md rule 6).
  private void startCore(Membership bootstrapped) {
    RaftCore core =
        new RaftCore(
            setup.core(),
            storage.ballot(),
            storage.log(),
            bootstrapped,
            parts.committedAtStart,
            environment.random("core"));
    parts.peers.setMembership(core.status().effective());
    parts.observer.onCoreStarted(core.status());
    FoundingId bootstrapId = Objects.requireNonNull(storage.identity().founding().id());
    parts.comparator.start(bootstrapId); // before the node accepts a request
    parts.lifecycle.onBootstrapped(bootstrapId);
    parts.reads.setBootstrapId(bootstrapId);
    parts.apply.start(bootstrapped);
    parts.runner.setInitialCommitIndex(core.status().commitIndex());
    MembershipAt committed = core.status().committed();
    parts.stateChanges.onMembershipCommitted(committed.id().index(), committed.membership());
    parts.mailbox.post(new Input.StoredCommit(storage.storedCommitIndex()));
    PeerMetricsSampler peerMetrics = new PeerMetricsSampler(setup.metrics(), storage::bytesFrom);
    parts.mailbox.execute(() ->
        parts.loop.start(
            new CoreDriver(core, parts.runner, peerMetrics, parts.apply::lastApplied)));
    parts.mailbox.post(HandshakeStage.replicaInput(setup.core().self(), parts.ownReplica));
    if (setup.core().mayQuiesce()) {
      parts.mailbox.post(new Input.StartupElection(setup.group().value().hashCode()));
    }
  }

  // ---- requests and messages

  /// Queues proposals for the Raft stage, all or none.
  ///
  /// @param inline whether the Raft stage may run on the calling thread
  /// @return the reason for rejecting them, or null if they were queued
  public @Nullable Refusal propose(List<? extends Proposal> proposals, boolean inline) {
    Refusal unavailable = unavailable();
    if (unavailable != null) {
      return unavailable;
    } else if (isOutvoted() && !proposals.stream().allMatch(one -> one.type == EntryType.NO_OP)) {
      return NodeComponents.OUTVOTED; // a no-op starts the comparison that may clear this replica
    } else if (hasSeparateGroup && proposals.stream().anyMatch(Proposal::isFromClient)) {
      return SEPARATE_GROUP;
    }
    long bytes = 0;
    for (int i = 0; i < proposals.size(); i++) {
      bytes += proposals.get(i).payloadBytes();
    }
    return afterOffer(
        parts.mailbox.offer(new Mailbox.Proposals(proposals, bytes)), inline, List.of());
  }

  /// Queues reads and watches for the Raft stage, all or none.
  ///
  /// @param inline whether the Raft stage may run on the calling thread
  /// @return the reason for rejecting them, or null if they were queued
  public @Nullable Refusal read(List<? extends Query> queries, boolean inline) {
    Refusal unavailable = unavailable();
    if (unavailable != null) {
      return unavailable;
    } else if (isOutvoted()) {
      return NodeComponents.OUTVOTED;
    } else if (hasSeparateGroup && queries.stream().anyMatch(Query::isFromClient)) {
      return SEPARATE_GROUP;
    }
    return afterOffer(parts.mailbox.offer(new Mailbox.Queries(queries)), inline, queries);
  }

  /// Why the node accepts no requests at all, or null if it accepts them.
  @Nullable Refusal unavailable() {
    return parts.lifecycle.unavailable(parts.handshake);
  }

  /// Returns the refusal for a request that arrived while [#bootstrapId] was still null.
  public Refusal notBootstrapped() {
    return NodeLifecycle.notBootstrapped(bootstrapStatus());
  }

  private @Nullable Refusal afterOffer(
      @Nullable Refusal overload, boolean inline, List<? extends Query> queries) {
    if (overload == null) {
      if (parts.loop.awaitsMoreCalls() && ReadTracker.needRound(queries)) {
        return null;
      } else if (inline) {
        parts.loop.wakeInlineAfterReads();
      } else {
        parts.loop.wake();
      }
      return null;
    }
    if (parts.observer.view().role() == NodeRole.LEADER) {
      return overload;
    }
    // A client retries at the same node after Overloaded, so send it away if no retry can succeed.
    if (queries.stream().allMatch(query -> query.mode.needsLeader())) {
      return new Refusal.NotLeader();
    }
    return parts.health.answersReads()
        ? overload
        : new Refusal.Unconfirmed(
            "the node is not serving, and cannot queue more reads: try another member");
  }

  /// Queues a peer's message, or drops it if the core is not running or the mailbox is full.
  public void onMessage(Message message, Incarnation sender) {
    if (bootstrapId() != null
        && !parts.lifecycle.isStopping()
        && parts.mailbox.offer(new Mailbox.Received(message, sender))) {
      parts.loop.wakeInline();
    }
  }

  /// Takes the transport's hint that a peer's process has exited. If that peer is the leader, an
  /// election can start before the election timeout (protocol.md rule 30).
  public void onPeerExited(NodeId peer, long connection) {
    LeaderView view = view();
    if (peer.equals(view.leader())) {
      parts.mailbox.post(new Input.LeaderGone(peer, view.term(), connection));
    }
  }

  /// Queues an event of the host for the core.
  public void post(Input input) {
    parts.mailbox.post(input);
  }

  /// Writes a backup. The receiver is called once, on the callback executor.
  ///
  /// @param head the first bytes of an earlier backup to write again, or null for a new one
  /// @param timeoutNanos limits the whole backup; if empty, it fails after a minute without
  ///   progress
  public void backup(
      OutputStream sink,
      byte @Nullable [] head,
      OptionalLong timeoutNanos,
      Consumer<BackupOutcome> receiver) {
    new BackupJob(setup, parts.snapshots, parts.lifecycle, sink, head, receiver)
        .start(timeoutNanos, this::snapshot);
  }

  /// Like [#snapshot(Consumer)], but limits the wait as [SnapshotCall] describes.
  public void snapshot(@Nullable Duration timeout, Consumer<SnapshotOutcome> receiver) {
    snapshot(new SnapshotCall(environment, parts.snapshots, timeout, receiver).start());
  }

  /// Takes a full snapshot now. The receiver runs on the callback executor.
  public void snapshot(Consumer<SnapshotOutcome> receiver) {
    Consumer<SnapshotOutcome> reply =
        outcome -> callbacks().execute(() -> receiver.accept(outcome));
    if (parts.writer.isDiskFull() && parts.unstored.exist()) {
      // The snapshot would wait for the log for as long as the disk stays full.
      reply.accept(
          new SnapshotOutcome.NotTaken(
              SnapshotOutcome.Reason.DISK_FULL,
              "the disk is too full for the log to store the applied entries: free some space"));
    } else {
      parts.apply.requestSnapshot(SnapshotPurpose.OPERATOR, reply);
    }
  }

  /// The entry point for membership changes and leadership transfers.
  public AdminRequests adminRequests() {
    return parts.adminRequests;
  }

  /// The entry point for archivers.
  public AppliedEntryServer appliedEntries() {
    return parts.appliedEntries;
  }

  /// The receiver of the transport's handshake events.
  public HandshakeHandler handshakes() {
    return parts.handshake;
  }

  /// Lets this replica propose a new group under autopilot, until the returned action runs.
  public Runnable permitBootstrap() {
    return parts.handshake.permitBootstrap();
  }

  /// Makes the node unready while a placed group may lack the vote of its host.
  public void setHostUnready(boolean active) {
    parts.mailbox.execute(() -> parts.health.setHostUnready(active));
  }

  /// Starts or stops refusing clients because of a group of the same name (autopilot.md rule 16).
  public void setSeparateGroup(boolean active) {
    hasSeparateGroup = active;
    parts.mailbox.execute(() -> parts.health.setSeparateGroup(active));
  }

  public NodeMetrics metrics() {
    return setup.metrics();
  }

  public UserCodeGuard guard() {
    return environment.guard();
  }

  // ---- status

  /// Passes the Raft core's status to the receiver on the callback executor. A stopped node reports
  /// the last status that it had.
  public void status(Consumer<CoreStatus> receiver) {
    statusOnRaftStage(status -> callbacks().execute(() -> receiver.accept(status)));
  }

  /// Like [#status], but the receiver runs on the Raft stage and must not block.
  public void statusOnRaftStage(Consumer<CoreStatus> receiver) {
    parts.loop.withStatus(receiver);
  }

  /// The current role, term and leader. A stopped node is a follower without a leader.
  public LeaderView view() {
    return parts.lifecycle.view();
  }

  /// Whether this node is running, believes that it leads the given term, and is not outvoted.
  public boolean leads(long term) {
    return parts.leaderServices.leads(term);
  }

  /// Whether a majority has found that this replica diverged, so that it serves nobody.
  public boolean isOutvoted() {
    return parts.comparator.isOutvoted();
  }

  /// Whether this node leads, and has applied the first entry of its term.
  public boolean isReadyLeader() {
    return parts.leaderServices.isReadyLeader();
  }

  /// The progress of the group's bootstrap on this node.
  public FoundingStatus bootstrapStatus() {
    return parts.handshake.bootstrapStatus();
  }

  /// The ID that the group received when its initial members formed it, or null until that
  /// bootstrap has completed on this node.
  public @Nullable FoundingId bootstrapId() {
    return parts.lifecycle.bootstrapId();
  }

  /// The index of the membership entry that removed this replica, if one is known.
  public OptionalLong removedAt() {
    return parts.lifecycle.removedAt();
  }

  /// The last handshake failure with the peer since it was last connected, or null.
  public @Nullable String handshakeFailure(NodeId peer) {
    return parts.diagnostics.lastFailure(peer);
  }

  /// The effective membership, which may not be committed yet.
  public Membership membership() {
    return parts.peers.membership();
  }

  /// The application level (the version of the user's commands that the group has enabled) as of
  /// the last applied entry.
  public int applicationLevel() {
    return parts.levels.application();
  }

  /// Whether a leader may append built-in commands. The raise need not be committed, because such a
  /// command follows it in the log, and so cannot commit without it.
  public boolean hasBuiltInCommands() {
    return membership().settings().featureLevel() >= BuiltInCommand.FEATURE_LEVEL;
  }

  /// The lowest application level at which this node can apply a command.
  public int oldestApplicationLevel() {
    return setup.core().oldestApplicationLevel();
  }

  /// Estimates the current replicated time, in nanoseconds.
  public long estimateReplicatedTime() {
    return parts.state.estimateTime();
  }

  /// The index of the last entry applied to the state machine.
  public long lastApplied() {
    return parts.apply.lastApplied();
  }

  /// The size of the log on disk.
  public long logBytes() {
    return storage.logBytes();
  }

  /// The approximate size on disk of the entries from `index` on.
  public long logBytesFrom(long index) {
    return storage.bytesFrom(index);
  }

  /// The source of this node's events, and of status that the core does not track, such as health
  /// and free disk space.
  public NodeObserver observer() {
    return parts.observer;
  }

  /// The newest snapshot and the snapshot work in progress.
  public SnapshotProgress snapshots() {
    return parts.snapshots;
  }

  /// Publishes member addresses to connected clients.
  public MembershipPublisher membershipPublisher() {
    return parts.membershipPublisher;
  }

  /// The topics that watchers wait on.
  public WatchRegistry watches() {
    return parts.apply.watches();
  }

  /// Reports traced proposals to the host's tracer.
  public ProposalTracer tracer() {
    return parts.tracer;
  }

  /// This replica's connection to the host's scrubber.
  public ReplicaRepairer repairer() {
    return parts.repairer;
  }

  /// Compares this replica with the other members.
  public ReplicaComparator comparator() {
    return parts.comparator;
  }

  /// Keeps the state, and receives the errors of its database.
  public StateStore store() {
    return parts.state.store();
  }

  StateHasher stateHasher() {
    return parts.state.stateHasher();
  }

  NodeSetup setup() {
    return setup;
  }

  /// Counts refusals by reason.
  public RefusalCounters refusals() {
    return parts.refusals;
  }

  /// The executor for user callbacks.
  public Executor callbacks() {
    return environment.executor(NodeEnvironment.Stage.CALLBACK);
  }

  // ---- shutdown

  /// Closes the node: a leader transfers leadership, queued writes finish and the files are closed.
  /// Idempotent, and allowed after a halt.
  ///
  /// @param transferNanos time limit for the leadership transfer; zero skips the transfer
  /// @return completes, on one of the node's threads, once the log is closed and the state machine
  ///   has returned from its last call
  public CompletableFuture<@Nullable Void> close(long transferNanos) {
    return parts.lifecycle.close(transferNanos);
  }

  /// Completes, on the log stage, once the log is closed and the directory lock is released.
  public CompletableFuture<@Nullable Void> logClosed() {
    return parts.lifecycle.logClosed();
  }

  /// See [LogWriter#onQueueAdvanced].
  public void onLogQueueAdvanced() {
    parts.writer.onQueueAdvanced();
  }

  /// Describes what [#close] is still waiting for, or returns null if it has finished.
  public @Nullable String closeBlocker() {
    return parts.lifecycle.closeBlocker(parts.writer.isWriting());
  }

  /// Whether the node has halted, or has begun to stop its stages.
  public boolean isStopping() {
    return parts.lifecycle.isStopping();
  }

  /// Why the node halted, or null if it is running or was closed normally.
  public @Nullable String haltedBecause() {
    return parts.lifecycle.haltReason();
  }

  /// Whether a lack of memory has halted this node, or has broken one of its stages.
  public boolean hasRunOutOfMemory() {
    return parts.lifecycle.hasHaltedForMemory()
        || Stream.of(parts.loop, parts.writer, parts.apply, parts.handshake)
            .anyMatch(Actor::lackedMemoryToHalt);
  }

  /// Whether the applied index has reached the end of the log with which this node started.
  public boolean hasAppliedStartupLog() {
    return lastApplied() >= lastIndexAtStart;
  }

  /// Whether no task or timer of this node is running or scheduled, as required after closing.
  public boolean isIdle() {
    return parts.loop.isIdle()
        && parts.handshake.isIdle()
        && parts.writer.isIdle()
        && parts.apply.isIdle()
        && parts.apply.isSnapshotWriterIdle()
        && parts.apply.views().openViews() == 0
        && environment.outstandingTasks() == 0;
  }

  /// Stops all stages, and closes the log even if an earlier step throws. Runs once, on the Raft
  /// stage.
  private void stopStages(NodeLifecycle.StopReason reason) {
    try {
      parts.leaderServices.stop();
      parts.repairer.stop();
      parts.comparator.stop();
      parts.handshake.stop();
      parts.snapshotThrottle.stop();
      parts.snapshots.stop();
      parts.compactor.stop();
      parts.adminRequests.stop(reason.unknownOutcome());
      parts.lifecycle.cancelTimers();
      parts.loop.stop(Objects.requireNonNull(parts.lifecycle.refusal()), reason.unknownOutcome());
    } finally {
      parts.apply.stop();
      // A handshake in progress on another thread may still call the transport.
      parts.handshake.retire(() -> parts.mailbox.execute(() -> releaseGroup(reason)));
    }
  }

  /// Ends every use of the group's ID, and only then closes the log. The group can be opened again
  /// as soon as the log is closed, and a later call to the transport would disconnect the new node.
  private void releaseGroup(NodeLifecycle.StopReason reason) {
    String haltReason = reason.haltReason();
    try {
      environment
          .guard()
          .call("the transport", () -> setup.host().transport().closeGroup(setup.group()));
      parts.observer.onStopped(haltReason, reason.cause(), lastApplied());
      parts.health.stop();
    } finally {
      parts.apply.retire(this::onApplyRetired);
      Runnable closeLog = () -> parts.writer.close(parts.lifecycle::onLogClosed);
      if (haltReason == null && parts.observer.view().leader() == null) {
        // If one command has halted the other members, this one may never learn of its commit.
        parts.apply.recordUnapplied(parts.loop.status().last().index(), closeLog);
      } else {
        closeLog.run();
      }
    }
    if (haltReason != null) {
      setup.application().events().halted(haltReason, reason.cause());
    }
  }

  /// Ends the held writes, and the reads, the snapshot and the sync that still use the state.
  private void onApplyRetired() {
    CompletableFuture<?> heldWrites = endHeldWrites();
    Runnable onIdle =
        () -> {
          var _ = heldWrites.whenComplete((_, _) -> parts.lifecycle.onApplyStopped());
        };
    Refusal closed = Objects.requireNonNull(parts.lifecycle.refusal());
    parts.apply.views().cancelAll(closed, () -> parts.state.abandonBackgroundWork(onIdle));
  }

  /// After an orderly stop, the database gets the held writes whose entries the log has stored. The
  /// directory stays locked meanwhile, or a node that opened the same state machine would apply
  /// those entries again. After a halt, the database may have failed.
  private CompletableFuture<?> endHeldWrites() {
    if (parts.lifecycle.haltReason() == null && parts.apply.holdsWrites()) {
      return parts.writer.afterLastWrite(
          parts.apply::releaseHeldWrites, environment.executor(NodeEnvironment.Stage.APPLY));
    }
    parts.apply.discardHeldWrites();
    return CompletableFuture.completedFuture(null);
  }
}
