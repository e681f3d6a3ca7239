package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftNode;
import io.bowline.raft.RaftSession;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.FaultFreeCallListener;
import io.bowline.raft.testkit.checks.calls.FaultFreeCallListener.Caller;
import io.bowline.raft.testkit.checks.calls.FaultFreeCallListener.Kind;
import io.bowline.raft.testkit.checks.calls.RecordedCall;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Calls one node's API while no faults are injected. It makes direct calls and calls from
/// callbacks, proposes large commands, and proposes and retries commands in a session. It also runs
/// on followers, whose refusals must name the leader.
final class FaultFreePhaseWorkload<C, R> {
  private static final int ROUNDS_PER_TIMEOUT = 4;
  private static final long MAX_PADDING_BYTES = 256 << 10;

  private final ServiceRunContext<C, R> service;
  private final Simulation simulation;
  private final CheckedCallHistory<C, R> history;
  private final int slot;
  private final ProcessLifetime life;
  private final RaftNode<C, R> node;
  private final Prng random;
  private final FaultFreePhases phases;
  private final long pauseNanos;
  private final int largeBytes;
  private @Nullable RaftSession<C, R> session;

  /// Creates the workload for one node process.
  ///
  /// @param settings used to size large commands so that they exceed one batch
  FaultFreePhaseWorkload(
      Cluster cluster,
      ServiceRunContext<C, R> service,
      NodeSettings settings,
      int slot,
      ProcessLifetime life,
      RaftNode<C, R> node,
      Prng random) {
    this.service = service;
    this.simulation = service.simulation();
    this.history = service.history();
    this.slot = slot;
    this.life = life;
    this.node = node;
    this.random = random;
    this.phases = cluster.faultFreePhases();
    this.pauseNanos = phases.maxElectionTimeoutNanos() / ROUNDS_PER_TIMEOUT;
    boolean largeCommandsFit =
        settings.maxUncommittedBytes() > 2 * MAX_PADDING_BYTES
            && cluster.nodes().stream()
                .allMatch(each -> each.settings().maxReceivedBytes() > 8 * MAX_PADDING_BYTES);
    this.largeBytes =
        largeCommandsFit ? (int) Math.min(MAX_PADDING_BYTES, 2 * settings.maxBatchBytes()) : 0;
  }

  /// Starts the workload with a new session, because the previous phase's session may have expired.
  void startPhase() {
    session = null;
    scheduleRound();
  }

  /// Schedules rounds of calls until the fault-free phase ends.
  private void scheduleRound() {
    simulation.at(
        simulation.now() + random.nextLong(pauseNanos),
        new Event(Event.Kind.CLIENT, life) {
          @Override
          public void happen() {
            if (phases.isActive() && !history.isEnded()) {
              simulation.run(() -> runRound());
              scheduleRound();
            }
          }
        });
  }

  private void runRound() {
    submit(Kind.READ, Caller.NODE, node::propose, FaultFreePhaseWorkload::nothing);
    readInRandomMode();
    submit(Kind.WRITE, Caller.NODE, node::propose, this::submitFromCallback);
    if (largeBytes > 0 && random.nextInt(4) == 0) {
      service.commands().pad(largeBytes);
      submit(Kind.LARGE_WRITE, Caller.NODE, node::propose, FaultFreePhaseWorkload::nothing);
      // Cancel the request to pad the next encoded command. If the large command was refused
      // before being encoded, the padding would otherwise enlarge an unrelated one.
      service.commands().pad(0);
    }
    if (session == null) {
      openSession();
    } else {
      proposeInSession(session);
    }
  }

  private void readInRandomMode() {
    if (history.isEnded()) {
      return;
    }
    RecordedCall<C> call = history.invokedInAnyMode(slot, true, random);
    send(call, node::propose, FaultFreePhaseWorkload::nothing);
  }

  private void submitFromCallback() {
    submit(Kind.READ, Caller.CALLBACK, node::propose, FaultFreePhaseWorkload::nothing);
    submit(Kind.WRITE, Caller.CALLBACK, node::propose, FaultFreePhaseWorkload::nothing);
  }

  private @Nullable RecordedCall<C> submit(
      Kind kind, Caller caller, Function<C, CompletableFuture<Outcome<R>>> propose, Runnable then) {
    if (history.isEnded()) {
      return null;
    }
    RecordedCall<C> call = history.invoked(slot, kind == Kind.READ, random);
    // The call is of the other kind if the service has no queries, or a fault allows only queries.
    if (call.isQuery() == (kind == Kind.READ)) {
      call.classify(kind, caller);
    }
    send(call, propose, then);
    return call;
  }

  private void send(
      RecordedCall<C> call, Function<C, CompletableFuture<Outcome<R>>> propose, Runnable then) {
    call.setTimeout(NodeSettings.PROPOSAL_TIMEOUT.toNanos());
    CompletableFuture<Outcome<R>> future = call.send(propose, node::read);
    history.sent(call);
    CompletableFuture<?> _ =
        future.whenComplete((outcome, thrown) -> {
          if (!life.isDead()) {
            history.returned(call, outcome, thrown);
            forgetExpired(outcome);
            if (history.asApplied(call, outcome) instanceof Outcome.Committed) {
              then.run();
            }
          }
        });
  }

  private static void nothing() {}

  private void forgetExpired(Outcome<?> outcome) {
    if (outcome instanceof Outcome.NotCommitted<?> not
        && not.refusal() instanceof Refusal.SessionExpired) {
      session = null;
    }
  }

  private void openSession() {
    FaultFreeCallListener.TrackedCall asked = history.trackIfFaultFree(Kind.OPENING, slot);
    CompletableFuture<?> _ =
        node.openSession()
            .whenComplete((outcome, _) -> {
              if (!life.isDead() && asked != null) {
                asked.ended(outcome);
              }
              if (outcome instanceof Outcome.Committed<RaftSession<C, R>> done) {
                session = done.reply();
              }
            });
  }

  /// Proposes a command in a session and repeats it after it commits. Both replies must be equal.
  private void proposeInSession(RaftSession<C, R> in) {
    long sequence = in.nextSequence();
    List<@Nullable RecordedCall<C>> first = new ArrayList<>();
    first.add(
        submit(
            Kind.WRITE_IN_SESSION,
            Caller.NODE,
            value -> forgetOnFailure(in, sequence, in.propose(sequence, value)),
            () -> retry(in, sequence, first.getFirst())));
    RecordedCall<C> call = first.getFirst();
    if (call != null && call.isQuery()) {
      in.forget(sequence);
    }
  }

  /// If the command gets no reply, tells the session to forget its sequence number, because this
  /// workload will not retry it.
  private CompletableFuture<Outcome<R>> forgetOnFailure(
      RaftSession<C, R> in, long sequence, CompletableFuture<Outcome<R>> asked) {
    return asked.whenComplete((outcome, _) -> {
      boolean isRejected =
          outcome instanceof Outcome.NotCommitted<R>(Refusal.Unconfirmed _, _)
              || (outcome instanceof Outcome.NotCommitted<R>(Refusal.Invalid invalid, _)
                  && invalid.kind() != Refusal.Invalid.Kind.REFUSED);
      if (!(outcome instanceof Outcome.Committed) && !isRejected) {
        in.forget(sequence);
      }
    });
  }

  private void retry(RaftSession<C, R> in, long sequence, @Nullable RecordedCall<C> call) {
    if (call == null || call.isQuery()) {
      return;
    }
    FaultFreeCallListener.TrackedCall asked = history.trackIfFaultFree(Kind.REPEATED, slot);
    CompletableFuture<?> _ =
        call.send(value -> in.propose(sequence, value), node::read)
            .whenComplete((outcome, _) -> {
              in.forget(sequence);
              if (!life.isDead()) {
                history.returnedAgain(call, outcome);
                if (asked != null) {
                  asked.ended(history.asApplied(call, outcome));
                }
              }
            });
  }
}
