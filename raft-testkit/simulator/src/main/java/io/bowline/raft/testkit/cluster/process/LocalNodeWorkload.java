package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.testkit.checks.calls.AppliedIndexWatchChecks;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.RecordedCall;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.simulation.Thrown;
import io.bowline.raft.testkit.workload.ForeignCode;
import io.bowline.raft.testkit.workload.SerialCodec;
import java.util.concurrent.CompletableFuture;

/// A workload that calls its local node directly. It uses no sessions or retries, so the checks see
/// each outcome exactly as the node reports it.
public final class LocalNodeWorkload<C, R> {
  private static final long STATE_HASH_INTERVAL_NANOS = 4_000_000_000L;

  private final Simulation simulation;
  private final ServiceRunContext<C, R> service;
  private final CheckedCallHistory<C, R> history;
  private final SerialCodec<C> commands;
  private final int slot;
  private final ProcessLifetime life;
  private final RaftNode<C, R> node;
  private final Prng random;
  private final Prng watchRandom;
  private final ForeignCode userCode;
  private int pendingCallsWithTimers;
  private boolean ended;
  private boolean submitting;

  public LocalNodeWorkload(
      ServiceRunContext<C, R> service,
      int slot,
      ProcessLifetime life,
      RaftNode<C, R> node,
      Prng random,
      ForeignCode userCode) {
    this.service = service;
    this.userCode = userCode;
    this.simulation = service.simulation();
    this.history = service.history();
    this.commands = service.commands();
    this.slot = slot;
    this.life = life;
    this.node = node;
    this.random = random;
    this.watchRandom = random.split("watches");
  }

  /// Starts making calls at random intervals. A mean of 0 disables the workload.
  public void begin(long meanNanos) {
    if (meanNanos > 0) {
      scheduleCall(meanNanos);
    }
    if (service.usesSimulatedDatabase()) {
      scheduleStateHash();
    }
  }

  /// Hashes the state at the same instants as the other nodes, as `doctor` does.
  private void scheduleStateHash() {
    after(
        STATE_HASH_INTERVAL_NANOS - simulation.now() % STATE_HASH_INTERVAL_NANOS,
        () -> {
          simulation.run(this::hashState);
          scheduleStateHash();
        });
  }

  private void hashState() {
    pendingCallsWithTimers++;
    var _ =
        node.admin()
            .hashState(service.referenceLog().lastIndex(), _ -> {})
            .thenAccept(outcome -> {
              pendingCallsWithTimers--;
              if (!life.isDead() && outcome instanceof Outcome.Committed<StateHash> hashed) {
                service.onStateHashed(slot, hashed.index(), hashed.reply());
              }
            });
  }

  public int pendingCallsWithTimers() {
    return pendingCallsWithTimers;
  }

  /// Stops making calls because the node is closing.
  public void end() {
    ended = true;
  }

  private void scheduleCall(long meanNanos) {
    after(
        random.exponential(meanNanos),
        () -> {
          simulation.run(() -> submit(random.nextInt(3) == 0));
          if (watchRandom.nextInt(8) == 0) {
            simulation.run(this::watch);
          }
          scheduleCall(meanNanos);
        });
  }

  /// Schedules an action in this process, to be skipped if the workload has ended by then.
  private void after(long nanos, Runnable action) {
    simulation.at(
        simulation.now() + nanos,
        new Event(Event.Kind.CLIENT, life) {
          @Override
          public void happen() {
            if (!history.isEnded() && !ended) {
              action.run();
            }
          }
        });
  }

  /// Proposes `count` commands at once, each padded by `paddingBytes` bytes.
  public void write(int count, int paddingBytes) {
    after(0, () -> simulation.run(() -> submitPadded(count, paddingBytes)));
  }

  private void submitPadded(int count, int paddingBytes) {
    for (int i = 0; i < count; i++) {
      commands.pad(paddingBytes);
      submit(false);
    }
    // Cancel the request to pad the next encoded command. If the large command was
    // refused before being encoded, the padding would otherwise enlarge an unrelated one.
    commands.pad(0);
  }

  /// Like [#write], and then requests a snapshot.
  public void writeAndSnapshot(int count, int paddingBytes) {
    after(
        0,
        () ->
            simulation.run(() -> {
              submitPadded(count, paddingBytes);
              pendingCallsWithTimers++;
              var _ = node.snapshot().thenRun(() -> pendingCallsWithTimers--);
            }));
  }

  /// Asks the node to report when voters have applied the latest command, or an entry that does not
  /// exist yet.
  private void watch() {
    if (life.isDead() || !node.isLeader()) {
      return;
    }
    long index = Math.max(1, service.referenceLog().lastIndex() + watchRandom.nextInt(3));
    Reach reach = watchRandom.nextBoolean() ? Reach.MAJORITY : Reach.ALL_VOTERS;
    AppliedIndexWatchChecks.Watch watch =
        history.watches().started(slot, index, reach, NodeSettings.PROPOSAL_TIMEOUT.toNanos());
    CompletableFuture<?> _ =
        node.watch(index, reach)
            .whenComplete((outcome, _) -> {
              if (!life.isDead()) {
                watch.ended(outcome);
              }
            });
  }

  /// Schedules an immediate read in the given mode.
  public void read(ReadMode mode) {
    after(1, () -> simulation.run(() -> submit(history.invoked(slot, mode, random))));
  }

  private void submit(boolean query) {
    submit(history.invokedInAnyMode(slot, query, random));
  }

  private void submit(RecordedCall<C> call) {
    call.setTimeout(NodeSettings.PROPOSAL_TIMEOUT.toNanos());
    CompletableFuture<Outcome<R>> future;
    try {
      future = call.send(node::propose, node::read);
    } catch (Exception | Error thrown) {
      if (!Thrown.isForeign(thrown)) {
        throw thrown;
      }
      history.onEncodeFailed(call); // An OutOfMemoryError in a codec propagates to the caller.
      return;
    }
    history.sent(call);
    long startedAt = simulation.now();
    submitting = true;
    CompletableFuture<?> _ =
        future.whenComplete((outcome, thrown) -> {
          if (!life.isDead()) {
            history.returned(call, outcome, thrown);
            if (call.isQuery() && outcome instanceof Outcome.Committed) {
              service.onReadServed(slot, startedAt, call.mode());
            }
            // Simulate a faulty callback only if the call completes asynchronously. After an
            // immediate refusal the callback runs on the caller's thread, so a fault would not
            // test the node.
            if (!submitting) {
              userCode.called(Seam.CALLBACK);
            }
          }
        });
    submitting = false;
  }
}
