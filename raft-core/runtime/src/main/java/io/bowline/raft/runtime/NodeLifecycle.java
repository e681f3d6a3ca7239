package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.FoundingStatus;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.handshake.HandshakeStage;
import io.bowline.raft.runtime.observe.NodeEventListener.LeaderView;
import io.bowline.raft.runtime.observe.NodeObserver;
import io.bowline.raft.runtime.peer.PeerAddresses;
import io.bowline.raft.runtime.request.MembershipPublisher;
import io.bowline.raft.runtime.request.ProposalTracker;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Decides whether a node accepts requests and when it stops.
///
/// ```
/// OPEN -> CLOSE_REQUESTED -> TRANSFERRING -> STOPPING
/// ```
///
/// Only a leader with other voters passes through the two middle states: it transfers leadership
/// and then follows its successor until its pending proposals have completed, for at most 1.25
/// election timeouts (protocol.md rule 28). Any other close, and a halt in any state, goes straight
/// to `STOPPING`. The node is closed once the log is closed, the state machine has returned from
/// its last call and the metrics sink is closed.
///
/// Independently of these states, a node rejects requests before bootstrap completes and after it
/// has been removed from the group.
///
/// State transitions are atomic and may happen on any thread. The Raft stage owns the timers.
final class NodeLifecycle {
  private enum State {
    OPEN,
    /// A leader is closing, and the Raft stage has not seen the request yet.
    CLOSE_REQUESTED,
    /// The closing node is transferring leadership, or draining its requests afterwards.
    TRANSFERRING,
    /// The stages are stopping or have stopped. This state is final.
    STOPPING
  }

  /// Why and when the node stopped. `haltReason` is null for a normal close.
  record StopReason(@Nullable String haltReason, @Nullable Throwable cause, long atNanos) {
    /// The explanation given to callers whose requests may still take effect.
    String unknownOutcome() {
      return haltReason == null
          ? "the node was closed before the outcome was known"
          : "the node halted: " + haltReason;
    }
  }

  private final GroupId group;
  private final NodeId self;
  private final long electionTimeoutNanos;
  private final NodeEnvironment environment;
  private final Mailbox mailbox;
  private final ProposalTracker proposals;
  private final PeerAddresses peers;
  private final MembershipPublisher clients;
  private final HealthMonitor health;
  private final NodeObserver observer;
  private final Consumer<StopReason> stopStages;
  private final DeadlineTimer closeTimer;
  private final DeadlineTimer disconnectTimer;
  private final CompletableFuture<@Nullable Void> logClosed = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> applyStopped = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> closeRequested = new CompletableFuture<>();
  private final CompletableFuture<?> closed;
  private final AtomicReference<State> state = new AtomicReference<>(State.OPEN);

  /// Set once, before the state becomes `STOPPING`.
  private final AtomicReference<@Nullable StopReason> stopReason = new AtomicReference<>();

  /// The ID that the group received when its initial members formed it, or null until then. Cached
  /// because computing it needs a hash and every request reads it.
  private volatile @Nullable FoundingId bootstrapId;

  /// The index of the membership entry that removed this replica, or 0. It is not stored on disk,
  /// because peers report the removal again after a restart.
  private volatile long removedAt;

  /// Creates the lifecycle. `stopStages` shuts down the node's components; it is called once, on
  /// the thread that stops the node.
  NodeLifecycle(
      NodeSetup setup,
      Mailbox mailbox,
      ProposalTracker proposals,
      PeerAddresses peers,
      MembershipPublisher clients,
      HealthMonitor health,
      NodeObserver observer,
      Consumer<StopReason> stopStages) {
    this.group = setup.group();
    this.environment = setup.environment();
    this.mailbox = mailbox;
    this.proposals = proposals;
    this.peers = peers;
    this.clients = clients;
    this.health = health;
    this.observer = observer;
    this.stopStages = stopStages;
    this.self = setup.core().self();
    this.electionTimeoutNanos = setup.core().electionTimeoutNanos();
    this.closeTimer = new DeadlineTimer(environment, mailbox::execute, this::closeNow);
    this.disconnectTimer = new DeadlineTimer(environment, mailbox::execute, peers::disconnectAll);
    // A halted node keeps its metrics until it is closed, because an alert needs a series.
    this.closed =
        CompletableFuture.allOf(logClosed, applyStopped, closeRequested)
            .thenRun(setup.metrics()::close);
  }

  void onBootstrapped(FoundingId id) {
    bootstrapId = id;
  }

  @Nullable FoundingId bootstrapId() {
    return bootstrapId;
  }

  /// The refusal for every request if the node has stopped or was removed, otherwise null.
  @Nullable Refusal refusal() {
    StopReason stop = stopReason.get();
    if (stop != null) {
      String node = "node " + self + " of group " + group;
      long seconds = TimeUnit.NANOSECONDS.toSeconds(environment.nanoTime() - stop.atNanos());
      return new Refusal.Closed(
          stop.haltReason() == null
              ? node + " is closed"
              : node + " halted " + seconds + " s ago: " + stop.haltReason());
    }
    long index = removedAt;
    return index == 0
        ? null
        : new Refusal.NotServed("this node was removed from the group at index " + index);
  }

  /// Like [#refusal], but also refuses while the handshakes have not formed the group.
  @Nullable Refusal unavailable(HandshakeStage handshake) {
    Refusal refusal = refusal();
    return refusal != null || bootstrapId != null
        ? refusal
        : notBootstrapped(handshake.bootstrapStatus());
  }

  /// Returns the refusal for a request that arrived while [#bootstrapId] was still null, that is,
  /// before the node was ready. `status` may already show the bootstrap as complete, because it is
  /// published just before the Raft core starts.
  static Refusal notBootstrapped(FoundingStatus status) {
    return new Refusal.NotFounded(
        status.state() == Founding.State.COMPLETE ? "the node is still starting" : status.text());
  }

  /// The current role, term and leader. A stopped node is a follower without a leader.
  LeaderView view() {
    LeaderView view = observer.view();
    return isStopping() ? new LeaderView(NodeRole.FOLLOWER, view.term(), null, null) : view;
  }

  // ---- removal

  /// Retires the node because the membership entry at `index` removed it (identity.md rule 17). It
  /// stops serving and dialling, but still answers handshakes, so that an operator who tries to add
  /// it again learns why that fails.
  void onRemoved(long index) {
    mailbox.execute(() -> retire(index));
  }

  private void retire(long index) {
    if (removedAt == 0 && !isStopping()) {
      removedAt = index;
      mailbox.post(new Input.Removed());
      observer.onRemoved(index);
      health.onRemoved();
      // Keep the connections briefly, because a removed leader's last messages may be in flight.
      disconnectTimer.fireBy(environment.nanoTime() + electionTimeoutNanos);
    }
  }

  OptionalLong removedAt() {
    long index = removedAt;
    return index == 0 ? OptionalLong.empty() : OptionalLong.of(index);
  }

  // ---- graceful close

  /// Closes the node, allowing a leader up to `transferNanos` to transfer leadership first. A
  /// second call can only shorten that time.
  CompletableFuture<@Nullable Void> close(long transferNanos) {
    if (transferNanos > 0 && (isClosingGracefully() || leadsOtherVoters())) {
      state.compareAndSet(State.OPEN, State.CLOSE_REQUESTED);
      long limit = Math.min(transferNanos, electionTimeoutNanos + electionTimeoutNanos / 4);
      mailbox.put(new Mailbox.Close(environment.nanoTime() + limit));
    } else {
      closeNow();
    }
    closeRequested.complete(null);
    return closed.thenApply(_ -> null);
  }

  private boolean leadsOtherVoters() {
    return isLeader()
        && peers.membership().members().stream()
            .anyMatch(member -> member.role().votes() && !member.id().equals(self));
  }

  private boolean isLeader() {
    return observer.view().role() == NodeRole.LEADER;
  }

  boolean isClosingGracefully() {
    State current = state.get();
    return current == State.CLOSE_REQUESTED || current == State.TRANSFERRING;
  }

  /// Arms the close deadline and returns whether a leadership transfer must now be started. Runs on
  /// the Raft stage.
  boolean beginGracefulClose(long deadlineNanos) {
    closeTimer.fireBy(deadlineNanos);
    boolean first = state.compareAndSet(State.CLOSE_REQUESTED, State.TRANSFERRING);
    if (first) {
      // Report the node as not serving, so that load balancers send it no new clients.
      health.stop();
    }
    return first;
  }

  /// Stops a closing node once its leadership transfer and pending requests no longer need it. Runs
  /// on the Raft stage after each iteration.
  void checkGracefulClose(long now) {
    if (state.get() != State.TRANSFERRING || proposals.isDeferring()) {
      return;
    }
    if (isLeader() || observer.view().leader() == null) {
      closeNow(); // the transfer failed, so there is no successor to wait for
    } else if (proposals.hasPending()) {
      closeTimer.fireBy(now + electionTimeoutNanos / 4);
    } else if (clients.hasSubscribers()) {
      // Stay up briefly to redirect clients to the new leader. A client that only sees its
      // connection drop has to back off and search.
      closeTimer.fireBy(now + electionTimeoutNanos / 10);
    } else {
      closeNow();
    }
  }

  // ---- stopping

  /// Stops the node immediately. It sends no further acknowledgement or vote.
  void halt(String reason, @Nullable Throwable cause) {
    stop(new StopReason(reason, cause, environment.nanoTime()));
  }

  private void closeNow() {
    stop(new StopReason(null, null, environment.nanoTime()));
  }

  private void stop(StopReason reason) {
    if (stopReason.compareAndSet(null, reason)) {
      state.set(State.STOPPING);
      stopStages.accept(reason);
    }
  }

  /// Whether the node has halted or is stopping its stages. Thread-safe.
  boolean isStopping() {
    return stopReason.get() != null;
  }

  @Nullable String haltReason() {
    StopReason stop = stopReason.get();
    return stop == null ? null : stop.haltReason();
  }

  boolean hasHaltedForMemory() {
    StopReason stop = stopReason.get();
    return stop != null && CauseChain.contains(stop.cause(), OutOfMemoryError.class);
  }

  /// Cancels the timers when the node stops. Runs on the Raft stage.
  void cancelTimers() {
    closeTimer.cancel();
    disconnectTimer.cancel();
  }

  void onLogClosed() {
    logClosed.complete(null);
  }

  void onApplyStopped() {
    applyStopped.complete(null);
  }

  CompletableFuture<@Nullable Void> logClosed() {
    return logClosed;
  }

  /// Describes what the close is waiting for, or returns null if the node is closed.
  @Nullable String closeBlocker(boolean writeInProgress) {
    if (!logClosed.isDone()) {
      return writeInProgress
          ? "a log write has not completed, so the directory stays locked"
          : "its log is not closed yet";
    }
    if (!applyStopped.isDone()) {
      return "its state machine has not returned from its last call";
    }
    return closed.isDone() || !closeRequested.isDone()
        ? null
        : "its metrics sink has not returned from close()";
  }
}
