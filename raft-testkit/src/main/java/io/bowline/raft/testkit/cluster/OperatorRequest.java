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
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Simulation;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One membership change requested by a simulated operator. The request goes to the current leader
 * and is retried with the same expected membership index, across leader changes, until its outcome
 * is known.
 */
public final class OperatorRequest {
  private static final long PAUSE_NANOS = 150_000_000L;

  /**
   * Election timeouts allowed beyond the request's own timeout, for an entry to commit or the
   * leader to step down.
   */
  private static final int TIMEOUTS = 4;

  private static final Set<Reason> ELSEWHERE_OR_LATER =
      EnumSet.of(
          Reason.NOT_LEADER, Reason.NOT_READY, Reason.NOT_SERVED, Reason.RUNNING, Reason.DISK_FULL);
  private static final Set<Reason> NOT_YET =
      EnumSet.of(Reason.NOT_REACHED, Reason.NOT_CAUGHT_UP, Reason.NO_QUORUM);

  private final Cluster cluster;
  private final Simulation simulation;
  private final RequestedMembershipChange wish;
  private final Duration within;
  private Consumer<MembershipOutcome> then = outcome -> {};
  private @Nullable Call call;
  private @Nullable MembershipOutcome outcome;
  private boolean insists;
  private boolean asksOnce;
  private boolean ended;

  private long notBefore;

  /**
   * The latest term in which an attempt with an unknown outcome may have appended an entry; 0 if
   * none.
   */
  private long uncertainTerm;

  /** One attempt on one process, with the time since which no fault has delayed that process. */
  private static final class Call {
    final SimulatedNode machine;
    final Life life;
    long runsSince;

    Call(SimulatedNode machine, Life life, long now) {
      this.machine = machine;
      this.life = life;
      this.runsSince = now;
    }
  }

  OperatorRequest(Cluster cluster, RequestedMembershipChange wish, Duration within) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.wish = wish;
    this.within = within;
  }

  /** Adds a callback for the final outcome. It runs in a simulator event, outside any node. */
  public OperatorRequest then(Consumer<MembershipOutcome> next) {
    then = then.andThen(next);
    return this;
  }

  /** Enables retries when nodes are unreachable or have not caught up. */
  public OperatorRequest insist() {
    insists = true;
    return this;
  }

  /** Disables retries, whatever the outcome of the attempt. */
  public void givesUp() {
    asksOnce = true;
  }

  /** Delays the next attempt by {@code nanos}. */
  public void waitFor(long nanos) {
    notBefore = simulation.now() + nanos;
  }

  /** Makes one attempt now, without retries. */
  public void askOnce() {
    asksOnce = true;
    ask();
  }

  public RequestedMembershipChange wish() {
    return wish;
  }

  /**
   * Returns the final outcome, or null if it is pending or the node crashed and retries are
   * disabled.
   */
  public @Nullable MembershipOutcome outcome() {
    return outcome;
  }

  public boolean isEnded() {
    return ended;
  }

  /** Returns whether the change can still take effect. */
  boolean mayHappen() {
    return !ended || (uncertainTerm > 0 && uncertainTerm >= cluster.protocol().committedTerm());
  }

  void lookLater(long nanos) {
    simulation.world(simulation.now() + nanos, -1, "operator", this::look);
  }

  private void look() {
    if (call != null && call.life.isDead()) {
      call = null;
      uncertainTerm = simulation.marks().newestTerm;
      if (asksOnce) {
        ended = true;
      }
    }
    if (ended) {
      return;
    }
    if (call != null) {
      requireInTime(call);
    } else if (simulation.now() >= notBefore) {
      ask();
    }
    lookLater(PAUSE_NANOS);
  }

  private void requireInTime(Call open) {
    SimulatedNode machine = open.machine;
    SimulatedEnvironment world = machine.environment();
    if (machine.standstill().isOn()
        || machine.foreign().misbehaves()
        || (world != null && world.stands())) {
      open.runsSince = simulation.now();
    }
    long most = within.toNanos() * 11 / 10 + TIMEOUTS * machine.settings().electionTimeoutNanos();
    if (simulation.now() - open.runsSince > most) {
      throw simulation.failure(
          "WISH_ENDS_IN_TIME",
          cluster.id(machine.slot())
              + " has not answered "
              + wish
              + " within "
              + most / 1e9
              + " s");
    }
  }

  private void ask() {
    int leader = cluster.leaderSlot();
    SimulatedNode machine = leader < 0 ? null : cluster.node(leader);
    RaftNode<?, ?> node = machine == null ? null : machine.node();
    Life life = machine == null ? null : machine.life();
    if (machine == null || node == null || life == null) {
      return;
    }
    Call mine = new Call(machine, life, simulation.now());
    call = mine;

    wish.askOf(leader);
    trace(leader, "operator requests " + wish);
    simulation.run(
        () -> {
          CompletableFuture<?> unused =
              ask(node.admin())
                  .whenComplete(
                      (told, thrown) -> {
                        if (!life.isDead()) {
                          simulation.world(
                              simulation.now(),
                              leader,
                              "operator receives outcome",
                              () -> told(mine, told, thrown));
                        }
                      });
        });
  }

  private CompletableFuture<MembershipOutcome> ask(RaftAdmin plain) {
    RaftAdmin admin = plain.within(within);
    admin = wish.readIndex() < 0 ? admin : admin.at(wish.readIndex());
    return (wish.isForced() ? admin.forced() : admin).change(wish.changes());
  }

  private void trace(int slot, String what) {
    if (simulation.trace().isWritten()) {
      simulation.trace().line(simulation.now(), slot, what);
    }
  }

  private void told(Call mine, @Nullable MembershipOutcome told, @Nullable Throwable thrown) {
    if (told == null) {
      throw simulation.failure("THREE_OUTCOMES", wish + " completed exceptionally: " + thrown);
    }
    trace(mine.machine.slot(), "membership change outcome: " + told);
    cluster.operators().checks().told(wish, told);
    if (call != mine) {
      return;
    }
    call = null;
    MembershipCoverageRecorder.told(cluster, wish, mine.machine.slot(), told, uncertainTerm > 0);
    if (told instanceof Unknown unknown) {
      uncertainTerm = simulation.marks().newestTerm;
      if (wish.readIndex() < 0 && unknown.readIndex() >= 0) {
        wish.wasRead(unknown.readIndex());
      }
    }
    if (asksOnce || !isAskedAgain(told)) {
      end(told);
    }
  }

  private boolean isAskedAgain(MembershipOutcome told) {
    if (!(told instanceof Refused no)) {
      return told instanceof Unknown;
    }
    boolean isGone =
        no.reason() == Reason.SAME_DIRECTORY && wish.readIndex() >= 0 && replacesWhatIsGone();
    return isGone
        || ELSEWHERE_OR_LATER.contains(no.reason())
        || (insists && NOT_YET.contains(no.reason()));
  }

  /**
   * Returns whether the replica being replaced is gone. The leader may briefly believe otherwise,
   * because the replica answered recently.
   */
  private boolean replacesWhatIsGone() {
    return wish.base().members().stream()
        .anyMatch(old -> wish.adds(old.id()) && !cluster.protocol().foundings().isThere(old));
  }

  private void end(MembershipOutcome told) {
    ended = true;
    outcome = told;
    if (uncertainTerm == 0) {
      wish.end();
    } else if (told instanceof Done || told instanceof Conflict) {
      uncertainTerm = 0;
    }
    then.accept(told);
  }
}
