package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.testkit.checks.CheckedCallHistory;
import io.bowline.raft.testkit.checks.RecordedCall;
import io.bowline.raft.testkit.checks.ServiceRunContext;
import io.bowline.raft.testkit.checks.WatchChecks;
import io.bowline.raft.testkit.service.ForeignCode;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.service.SerialCodec;
import io.bowline.raft.testkit.simulation.Event;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.Thrown;
import java.util.concurrent.CompletableFuture;

/**
 * A workload that calls its local node directly. It uses no sessions or retries, so the checks see
 * each outcome exactly as the node reports it.
 */
final class EmbeddedCaller<C, R> {
  private final Simulation simulation;
  private final ServiceRunContext<C, R> service;
  private final CheckedCallHistory<C, R> history;
  private final SerialCodec<C> commands;
  private final int slot;
  private final Life life;
  private final RaftNode<C, R> node;
  private final Prng random;
  private final Prng watching;
  private final ForeignCode foreign;
  private boolean ended;
  private boolean asks;

  EmbeddedCaller(
      ServiceRunContext<C, R> service,
      int slot,
      Life life,
      RaftNode<C, R> node,
      Prng random,
      ForeignCode foreign) {
    this.service = service;
    this.foreign = foreign;
    this.simulation = service.simulation();
    this.history = service.history();
    this.commands = service.commands();
    this.slot = slot;
    this.life = life;
    this.node = node;
    this.random = random;
    this.watching = random.split("watches");
  }

  /** Starts making calls at random intervals. A mean of 0 disables the workload. */
  void begin(long meanNanos) {
    if (meanNanos > 0) {
      askLater(meanNanos);
    }
  }

  /** Stops making calls because the node is closing. */
  void end() {
    ended = true;
  }

  private void askLater(long meanNanos) {
    after(
        random.exponential(meanNanos),
        () -> {
          simulation.run(() -> ask(random.nextInt(3) == 0));
          if (watching.nextInt(8) == 0) {
            simulation.run(this::watch);
          }
          askLater(meanNanos);
        });
  }

  /** Schedules an action in this process, to be skipped if the workload has ended by then. */
  private void after(long nanos, Runnable acts) {
    simulation.at(
        simulation.now() + nanos,
        new Event(Event.Kind.CLIENT, life) {
          @Override
          public void happen() {
            if (!history.isEnded() && !ended) {
              acts.run();
            }
          }
        });
  }

  /**
   * Proposes {@code count} commands, each padded by {@code more} bytes, then requests a snapshot.
   */
  void moveOn(int count, int more) {
    after(
        0,
        () ->
            simulation.run(
                () -> {
                  for (int i = 0; i < count; i++) {
                    commands.pad(more);
                    ask(false);
                  }
                  commands.pad(0); // Clear padding left by a command refused before encoding.
                  CompletableFuture<SnapshotOutcome> unused = node.snapshot();
                }));
  }

  /** Watches the replication of the latest command or of an upcoming entry. */
  private void watch() {
    if (life.isDead() || !node.isLeader()) {
      return;
    }
    long index = Math.max(1, service.ghost().lastIndex() + watching.nextInt(3));
    Reach reach = watching.nextBoolean() ? Reach.MAJORITY : Reach.ALL_VOTERS;
    WatchChecks.Watch watch =
        history.watches().asked(slot, index, reach, ServedGroup.PROPOSAL_TIMEOUT.toNanos());
    CompletableFuture<?> unused =
        node.watch(index, reach)
            .whenComplete(
                (outcome, thrown) -> {
                  if (!life.isDead()) {
                    watch.ended(outcome);
                  }
                });
  }

  /** Schedules an immediate lease read, to probe a lease that may no longer be valid. */
  void readByLease() {
    after(1, () -> simulation.run(() -> ask(history.invoked(slot, ReadMode.lease(), random))));
  }

  private void ask(boolean query) {
    ask(history.invokedInAnyMode(slot, query, random));
  }

  private void ask(RecordedCall<C> call) {
    call.endsWithin(ServedGroup.PROPOSAL_TIMEOUT.toNanos());
    CompletableFuture<Outcome<R>> future;
    try {
      future = call.isQuery() ? node.read(call.value(), call.mode()) : node.propose(call.value());
    } catch (Exception | Error thrown) {
      if (!Thrown.isForeign(thrown)) {
        throw thrown;
      }
      history.neverAsked(call); // An OutOfMemoryError in a codec propagates to the caller.
      return;
    }
    history.sent(call);
    long askedAt = simulation.now();
    asks = true;
    CompletableFuture<?> unused =
        future.whenComplete(
            (outcome, thrown) -> {
              if (!life.isDead()) {
                history.returned(call, outcome, thrown);
                if (call.isQuery() && outcome instanceof Outcome.Committed) {
                  service.read(slot, askedAt, call.mode());
                }
                if (!asks) { // An immediate refusal runs on the caller's thread, not the node's.
                  foreign.called(Seam.CALLBACK);
                }
              }
            });
    asks = false;
  }
}
