package io.bowline.raft.runtime;

import io.bowline.raft.bootstrap.BootstrapProtocol;
import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Input;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.apply.ApplyMonitor;
import io.bowline.raft.runtime.apply.ApplyPipeline;
import io.bowline.raft.runtime.apply.ReplicatedState;
import io.bowline.raft.runtime.compare.ReplicaComparator;
import io.bowline.raft.runtime.database.DatabaseContext;
import io.bowline.raft.runtime.database.DatabaseStore;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.handshake.HandshakeStage;
import io.bowline.raft.runtime.handshake.PeerDiagnostics;
import io.bowline.raft.runtime.log.LogWriter;
import io.bowline.raft.runtime.log.TailCache;
import io.bowline.raft.runtime.observe.EventFeed;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.NodeObserver;
import io.bowline.raft.runtime.observe.RefusalCounters;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.peer.Outbox;
import io.bowline.raft.runtime.peer.PeerAddresses;
import io.bowline.raft.runtime.peer.SnapshotTransfer;
import io.bowline.raft.runtime.request.AdminRequests;
import io.bowline.raft.runtime.request.AdmissionControl;
import io.bowline.raft.runtime.request.CommitLatencyTracker;
import io.bowline.raft.runtime.request.CompletionBatch;
import io.bowline.raft.runtime.request.MembershipPublisher;
import io.bowline.raft.runtime.request.PendingProposals;
import io.bowline.raft.runtime.request.ProposalBatcher;
import io.bowline.raft.runtime.request.ProposalTracer;
import io.bowline.raft.runtime.request.ProposalTracker;
import io.bowline.raft.runtime.request.ReadTracker;
import io.bowline.raft.runtime.scrub.ReplicaRepairer;
import io.bowline.raft.runtime.snapshot.SnapshotDatabase;
import io.bowline.raft.runtime.snapshot.SnapshotStore;
import io.bowline.raft.runtime.state.CompatibilityLevels;
import io.bowline.raft.runtime.state.ReplicaCondition;
import io.bowline.raft.runtime.state.SnapshotPurpose;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.runtime.state.StateStore;
import io.bowline.raft.runtime.state.UnstoredEntries;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.transport.ReplicaState;
import io.bowline.raft.transport.Transport;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Constructs the components of one node, and connects them. [NodeRuntime] starts and stops them.
///
/// The constructor calls no instance method, so the compiler rejects any use of a component that
/// does not exist yet. A component that must call a later one receives a reference to one of the
/// methods below, which it must not call before the node starts.
final class NodeComponents {
  static final Refusal OUTVOTED =
      new Refusal.NotServed(
          "this replica is outvoted: use another member, and see docs/operations/diverged.md");

  final NodeObserver observer;
  final RefusalCounters refusals;
  final ProposalTracer tracer;
  final SnapshotProgress snapshots;
  final MembershipPublisher membershipPublisher;
  final AdmissionControl admission;
  final Mailbox mailbox;
  final CompatibilityLevels levels;
  final PeerAddresses peers;
  final PeerDiagnostics diagnostics = new PeerDiagnostics();
  final SnapshotThrottle snapshotThrottle;
  final LogWriter writer;
  final UnstoredEntries unstored;
  final ReplicatedState state;
  final ApplyPipeline apply;
  final ReadTracker reads;
  final HealthMonitor health;
  final NodeLifecycle lifecycle;
  final ReplicaState ownReplica;
  final HandshakeStage handshake;
  final ReplicaComparator comparator;
  final LeaderServices leaderServices;
  final AdminRequests adminRequests;
  final NodeLoop loop;
  final LogCompactor compactor;
  final ReplicaRepairer repairer;
  final StateChangeHandler stateChanges;
  final EffectRunner runner;
  final AppliedEntryServer appliedEntries;

  /// The log prefix that a snapshot or a durable state machine covered at startup, if any.
  final @Nullable SnapshotMeta committedAtStart;

  private final RaftStorage storage;
  private final GuardedEnvironment environment;
  private final TailCache tail;
  private final PendingProposals pending = new PendingProposals();
  private final SnapshotTransfer transfer;
  private final StateLossHandler stateLoss;
  private final Consumer<NodeLifecycle.StopReason> stopStages;

  /// The last request ID given to a batch of proposals or reads. Owned by the Raft stage.
  private long lastTicket;

  /// Constructs the components without starting them.
  ///
  /// @param onBootstrapped receives the group's first membership, once it is durable
  /// @param stopStages runs once, on the Raft stage, when the node closes or halts
  NodeComponents(
      NodeSetup setup,
      Consumer<Membership> onBootstrapped,
      Consumer<NodeLifecycle.StopReason> stopStages)
      throws StorageException {
    this.stopStages = stopStages;
    storage = setup.storage();
    environment = setup.environment();
    GroupId group = setup.group();
    NodeId self = setup.core().self();
    RuntimeConfig config = setup.config();
    NodeMetrics metrics = setup.metrics();
    NodeSetup.Application application = setup.application();
    NodeSetup.Host host = setup.host();
    Transport transport = host.transport();
    UserCodeGuard guard = environment.guard();
    Membership initial = Objects.requireNonNullElseGet(setup.bootstrapped(), setup::initialMembers);

    // The components that report events and status.
    observer =
        new NodeObserver(
            group,
            transport,
            storage,
            environment,
            application.events(),
            metrics,
            application.level());
    EventFeed events = observer.events();
    refusals = new RefusalCounters(events, environment::nanoTime);
    tracer = new ProposalTracer(host.tracer(), group, self, environment);
    snapshots =
        new SnapshotProgress(environment, guard.failures(), application.events(), events::publish);
    membershipPublisher = new MembershipPublisher(group, guard);

    // Objects that more than one stage uses. Each synchronizes its own state.
    tail = new TailCache(config.tailCacheBytes());
    HostResources resources = host.resources();
    if (resources != null) {
      tail.setBudget(resources.caches());
    }
    admission = new AdmissionControl(config, host.requestBudget(), environment::nanoTime);
    mailbox =
        new Mailbox(
            config,
            admission,
            host.receiveBudget(),
            this::undurableBytes,
            this::wakeLoop,
            this::wakeLoopInline);
    levels = new CompatibilityLevels(setup.core().oldestApplicationLevel(), application.level());
    peers = new PeerAddresses(group, self, transport, guard, initial, setup.startup().hints());
    snapshotThrottle =
        new SnapshotThrottle(
            environment, config.snapshotBytesPerSecond(), () -> host.load().servesOtherThan(group));

    // The log stage, which writes to disk.
    writer =
        new LogWriter(
            storage,
            () -> snapshots.newest() != null,
            environment,
            environment.executor(NodeEnvironment.Stage.LOG),
            config.idleNanos(),
            setup.core().electionTimeoutNanos(),
            metrics,
            mailbox,
            this::halt);

    // The apply stage, which runs the state machine.
    unstored = new UnstoredEntries(host.unstoredBudget());
    StateContext context =
        new StateContext(
            environment,
            storage,
            application.applier(),
            config,
            levels,
            new ReplicaCondition(environment::reportBug),
            snapshotThrottle,
            snapshots,
            unstored,
            metrics,
            this::compactLog,
            this::wakeApply,
            this::haltFromApply);
    StateStore store;
    if (application.applier().durable() != null) {
      DatabaseContext database =
          new DatabaseContext(
              host.syncLimiter(),
              host.rebuildsFromPeers(),
              setup.startup().healingIndex(),
              setup.startup().mayLoseDatabase(),
              peers::membership,
              this::knowsLeader,
              writer::isDiskFull,
              writer::onDatabaseSpaceChanged,
              (damaged, wants) -> mailbox.post(new Input.DatabaseDamaged(damaged, wants)));
      store = new DatabaseStore(context, database, initial);
    } else if (SnapshotStore.isSupported(context)) {
      store = new SnapshotStore(context, SnapshotDatabase.NONE);
    } else {
      store = StateStore.LOG_ONLY;
    }
    state = new ReplicatedState(context, store, initial, observer::setSessionCount);
    apply =
        new ApplyPipeline(
            context,
            state,
            tail,
            pending,
            admission,
            new ApplyMonitor(metrics, environment, host.tracer() != null),
            this::onApplied,
            this::onStateLost,
            () -> ReplicatedState.isVoter(peers.membership(), storage));
    long compactedAtStart = storage.log().before().index();
    committedAtStart = state.committedAtStartup(storage);

    // The request trackers. The core refuses proposals and reads with the same effect, so both draw
    // their tickets (request IDs) from one sequence.
    LongSupplier tickets = () -> ++lastTicket;
    CompletionBatch outcomes = new CompletionBatch(admission);
    DeadlineTimer deadlines =
        new DeadlineTimer(environment, mailbox::execute, this::expireRequests);
    ProposalBatcher batcher =
        new ProposalBatcher(
            resources == null ? new AtomicInteger() : resources.replicatingGroups());
    ProposalTracker proposals =
        new ProposalTracker(
            pending, outcomes, tickets, deadlines, metrics, batcher, mailbox::requestIteration);
    reads =
        new ReadTracker(
            outcomes,
            tickets,
            deadlines,
            metrics,
            apply::read,
            apply::lastApplied,
            apply::isRecovering);

    // Health, lifecycle and handshakes.
    health =
        new HealthMonitor(
            setup,
            apply,
            admission.delayEstimator(),
            writer,
            mailbox::execute,
            observer,
            peers,
            () -> diagnostics.describeVoters(self, peers.membership()));
    lifecycle =
        new NodeLifecycle(
            setup,
            mailbox,
            proposals,
            peers,
            membershipPublisher,
            health,
            observer,
            this::requestShutdown);
    BootstrapProtocol bootstrap = setup.newBootstrapProtocol();
    ownReplica = bootstrap.state();
    Incarnation incarnation = ownReplica.incarnation();
    handshake =
        new HandshakeStage(
            group,
            setup.core(),
            storage,
            environment,
            bootstrap,
            peers,
            diagnostics,
            levels,
            metrics,
            mailbox::post,
            onBootstrapped,
            lifecycle::onRemoved,
            lifecycle::halt);
    comparator =
        new ReplicaComparator(
            new Peer(self, incarnation),
            application.level(),
            state.replyHashes(),
            peers::membership,
            lifecycle::bootstrapId,
            storage.snapshots().marks(),
            environment,
            metrics,
            events,
            this::onOutvoted,
            mailbox::post);
    leaderServices = new LeaderServices(lifecycle, comparator);
    apply.setBatchListener(leaderServices::onBatchApplied);

    // The Raft stage's event loop.
    adminRequests =
        new AdminRequests(
            environment,
            request -> mailbox.put(new Mailbox.Admin(request)),
            comparator::differences);
    loop =
        new NodeLoop(
            environment,
            CoreStatus.beforeBootstrap(self, storage.ballot(), initial),
            mailbox,
            proposals,
            reads,
            adminRequests,
            outcomes,
            deadlines,
            health,
            new FollowerApplyBatcher(
                setup.core().heartbeatNanos(),
                environment.nanoTime(),
                apply,
                tail,
                proposals,
                health),
            lifecycle,
            () -> {
              admission.publishMetrics(metrics);
              refusals.publishMetrics(metrics);
            });

    // The components that maintain the log and the state.
    compactor = new LogCompactor(setup, writer, snapshots, loop, lifecycle);
    repairer =
        new ReplicaRepairer(
            group,
            storage,
            apply,
            writer,
            store.canRestore(),
            () -> lifecycle.removedAt().isPresent(),
            environment,
            metrics,
            events);
    stateLoss =
        new StateLossHandler(
            incarnation,
            compactedAtStart,
            committedAtStart,
            storage,
            mailbox,
            loop,
            apply::lastApplied,
            observer,
            lifecycle::halt);
    appliedEntries =
        new AppliedEntryServer(setup, lifecycle, handshake, apply, state, health, observer, tail);

    // The components that execute the core's effects.
    stateChanges =
        new StateChangeHandler(
            incarnation,
            peers,
            handshake,
            membershipPublisher,
            adminRequests,
            health,
            lifecycle,
            observer,
            leaderServices,
            comparator);
    transfer =
        new SnapshotTransfer(
            self,
            store.canRestore() ? storage.snapshots() : null,
            environment,
            config,
            snapshotThrottle,
            snapshots,
            () -> apply.requestSnapshot(SnapshotPurpose.PEER, this::onPeerSnapshot),
            apply::onSnapshotReceived,
            mailbox::snapshotWindow,
            mailbox::postResult,
            loop::withStatus);
    runner =
        new EffectRunner(
            new Outbox(group, self, transport, storage, environment, tail, mailbox::postResult),
            transfer,
            writer,
            tail,
            new LogProgressPublisher(writer, apply, tail, host.unstoredBudget(), metrics),
            new CommitLatencyTracker(observer, environment::nanoTime, host.tracer() != null),
            proposals,
            reads,
            new DeadlineTimer(environment, mailbox::execute, loop::onCoreTimer),
            new QuiescenceHandler(setup, tail, observer, mailbox::post),
            stateChanges,
            repairer,
            lifecycle::halt);
    guard.onFatal(this::onOutOfMemory);
  }

  // ---- calls from a component to a later one

  private long undurableBytes() {
    return tail.undurableBytes() + transfer.queuedBytes();
  }

  private void wakeLoop() {
    loop.wake();
  }

  private void wakeLoopInline() {
    loop.wakeInline();
  }

  private void wakeApply() {
    apply.wake();
  }

  private void expireRequests() {
    loop.expireRequests();
  }

  private boolean knowsLeader() {
    return lifecycle.view().leader() != null;
  }

  /// Wakes the Raft stage only if it is waiting for the applied index to advance.
  private void onApplied() {
    if (health.awaitsApply() || lifecycle.isClosingGracefully()) {
      loop.wake();
    }
  }

  /// Discards the log prefix, up to `limit`, that neither a retained snapshot nor a snapshot
  /// transfer needs.
  private void compactLog(long limit, boolean mayRetain) {
    SnapshotFiles files = storage.snapshots();
    long index = Math.min(limit, transfer.compactableIndex(files, state.store()::logBytesAfter));
    files.discardFull(index);
    compactor.compact(index, mayRetain ? snapshots.databaseBytes().orElse(0) : 0);
  }

  private void onStateLost(boolean lost) {
    boolean isDamaged = state.store().isDamaged();
    stateLoss.onStateLost(lost, isDamaged, state.store().minSnapshotIndex());
    if (lost && isDamaged) {
      mailbox.execute(reads::onHealingStarted);
    }
  }

  /// Stops or resumes serving (protocol.md rule 45).
  private void onOutvoted(boolean outvoted) {
    pending.setOutvoted(outvoted);
    mailbox.post(new Input.Outvoted(outvoted));
    mailbox.execute(() -> {
      health.setOutvoted(outvoted);
      reads.setSuspended(outvoted ? OUTVOTED : null);
      leaderServices.onRoleChanged();
    });
  }

  private void onPeerSnapshot(SnapshotOutcome outcome) {
    if (lifecycle.view().role() != NodeRole.LEADER) {
      environment.guard().failures().clear(Work.PEER_SNAPSHOT); // it outlasted the leadership
    } else if (outcome instanceof SnapshotOutcome.NotTaken failed
        && (failed.reason() == SnapshotOutcome.Reason.FAILED
            || failed.reason() == SnapshotOutcome.Reason.DISK_FULL)) {
      compactor.onPeerSnapshotFailed();
      mailbox.post(new Input.PeerSnapshotFailed());
    }
  }

  private void onOutOfMemory(Throwable cause) {
    halt("out of memory (" + cause + "): give the process more memory and restart it", cause);
  }

  private void haltFromApply(String reason, @Nullable Throwable cause) {
    apply.stop();
    halt(reason, cause);
  }

  private void halt(String reason, @Nullable Throwable cause) {
    lifecycle.halt(reason, cause);
  }

  private void requestShutdown(NodeLifecycle.StopReason reason) {
    loop.requestShutdown(() -> stopStages.accept(reason));
  }
}
