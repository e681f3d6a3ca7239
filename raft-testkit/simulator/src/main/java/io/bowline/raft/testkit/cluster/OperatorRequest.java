package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftAdmin;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.MembershipOutcome.Conflict;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.MembershipOutcome.Reason;
import io.bowline.raft.model.MembershipOutcome.Refused;
import io.bowline.raft.model.MembershipOutcome.Unknown;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One membership change requested by a simulated operator. The request goes to the current leader
/// and is retried, across leader changes, until its outcome is known. Every attempt names the same
/// base membership, by its log index.
public final class OperatorRequest {
  private static final long POLL_NANOS = 150_000_000L;

  /// Election timeouts allowed beyond the request's own timeout, for an entry to commit or the
  /// leader to step down.
  private static final int GRACE_TIMEOUTS = 4;

  private static final Set<Reason> RETRYABLE =
      EnumSet.of(
          Reason.NOT_LEADER, Reason.NOT_READY, Reason.NOT_SERVED, Reason.RUNNING, Reason.DISK_FULL);
  private static final Set<Reason> NODE_NOT_READY =
      EnumSet.of(Reason.NOT_REACHED, Reason.NOT_CAUGHT_UP, Reason.NO_QUORUM);

  private final Cluster cluster;
  private final Simulation simulation;
  private final RequestedMembershipChange change;
  private final Duration timeout;
  private Consumer<MembershipOutcome> then = _ -> {};
  private @Nullable Call call;
  private @Nullable MembershipOutcome outcome;
  private boolean retriesUntilReady;
  private boolean retriesDisabled;
  private boolean ended;

  private long notBefore;

  /// The latest term in which an attempt with an unknown outcome may have appended an entry; 0 if
  /// none.
  private long uncertainTerm;

  /// One attempt to submit the change to a node process. Also tracks since when that process has
  /// run undisturbed, because delays caused by faults do not count against the deadline.
  private static final class Call {
    final SimulatedNode machine;
    final ProcessLifetime life;
    long runsSince;

    Call(SimulatedNode machine, ProcessLifetime life, long now) {
      this.machine = machine;
      this.life = life;
      this.runsSince = now;
    }
  }

  OperatorRequest(Cluster cluster, RequestedMembershipChange change, Duration timeout) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.change = change;
    this.timeout = timeout;
  }

  /// Adds a callback for the final outcome. It runs in a simulator event, outside any node.
  public OperatorRequest then(Consumer<MembershipOutcome> next) {
    then = then.andThen(next);
    return this;
  }

  /// Enables retries when nodes are unreachable or have not caught up.
  public OperatorRequest retryUntilReady() {
    retriesUntilReady = true;
    return this;
  }

  /// Disables retries, whatever the outcome of the attempt.
  public void disableRetries() {
    retriesDisabled = true;
  }

  /// Delays the next attempt by `nanos`.
  public void waitFor(long nanos) {
    notBefore = simulation.now() + nanos;
  }

  /// Makes one attempt now, without retries.
  public void submitOnce() {
    retriesDisabled = true;
    submit();
  }

  public RequestedMembershipChange change() {
    return change;
  }

  /// Returns the final outcome, or null if it is pending or the node crashed and retries are
  /// disabled.
  public @Nullable MembershipOutcome outcome() {
    return outcome;
  }

  public boolean isEnded() {
    return ended;
  }

  /// Returns whether the change can still take effect.
  boolean mayTakeEffect() {
    return !ended || (uncertainTerm > 0 && uncertainTerm >= cluster.protocol().committedTerm());
  }

  void schedulePoll(long nanos) {
    simulation.world(simulation.now() + nanos, -1, "operator", this::poll);
  }

  private void poll() {
    if (call != null && call.life.isDead()) {
      call = null;
      uncertainTerm = simulation.marks().newestTerm;
      if (retriesDisabled) {
        ended = true;
      }
    }
    if (ended) {
      return;
    }
    if (call != null) {
      requireInTime(call);
    } else if (simulation.now() >= notBefore) {
      submit();
    }
    schedulePoll(POLL_NANOS);
  }

  private void requireInTime(Call open) {
    SimulatedNode machine = open.machine;
    SimulatedEnvironment world = machine.environment();
    if (machine.pauses().isActive()
        || machine.userCode().misbehaves()
        || (world != null && world.hasBlockedTask())) {
      open.runsSince = simulation.now();
    }
    long limitNanos =
        timeout.toNanos() * 11 / 10 + GRACE_TIMEOUTS * machine.settings().electionTimeoutNanos();
    if (simulation.now() - open.runsSince > limitNanos) {
      throw simulation.failure(
          "WISH_ENDS_IN_TIME",
          cluster.id(machine.slot())
              + " has not answered "
              + change
              + " within "
              + limitNanos / 1e9
              + " s");
    }
  }

  private void submit() {
    int leader = cluster.leaderSlot();
    SimulatedNode machine = leader < 0 ? null : cluster.node(leader);
    RaftNode<?, ?> node = machine == null ? null : machine.node();
    ProcessLifetime life = machine == null ? null : machine.life();
    if (machine == null || node == null || life == null) {
      return;
    }
    Call attempt = new Call(machine, life, simulation.now());
    call = attempt;

    change.recordSentTo(leader);
    trace(leader, "operator requests " + change);
    simulation.run(() -> {
      CompletableFuture<?> _ =
          submit(node.admin())
              .whenComplete((reported, thrown) -> {
                if (!life.isDead()) {
                  simulation.world(
                      simulation.now(),
                      leader,
                      "operator receives outcome",
                      () -> onOutcome(attempt, reported, thrown));
                }
              });
    });
  }

  private CompletableFuture<MembershipOutcome> submit(RaftAdmin plain) {
    RaftAdmin admin = plain.within(timeout);
    admin = change.readIndex() < 0 ? admin : admin.at(change.readIndex());
    return (change.isForced() ? admin.forced() : admin).change(change.changes());
  }

  private void trace(int slot, String what) {
    if (simulation.trace().isWritten()) {
      simulation.trace().line(simulation.now(), slot, what);
    }
  }

  private void onOutcome(
      Call attempt, @Nullable MembershipOutcome reported, @Nullable Throwable thrown) {
    if (reported == null) {
      throw simulation.failure("THREE_OUTCOMES", change + " completed exceptionally: " + thrown);
    }
    trace(attempt.machine.slot(), "membership change outcome: " + reported);
    cluster.operators().checks().checkOutcome(change, reported);
    if (call != attempt) {
      return;
    }
    call = null;
    MembershipCoverageRecorder.recordOutcome(
        cluster, change, attempt.machine.slot(), reported, uncertainTerm > 0);
    if (reported instanceof Unknown unknown) {
      uncertainTerm = simulation.marks().newestTerm;
      if (change.readIndex() < 0 && unknown.readIndex() >= 0) {
        change.setExpectedIndex(unknown.readIndex());
      }
    }
    if (retriesDisabled || !shouldRetry(reported)) {
      end(reported);
    }
  }

  private boolean shouldRetry(MembershipOutcome reported) {
    if (!(reported instanceof Refused no)) {
      return reported instanceof Unknown;
    }
    boolean isGone =
        no.reason() == Reason.SAME_DIRECTORY && change.readIndex() >= 0 && replacesLostReplica();
    return isGone
        || RETRYABLE.contains(no.reason())
        || (retriesUntilReady && NODE_NOT_READY.contains(no.reason()));
  }

  /// Returns whether this request replaces a replica that no longer exists. The leader may briefly
  /// consider that replica alive, because it replied recently.
  private boolean replacesLostReplica() {
    return change.base().members().stream()
        .anyMatch(
            old -> change.adds(old.id()) && !cluster.protocol().bootstrap().replicaExists(old));
  }

  private void end(MembershipOutcome reported) {
    ended = true;
    outcome = reported;
    if (reported instanceof Refused refused
        && (refused.reason() == Reason.CANCELLED || refused.reason() == Reason.NOT_CAUGHT_UP)) {
      change.abandon();
    }
    if (uncertainTerm == 0) {
      change.end();
    } else if (reported instanceof Done || reported instanceof Conflict) {
      uncertainTerm = 0;
    }
    then.accept(reported);
  }
}
