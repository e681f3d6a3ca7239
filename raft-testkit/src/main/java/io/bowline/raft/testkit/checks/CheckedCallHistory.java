package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.checks.coverage.CallCoverage;
import io.bowline.raft.testkit.checks.model.PauseTracker;
import io.bowline.raft.testkit.checks.model.ReferenceLog;
import io.bowline.raft.testkit.network.LimitCoverage;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.service.Ledger;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records all client calls of a run and checks each outcome against the {@link ReferenceLog} as it
 * arrives. Every call must complete exactly once, with an {@link Outcome}, within its timeout.
 */
public final class CheckedCallHistory<C, R> {
  /** The state of a call as its client sees it. */
  public enum State {
    PENDING,
    COMMITTED,
    REFUSED,
    UNKNOWN,
    ABANDONED
  }

  /** Combined size of the entry frame header and the session header. */
  private static final long HEADER_BYTES = 92;

  private final Simulation simulation;
  private final ServiceRunContext<C, R> service;
  private final ReferenceLog<C, R> ghost;
  private final ReplyOrderChecks<C, R> order;
  private final List<RecordedCall<C>> calls = new ArrayList<>();
  private final ReadModeGenerator modes;
  private final WatchChecks watches;
  private long bytes;
  private final PauseTracker still;
  private long position;
  private final InFlightCallCounter underWay;
  private int firstPending;
  private boolean ended;
  private final ClientRequestGenerator<C> questions;
  private long countedFrom;
  private long counted;
  private long mostCalls = Long.MAX_VALUE;
  private @Nullable FaultFreeCallListener calm;

  CheckedCallHistory(ServiceRunContext<C, R> service) {
    this.simulation = service.simulation();
    this.service = service;
    this.ghost = service.ghost();
    this.still = new PauseTracker(simulation);
    this.order = new ReplyOrderChecks<>(simulation, ghost, still);
    this.underWay = new InFlightCallCounter(simulation);
    this.questions = new ClientRequestGenerator<>(service.application());
    this.modes =
        new ReadModeGenerator(
            simulation.random("read modes of " + service.group()),
            service.application() instanceof Ledger);
    this.watches = new WatchChecks(simulation, underWay, still);
  }

  /** Sets the listener that checks calls made during a fault-free phase. */
  public void observe(FaultFreeCallListener checks) {
    calm = checks;
  }

  public List<RecordedCall<C>> calls() {
    return calls;
  }

  /** Converts a recorded call to the client's view of it. */
  @SuppressWarnings("unchecked") // only replies of this service are kept
  ClientCall<C, R> told(RecordedCall<C> call) {
    ClientCall.Ending ending =
        switch (call.state) {
          case COMMITTED -> ClientCall.Ending.ACKNOWLEDGED;
          case REFUSED -> ClientCall.Ending.REFUSED;
          case PENDING, UNKNOWN, ABANDONED -> ClientCall.Ending.UNKNOWN;
        };
    @Nullable R reply = (R) call.reply;
    return new ClientCall<>(
        call.request, call.slot, call.invoked, call.returned, ending, call.index, reply);
  }

  /** Returns the slot of the machine that made the call. Serials number the calls from 1. */
  public int askerOf(long serial) {
    return calls.get((int) serial - 1).slot;
  }

  /** Stops clients from making new calls. */
  public void end() {
    ended = true;
  }

  public boolean isEnded() {
    return ended || calls.size() >= mostCalls;
  }

  /** Records coverage points for commands that committed without their client learning of it. */
  public void countMarks(Marks marks) {
    for (RecordedCall<C> call : calls) {
      if (!call.isQuery() && ghost.indexOf(call.serial) != 0) {
        marks.hitIf(call.state == State.UNKNOWN, CallCoverage.CALL_UNKNOWN_COMMITTED);
        marks.hitIf(call.state == State.ABANDONED, CallCoverage.CALL_ABANDONED_COMMITTED);
      }
    }
  }

  /** Resets {@link #counted()}, so that it counts only successful calls that start from now on. */
  public void countFromNow() {
    countedFrom = calls.size();
    counted = 0;
  }

  public long counted() {
    return counted;
  }

  /** Limits the total number of calls in the run. */
  public void limit(long operations) {
    mostCalls = operations;
  }

  public ClientRequestGenerator<C> questions() {
    return questions;
  }

  public ReadModeGenerator modes() {
    return modes;
  }

  public WatchChecks watches() {
    return watches;
  }

  /** How many calls have no outcome yet. */
  public int pending() {
    return underWay.count();
  }

  public InFlightCallCounter underWay() {
    return underWay;
  }

  /** Returns an upper bound on the bytes of the log entries that the calls have produced. */
  public long bytes() {
    return bytes;
  }

  /** Returns the number of calls in the given state. */
  public long count(State state) {
    return calls.stream().filter(call -> call.state == state).count();
  }

  /** Generates and records a call. Falls back to a command if the service has no queries. */
  public RecordedCall<C> invoked(int slot, boolean query, Prng random) {
    long serial = calls.size() + 1L;
    return invoked(slot, questions.next(query, random, serial), serial);
  }

  /**
   * Generates and records a query in the given read mode, or the closest mode that the service
   * allows.
   */
  public RecordedCall<C> invoked(int slot, ReadMode mode, Prng random) {
    long serial = calls.size() + 1L;
    Request<C> request = questions.next(true, random, serial);
    return invoked(
        slot, request, serial, request.query() ? modes.allowed(mode) : ReadMode.linearizable());
  }

  /**
   * Generates and records a call. A query gets a random read mode; see {@link RecordedCall#mode()}.
   */
  public RecordedCall<C> invokedInAnyMode(int slot, boolean query, Prng random) {
    long serial = calls.size() + 1L;
    Request<C> request = questions.next(query, random, serial);
    return invoked(
        slot,
        request,
        serial,
        request.query() ? modes.next(order.newest()) : ReadMode.linearizable());
  }

  public RecordedCall<C> invoked(int slot, Request<C> request, long serial) {
    return invoked(slot, request, serial, ReadMode.linearizable());
  }

  /** Records the start of a call. The read mode applies only to queries. */
  public RecordedCall<C> invoked(int slot, Request<C> request, long serial, ReadMode mode) {
    RecordedCall<C> call =
        new RecordedCall<>(
            serial, request, slot, simulation.now(), order.acknowledged(), ++position);
    call.mode = mode;
    call.mayBeStale = mode instanceof ReadMode.AtLeast || mode instanceof ReadMode.AtMostOld;
    call.frozenBefore = still.frozen(slot);
    call.termBefore = simulation.marks().newestTerm;
    call.cutsBefore = simulation.marks().cutsOfAll;
    calls.add(call);
    service.commands().serial(serial);
    underWay.asked();
    if (calm != null && order.canBeServed(mode)) {
      FaultFreeCallListener.Kind read =
          mode.needsLeader()
              ? FaultFreeCallListener.Kind.READ
              : FaultFreeCallListener.Kind.READ_NEARBY;
      call.inCalm = calm.asked(request.query() ? read : FaultFreeCallListener.Kind.WRITE, slot);
    }
    return call;
  }

  /** Records that the call's request has been encoded and sent. */
  public void sent(RecordedCall<C> call) {
    long length = HEADER_BYTES + service.commands().lastLength();
    bytes += length;
    call.bytes = length;
    underWay.sent(length);
    if (call.inCalm != null) {
      call.inCalm.sent();
    }
  }

  /**
   * Applies the fault-free phase's limits to a call outside this history. Returns {@code null}
   * outside such a phase.
   */
  public FaultFreeCallListener.@Nullable Asked inCalm(FaultFreeCallListener.Kind kind, int slot) {
    return calm == null ? null : calm.asked(kind, slot);
  }

  /** Checks that a retry of an acknowledged command returned the same index and reply. */
  public void returnedAgain(RecordedCall<C> call, @Nullable Outcome<R> outcome) {
    if (outcome instanceof Outcome.Committed<R> done) {
      ghost.acknowledged(call.serial, done.index(), call.value(), done.reply());
    }
  }

  /** Marks the pending calls and watches of a crashed client as abandoned. */
  public void abandoned(int slot) {
    watches.abandoned(slot);
    for (RecordedCall<C> call : calls) {
      if (call.slot == slot && call.state == State.PENDING) {
        end(call, State.ABANDONED);
      }
    }
  }

  /** Returns the pauses of the callers' machines, which extend the deadlines of their calls. */
  public PauseTracker still() {
    return still;
  }

  /** Checks the deadlines of pending calls. Runs periodically to detect calls that never return. */
  public void census() {
    watches.census();
    while (firstPending < calls.size() && calls.get(firstPending).state != State.PENDING) {
      firstPending++;
    }
    for (RecordedCall<C> call : calls.subList(firstPending, calls.size())) {
      if (call.state == State.PENDING) {
        requireInTime(call);
      }
    }
  }

  /** Checks that a closed node has completed all of its calls and watches. */
  public void requireAllTold(int slot) {
    watches.requireAllTold(slot);
    census();
    for (RecordedCall<C> call : calls.subList(firstPending, calls.size())) {
      if (call.state == State.PENDING && call.slot == slot) {
        throw simulation.failure(
            "CLOSED_TELLS_ALL", call + " is still pending after its node closed");
      }
    }
  }

  private void requireInTime(RecordedCall<C> call) {
    long took = still.ran(call.slot, call.invoked, call.frozenBefore);
    if (call.within != Long.MAX_VALUE && PauseTracker.isLate(took, call.within)) {
      throw simulation.failure(
          "ENDS_IN_TIME",
          call + " took " + took / 1e9 + " s, but its timeout is " + call.within / 1e9 + " s");
    }
  }

  /** Records that the request was never sent because encoding it failed. */
  public void neverAsked(RecordedCall<C> call) {
    end(call, State.REFUSED);
    if (!call.isQuery()) {
      ghost.refused(call.serial);
    }
  }

  public void returned(
      RecordedCall<C> call, @Nullable Outcome<R> outcome, @Nullable Throwable exception) {
    if (outcome == null || exception != null) {
      throw simulation.failure("THREE_OUTCOMES", call + " ended with " + exception);
    }
    if (call.state != State.PENDING) {
      throw simulation.failure(
          "THREE_OUTCOMES", call + " completed a second time, with " + outcome);
    }
    requireInTime(call);
    if (call.inCalm != null) {
      call.inCalm.ended(outcome);
    }
    if (calm != null && call.mode.needsLeader()) {
      calm.ended(call.slot, call.isQuery(), call.invoked, outcome);
    }
    if (outcome instanceof Outcome.Committed<R> done) {
      call.index = done.index();
      call.reply = done.reply();
      end(call, State.COMMITTED);
      order.require(call, done);

    } else if (outcome instanceof Outcome.NotCommitted<R> not) {
      end(call, State.REFUSED);
      LimitCoverage.refused(simulation.marks(), not.refusal());
      order.refused(call, not.refusal());
      if (!call.isQuery()) {
        ghost.refused(call.serial);
      }
    } else {
      end(call, State.UNKNOWN);
    }
  }

  private void end(RecordedCall<C> call, State state) {
    if (call.inCalm != null) {
      call.inCalm.dropped();
    }
    call.state = state;
    call.returned = simulation.now();
    call.answered = ++position;
    underWay.ended(call.bytes);
    if (simulation.isObserved()) {
      String text = call.request.toString();
      String outcome = state + (call.reply == null ? "" : " at " + call.index + ": " + call.reply);
      simulation.observer().call(call.invoked, call.returned, call.slot, text, outcome);
    }
    counted += state == State.COMMITTED && !call.mayBeStale && call.serial > countedFrom ? 1 : 0;
    Marks marks = simulation.marks();
    boolean otherTerm = call.termBefore != marks.newestTerm;
    boolean cut = call.cutsBefore != marks.cutsOfAll;
    if (state == State.COMMITTED) {
      marks.hit(call.isQuery() ? CallCoverage.QUERY_ANSWERED : CallCoverage.CALL_COMMITTED);
      marks.hitIf(
          otherTerm,
          call.isQuery() ? CallCoverage.QUERY_ACROSS_LEADERS : CallCoverage.CALL_ACROSS_LEADERS);
      marks.hitIf(cut, CallCoverage.CALL_ACROSS_POWER_CUT_OF_ALL);
      marks.hitIf(
          call.returned - call.invoked > 5_000_000_000L, CallCoverage.CALL_OVER_FIVE_SECONDS);
    } else if (state == State.REFUSED) {
      marks.hit(call.isQuery() ? CallCoverage.QUERY_REFUSED : CallCoverage.CALL_REFUSED);
    } else {
      marks.hit(
          state == State.UNKNOWN ? CallCoverage.CALL_UNKNOWN : CallCoverage.CLIENT_CRASHED_WAITING);
    }
  }
}
