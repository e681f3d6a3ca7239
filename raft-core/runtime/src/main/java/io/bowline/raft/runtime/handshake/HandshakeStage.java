package io.bowline.raft.runtime.handshake;

import io.bowline.raft.bootstrap.BootstrapEffect;
import io.bowline.raft.bootstrap.BootstrapProtocol;
import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.core.Input;
import io.bowline.raft.core.ReplicaInfo;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.peer.PeerAddresses;
import io.bowline.raft.runtime.state.CompatibilityLevels;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.threads.DeferredWakeups;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.ReplicaState;
import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs a node's handshakes and its bootstrap. It serializes the transport's events for
/// [HandshakeProtocol], performs the file writes and timers that the protocol asks for, and posts
/// the results to the core.
///
/// This stage owns the protocol and bootstrap state. It shares the Raft stage's executor but has
/// its own queue, so the two can run concurrently.
public final class HandshakeStage extends Actor implements HandshakeHandler {
  private static final long PROGRESS_LOG_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long QUIET_PROGRESS_LOG_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long WRITE_RETRY_NANOS = 200_000_000L;
  private static final int RETRIES_PER_WARNING = 300;

  /// How long an unlisted replica may wait for its replacement before an operator is told.
  private static final int MISMATCH_ELECTION_TIMEOUTS = 5;

  /// The maximum number of handshake messages from peers that may be queued. Tasks that this node
  /// queues itself do not count towards it.
  private static final int MAX_QUEUED_MESSAGES = 4096;

  private static final int MAX_TASKS_PER_ITERATION = 256;

  private final CoreConfig config;
  private final RaftStorage storage;
  private final GuardedEnvironment environment;
  private final BootstrapProtocol bootstrap;
  private final PeerAddresses peers;
  private final PeerDiagnostics diagnostics;
  private final CompatibilityLevels levels;
  private final NodeMetrics metrics;
  private final Consumer<Input> coreInputs;
  private final Consumer<Membership> onBootstrapped;
  private final LongConsumer onRemoved;
  private final HaltHandler node;
  private final GuardedLogger log;
  private final Executor background;
  private final HandshakeProtocol protocol;
  private final PeerBootRegistry bootIds;
  private final PeerWarningFilter warnings;

  /// Cancels the pending check of each peer whose replica is not the listed one.
  private final Map<NodeId, Runnable> mismatchTimers =
      Collections.synchronizedMap(new LinkedHashMap<>());

  /// The bootstrap state whose write must be repeated, or null.
  private @Nullable Founding unsavedState;

  private boolean retryScheduled;

  /// Whether a write has failed since the retry timer last fired.
  private boolean hasFailedWrite;

  private int writeRetries;

  private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private final AtomicInteger queuedMessages = new AtomicInteger();

  private boolean completionPublished;
  private boolean receivedInIteration;
  private volatile Supplier<FoundingStatus> status;
  private volatile boolean stopped;
  private volatile Runnable cancelProgressLog = () -> {};

  /// Creates the stage. Nothing runs until [#start].
  ///
  /// @param onBootstrapped receives the first membership once bootstrap is complete and durable
  /// @param onRemoved receives the index at which, according to a peer, this replica was removed
  public HandshakeStage(
      GroupId group,
      CoreConfig config,
      RaftStorage storage,
      GuardedEnvironment environment,
      BootstrapProtocol bootstrap,
      PeerAddresses peers,
      PeerDiagnostics diagnostics,
      CompatibilityLevels levels,
      NodeMetrics metrics,
      Consumer<Input> coreInputs,
      Consumer<Membership> onBootstrapped,
      LongConsumer onRemoved,
      HaltHandler node) {
    super(environment.executor(NodeEnvironment.Stage.RAFT));
    this.config = config;
    this.storage = storage;
    this.environment = environment;
    this.bootstrap = bootstrap;
    this.peers = peers;
    this.diagnostics = diagnostics;
    this.levels = levels;
    this.metrics = metrics;
    this.coreInputs = coreInputs;
    this.onBootstrapped = onBootstrapped;
    this.onRemoved = onRemoved;
    this.node = node;
    this.log = environment.log(HandshakeStage.class);
    this.background = environment.executor(NodeEnvironment.Stage.BACKGROUND);
    this.warnings = new PeerWarningFilter(environment::nanoTime);
    this.status = bootstrap.captureStatus();
    this.bootIds =
        new PeerBootRegistry(storage, background, this::post, peers::isMember, this::onWriteFailed);
    this.protocol =
        new HandshakeProtocol(
            group, storage, bootstrap, bootIds, peers::isMember, new ResultHandler());
  }

  /// Builds the input that tells the core which replica is reachable under a node ID, or that none
  /// is.
  public static Input replicaInput(NodeId id, @Nullable ReplicaState replica) {
    return new Input.ReplicaIdentified(
        id,
        replica == null
            ? null
            : new ReplicaInfo(
                replica.incarnation(), replica.featureLevel(), replica.applicationLevel()));
  }

  // ---- any thread

  public void start() {
    post(() -> {
      if (log.isQuietStart() && !bootstrap.isComplete()) {
        scheduleProgressLog(QUIET_PROGRESS_LOG_NANOS);
      } else {
        logBootstrapProgress();
      }
      protocol.perform(bootstrap.start());
      publishStatus();
    });
  }

  public void stop() {
    stopped = true;
    cancelProgressLog.run();
    mismatchTimers.forEach((_, cancel) -> cancel.run());
    tasks.clear();
  }

  /// Permits the creation of a bootstrap record, until the returned action runs, once.
  public Runnable permitBootstrap() {
    post(() -> {
      protocol.perform(bootstrap.onPermissionGranted());
      publishStatus();
    });
    return () ->
        post(() -> {
          bootstrap.onPermissionEnded();
          publishStatus();
        });
  }

  public FoundingStatus bootstrapStatus() {
    return status.get();
  }

  @Override
  public void onLinkOpened(GroupLink link) {
    post(() -> protocol.onOpened(link));
  }

  @Override
  public void onLinkClosed(GroupLink link) {
    post(() -> {
      warnings.onLinkClosed(link);
      protocol.onClosed(link);
    });
  }

  @Override
  public void onPeerRebuilding(NodeId peer) {
    if (peers.membership().member(peer) != null) {
      warnings.onRebuilding(peer);
    }
  }

  @Override
  public void onLinkRefused(GroupLink link, String reason) {
    post(() -> onRefused(link, "refused by " + link.peer() + ": " + reason));
  }

  @Override
  public void onMessage(GroupLink link, HandshakeMessage message) {
    if (queuedMessages.get() >= MAX_QUEUED_MESSAGES) {
      link.refuse("too many handshake messages are queued; retry later");
      return;
    }
    queuedMessages.incrementAndGet();
    postInline(() -> {
      queuedMessages.decrementAndGet();
      protocol.onMessage(link, message);
      receivedInIteration = true;
    });
  }

  public void onMembershipChanged() {
    post(protocol::onMembershipChanged);
  }

  public void onMembershipCommitted(Membership membership) {
    post(() -> protocol.onMembershipCommitted(membership));
  }

  private void post(Runnable task) {
    if (!stopped) {
      tasks.add(task);
      wake();
    }
  }

  /// Like [#post], but runs an idle stage on a network thread that is delivering a batch. The
  /// replies of all groups in that batch then leave in one message.
  private void postInline(Runnable task) {
    if (!environment.allowsInlineExecution() || !DeferredWakeups.isActive()) {
      post(task);
    } else if (!stopped) {
      tasks.add(task);
      wakeOnCallingThread();
    }
  }

  // ---- on this stage

  @Override
  public boolean hasWork() {
    return !stopped && !tasks.isEmpty();
  }

  @Override
  public void runIteration() {
    for (int i = 0; i < MAX_TASKS_PER_ITERATION && !stopped; i++) {
      Runnable task = tasks.poll();
      if (task == null) {
        break;
      }
      task.run();
    }
    if (receivedInIteration && !stopped) {
      receivedInIteration = false;
      publishStatus();
    }
  }

  @Override
  public void onFailure(Throwable cause) {
    node.halt("the code that runs the handshake with peers threw " + cause, cause);
  }

  private void publishStatus() {
    if (!completionPublished) {
      completionPublished = bootstrap.isComplete();
      status = bootstrap.captureStatus();
      metrics.setBootstrapped(completionPublished);
    }
  }

  /// Logs which members the bootstrap is waiting for, now and then once a minute.
  private void logBootstrapProgress() {
    if (stopped || bootstrap.isComplete()) {
      return;
    }
    log.info(bootstrap.status().text());
    scheduleProgressLog(PROGRESS_LOG_NANOS);
  }

  private void scheduleProgressLog(long delayNanos) {
    cancelProgressLog =
        environment.schedule(
            environment.nanoTime() + delayNanos, () -> post(this::logBootstrapProgress));
  }

  private void saveBootstrapState(Founding next) {
    background.execute(
        () -> storage.saveFoundingAsync(next, failure -> post(() -> onStateSaved(next, failure))));
  }

  private void onStateSaved(Founding state, @Nullable IOException failure) {
    if (failure == null) {
      protocol.perform(bootstrap.onWriteDurable());
      publishStatus();
    } else {
      unsavedState = state;
      onWriteFailed("identity", StorageException.of("cannot store the bootstrap state", failure));
    }
  }

  private void retryWrites() {
    retryScheduled = false;
    if (!hasFailedWrite) {
      environment.guard().failures().clear(Work.HANDSHAKE_WRITE);
      return;
    }
    hasFailedWrite = false;
    scheduleRetry();
    bootIds.retryFailedWrites();
    Founding state = unsavedState;
    unsavedState = null;
    if (state != null) {
      saveBootstrapState(state);
    }
  }

  private void scheduleRetry() {
    if (retryScheduled) {
      return;
    }
    retryScheduled = true;
    Runnable _ =
        environment.schedule(
            environment.nanoTime() + WRITE_RETRY_NANOS, () -> post(this::retryWrites));
  }

  private void onWriteFailed(String file, StorageException cause) {
    if (cause.retryable()) {
      if (!hasFailedWrite && writeRetries++ % RETRIES_PER_WARNING == 0) {
        log.warn(cause, "handshakes are waiting for disk space or file descriptors", "file", file);
      }
      hasFailedWrite = true;
      environment.guard().failures().record(Work.HANDSHAKE_WRITE, cause);
      scheduleRetry();
      return;
    }
    node.halt(
        "the file '"
            + file
            + "' in the data directory cannot be written ("
            + cause.getMessage()
            + ")",
        cause);
  }

  /// Durably marks the data directory so that it can never be opened again, and then halts the
  /// node. Runs on a background thread.
  private void fenceAndHalt(String reason) {
    try {
      storage.fence(reason);
      post(() -> node.halt(reason, new StorageException(reason)));
    } catch (StorageException e) {
      post(() -> node.halt(reason, e));
    }
  }

  /// Logs a failed handshake, unless the same reason was just logged for this peer. A rejected peer
  /// retries every few seconds and would flood the log.
  private void reportFailure(NodeId peer, String reason) {
    if (diagnostics.recordFailure(peer, reason)) {
      log.warn(null, reason, "peer", peer);
    }
  }

  /// Handles a rejection by the peer. The transport reopens the link later.
  private void onRefused(GroupLink link, String reason) {
    NodeId peer = link.peer();
    // During a quiet start, the warning that there is no leader gives the reason.
    if (warnings.onRefused(link) && !log.isQuietStart()) {
      reportFailure(peer, reason);
    } else if (diagnostics.recordUnreportedFailure(peer, reason)) {
      log.debug(reason, "peer", peer);
    }
  }

  private @Nullable String describeMismatch(NodeId id) {
    // A joining replica replays old memberships, which may list replicas that were replaced since.
    Membership membership = peers.membership();
    return membership.names(new Peer(config.self(), config.incarnation()))
        ? diagnostics.describeMismatch(id, membership)
        : null;
  }

  private void scheduleMismatchCheck(NodeId id) {
    long due = environment.nanoTime() + MISMATCH_ELECTION_TIMEOUTS * config.electionTimeoutNanos();
    Runnable cancel = environment.schedule(due, () -> post(() -> checkMismatch(id)));
    Runnable cancelEarlier = mismatchTimers.put(id, cancel);
    if (cancelEarlier != null) {
      cancelEarlier.run();
    }
    if (stopped) {
      cancel.run();
    }
  }

  /// Warns that a peer runs an unlisted replica, unless the peer is having it replaced.
  private void checkMismatch(NodeId id) {
    mismatchTimers.remove(id);
    String mismatch = describeMismatch(id);
    if (mismatch != null && warnings.isRebuilding(id)) {
      scheduleMismatchCheck(id);
    } else if (mismatch != null) {
      log.warn(
          null, mismatch + "; if its disk was lost, replace it: see docs/operations/members.md");
    }
  }

  private final class ResultHandler implements HandshakeProtocol.Listener {
    @Override
    public void perform(BootstrapEffect action) {
      switch (action) {
        case BootstrapEffect.Write write -> saveBootstrapState(write.next());
        case BootstrapEffect.Completed completed -> {
          cancelProgressLog.run();
          publishStatus();
          onBootstrapped.accept(completed.record());
          protocol.onBootstrapped();
        }
        case BootstrapEffect.Excluded out -> reportFailure(config.self(), out.reason());
        case BootstrapEffect.DuplicateNodeId duplicate ->
            reportFailure(
                duplicate.id(),
                "two replicas with the same node ID are connected: " + duplicate.addresses());
        case BootstrapEffect.SendHello _, BootstrapEffect.Refuse _ ->
            throw new AssertionError("HandshakeProtocol performs " + action);
      }
    }

    @Override
    public void onIdentified(NodeId id, @Nullable ReplicaState replica) {
      if (diagnostics.recordReplica(id, replica == null ? null : replica.incarnation())
          && describeMismatch(id) != null) {
        scheduleMismatchCheck(id);
      }
      coreInputs.accept(replicaInput(id, replica));
    }

    @Override
    public void onRemoved(long index) {
      onRemoved.accept(index);
    }

    @Override
    public void onTooOld(NodeId witness, HandshakeMessage.TooOld required) {
      String subject = "the group, according to " + witness + ",";
      String unsupported =
          levels.describeUnsupported(required.featureLevel(), required.applicationLevel(), subject);
      if (unsupported != null) {
        node.halt(unsupported, null);
      }
    }

    @Override
    public void onConnected(Peer peer, boolean forEntries) {
      if (forEntries) {
        diagnostics.clearFailures(peer.id());
      }
      if (forEntries || config.hasLongHeartbeatInterval()) {
        coreInputs.accept(new Input.Connected(peer));
      }
    }

    @Override
    public void onRestoredCopy(Peer witness, String reason) {
      // The peer claims that this node's data directory was restored from an old copy. Acting on
      // that makes the directory permanently unusable, so only a current member is believed
      // (identity.md rule 12).
      if (peers.isMember(witness.incarnation())) {
        background.execute(() -> fenceAndHalt(reason));
      } else {
        reportFailure(witness.id(), reason);
      }
    }

    @Override
    public void onFailure(NodeId peer, String reason) {
      reportFailure(peer, reason);
    }
  }
}
