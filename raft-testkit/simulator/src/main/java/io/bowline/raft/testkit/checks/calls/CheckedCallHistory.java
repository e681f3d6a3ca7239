package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.checks.coverage.CallCoverage;
import io.bowline.raft.testkit.checks.model.PauseTracker;
import io.bowline.raft.testkit.checks.model.ReferenceLog;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.OverloadLimitCoverage;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.workload.SyntheticService;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Records all client calls of a run and checks each outcome against the [ReferenceLog] as it
/// arrives. Every call must complete exactly once, with an [Outcome], within its timeout.
public final class CheckedCallHistory<C, R> {
  /// The state of a call as its client sees it.
  public enum State {
    PENDING,
    COMMITTED,
    REFUSED,
    UNKNOWN,
    ABANDONED
  }

  /// Bytes that a log entry needs in addition to its command: the entry header and the client
  /// session header.
  private static final long HEADER_BYTES = 92;

  private final Simulation simulation;
  private final ServiceRunContext<C, R> service;
  private final ReferenceLog<C, R> referenceLog;
  private final ReplyOrderChecks<C, R> order;
  private final List<RecordedCall<C>> calls = new ArrayList<>();
  private final ReadModeGenerator readModes;
  private final AppliedIndexWatchChecks watches;
  private final TypedQueryChecks typedQueries;
  private final AvailabilityChecks availability;
  private long bytes;
  private final PauseTracker pauses;
  private long position;
  private final InFlightCallCounter inFlight;
  private int firstPending;
  private boolean ended;
  private final ClientRequestGenerator<C> requestGenerator;
  private long countedFrom;
  private long successCount;
  private long maxCalls = Long.MAX_VALUE;
  private @Nullable FaultFreeCallListener faultFreeListener;

  CheckedCallHistory(ServiceRunContext<C, R> service) {
    this.simulation = service.simulation();
    this.service = service;
    this.referenceLog = service.referenceLog();
    this.availability = new AvailabilityChecks(simulation);
    this.pauses = new PauseTracker(simulation);
    this.order = new ReplyOrderChecks<>(simulation, referenceLog, pauses);
    this.inFlight = new InFlightCallCounter(simulation);
    this.requestGenerator =
        new ClientRequestGenerator<>(service.application(), service.generatorModel());
    this.readModes =
        new ReadModeGenerator(
            simulation.random("read modes of " + service.group()),
            service.application() instanceof SyntheticService);
    this.typedQueries = new TypedQueryChecks(simulation, order, readModes);
    inFlight.alsoHold(typedQueries::pendingCalls);
    this.watches = new AppliedIndexWatchChecks(simulation, inFlight, pauses);
  }

  /// Sets the listener that checks calls made during a fault-free phase.
  public void observe(FaultFreeCallListener checks) {
    faultFreeListener = checks;
  }

  public List<RecordedCall<C>> calls() {
    return calls;
  }

  /// Converts a recorded call to the client's view of it.
  // The cast is safe because this history holds only replies of type R.
  @SuppressWarnings("unchecked")
  ClientCall<C, R> toClientCall(RecordedCall<C> call) {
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

  /// Returns the slot of the machine that made the call. Serials number the calls from 1.
  public int callerOf(long serial) {
    return calls.get((int) serial - 1).slot;
  }

  /// Returns the simulated time at which the call started.
  public long requestedAt(long serial) {
    return calls.get((int) serial - 1).invoked;
  }

  /// Numbers an event that is ordered among the starts and completions of all calls.
  long nextPosition() {
    return ++position;
  }

  /// Stops clients from making new calls.
  public void end() {
    ended = true;
  }

  /// Allows one more call after [#end], unless the limit on calls has been reached.
  public void allowLastCall() {
    ended = false;
    maxCalls = Math.min(maxCalls, calls.size() + 1L);
  }

  public boolean isEnded() {
    return ended || calls.size() >= maxCalls;
  }

  /// Counts, for the simulator's coverage report, the commands that committed without their client
  /// learning of it.
  public void recordCoverage(Marks marks) {
    for (RecordedCall<C> call : calls) {
      if (!call.isQuery() && referenceLog.indexOf(call.serial) != 0) {
        marks.hitIf(call.state == State.UNKNOWN, CallCoverage.CALL_UNKNOWN_COMMITTED);
        marks.hitIf(call.state == State.ABANDONED, CallCoverage.CALL_ABANDONED_COMMITTED);
      }
    }
  }

  /// Resets [#successCount()], so that it counts only successful calls that start from now on.
  public void resetSuccessCount() {
    countedFrom = calls.size();
    successCount = 0;
  }

  public long successCount() {
    return successCount;
  }

  /// Limits the total number of calls in the run.
  public void limit(long operations) {
    maxCalls = operations;
  }

  public ClientRequestGenerator<C> requestGenerator() {
    return requestGenerator;
  }

  public ReadModeGenerator readModes() {
    return readModes;
  }

  public AppliedIndexWatchChecks watches() {
    return watches;
  }

  public AvailabilityChecks availability() {
    return availability;
  }

  public TypedQueryChecks typedQueries() {
    return typedQueries;
  }

  /// How many calls have no outcome yet.
  public int pending() {
    return inFlight.count();
  }

  public InFlightCallCounter inFlight() {
    return inFlight;
  }

  /// Returns the bytes that the calls take in the log if each is appended once.
  public long bytes() {
    return bytes;
  }

  /// Returns the number of calls in the given state.
  public long count(State state) {
    return calls.stream().filter(call -> call.state == state).count();
  }

  /// Generates and records a call. Falls back to a command if the service has no queries.
  public RecordedCall<C> invoked(int slot, boolean query, Prng random) {
    long serial = calls.size() + 1L;
    return invoked(slot, requestGenerator.next(query, random, serial), serial);
  }

  /// Generates and records a query in the given read mode, or the closest mode that the service
  /// allows.
  public RecordedCall<C> invoked(int slot, ReadMode mode, Prng random) {
    long serial = calls.size() + 1L;
    Request<C> request = requestGenerator.next(true, random, serial);
    return invoked(
        slot, request, serial, request.query() ? readModes.allowed(mode) : ReadMode.linearizable());
  }

  /// Generates and records a call. A query gets a random read mode; see [RecordedCall#mode()].
  public RecordedCall<C> invokedInAnyMode(int slot, boolean query, Prng random) {
    long serial = calls.size() + 1L;
    Request<C> request = requestGenerator.next(query, random, serial);
    return invoked(
        slot,
        request,
        serial,
        request.query() ? readModes.next(order.newest()) : ReadMode.linearizable());
  }

  public RecordedCall<C> invoked(int slot, Request<C> request, long serial) {
    return invoked(slot, request, serial, ReadMode.linearizable());
  }

  /// Records the start of a call. The read mode applies only to queries.
  public RecordedCall<C> invoked(int slot, Request<C> request, long serial, ReadMode mode) {
    RecordedCall<C> call =
        new RecordedCall<>(
            serial,
            request,
            slot,
            simulation.now(),
            order.acknowledged(),
            ++position,
            service.commands());
    call.mode = mode;
    call.mayBeStale = mode instanceof ReadMode.AtLeast || mode instanceof ReadMode.AtMostOld;
    call.frozenBefore = pauses.frozen(slot);
    call.termBefore = simulation.marks().newestTerm;
    call.powerCutsBefore = simulation.marks().cutsOfAll;
    calls.add(call);
    inFlight.started();
    if (faultFreeListener != null && order.canBeServed(mode)) {
      FaultFreeCallListener.Kind read =
          mode.needsLeader()
              ? FaultFreeCallListener.Kind.READ
              : FaultFreeCallListener.Kind.READ_NEARBY;
      call.faultFreeCall =
          faultFreeListener.onCallStarted(
              request.query() ? read : FaultFreeCallListener.Kind.WRITE, slot);
    }
    return call;
  }

  /// Records that the call's request has been encoded and sent.
  public void sent(RecordedCall<C> call) {
    long length = HEADER_BYTES + service.commands().lastLength();
    bytes += length;
    call.bytes = length;
    inFlight.sent(length);
    if (call.faultFreeCall != null) {
      call.faultFreeCall.sent();
    }
  }

  /// Starts checking the latency and outcome of a call without adding it to this history. Those
  /// checks apply only while no faults are injected; at other times this method returns `null`.
  public FaultFreeCallListener.@Nullable TrackedCall trackIfFaultFree(
      FaultFreeCallListener.Kind kind, int slot) {
    return faultFreeListener == null ? null : faultFreeListener.onCallStarted(kind, slot);
  }

  /// Checks that a retry of an acknowledged command returned the same index and reply.
  public void returnedAgain(RecordedCall<C> call, @Nullable Outcome<R> outcome) {
    if (outcome != null && asApplied(call, outcome) instanceof Outcome.Committed<R> done) {
      referenceLog.acknowledged(call.serial, done.index(), call.value(), done.reply());
    }
  }

  /// Marks everything that a crashed client was waiting for as abandoned, so that no outcome is
  /// expected.
  public void abandoned(int slot) {
    watches.abandoned(slot);
    for (RecordedCall<C> call : calls) {
      if (call.slot == slot && call.state == State.PENDING) {
        end(call, State.ABANDONED);
      }
    }
  }

  /// Returns the pauses of the callers' machines, which extend the deadlines of their calls.
  public PauseTracker pauses() {
    return pauses;
  }

  /// Checks the deadlines of pending calls. Runs periodically to detect calls that never return.
  public void checkDeadlines() {
    watches.checkDeadlines();
    while (firstPending < calls.size() && calls.get(firstPending).state != State.PENDING) {
      firstPending++;
    }
    for (RecordedCall<C> call : calls.subList(firstPending, calls.size())) {
      if (call.state == State.PENDING) {
        requireInTime(call);
      }
    }
  }

  /// Checks that a closed node has completed every call made to it, including waits for an index to
  /// be applied.
  public void requireAllCompleted(int slot) {
    watches.requireAllCompleted(slot);
    typedQueries.requireAllCompleted(slot);
    checkDeadlines();
    for (RecordedCall<C> call : calls.subList(firstPending, calls.size())) {
      if (call.state == State.PENDING && call.slot == slot) {
        throw simulation.failure(
            "CLOSED_TELLS_ALL", call + " is still pending after its node closed");
      }
    }
  }

  private void requireInTime(RecordedCall<C> call) {
    long took = pauses.runningNanos(call.slot, call.invoked, call.frozenBefore);
    if (call.timeoutNanos != Long.MAX_VALUE && PauseTracker.isLate(took, call.timeoutNanos)) {
      throw simulation.failure(
          "ENDS_IN_TIME",
          call
              + " took "
              + took / 1e9
              + " s, but its timeout is "
              + call.timeoutNanos / 1e9
              + " s");
    }
  }

  /// Records that the request was never sent because encoding it failed.
  public void onEncodeFailed(RecordedCall<C> call) {
    end(call, State.REFUSED);
    if (!call.isQuery()) {
      referenceLog.refused(call.serial);
    }
  }

  /// Turns the outcome of a command that its handler rejected into a commit, and returns any other
  /// outcome unchanged. Such a command has its place in the log, so the checks of order apply to
  /// it.
  public Outcome<R> asApplied(RecordedCall<C> call, Outcome<R> outcome) {
    R reply =
        outcome instanceof Outcome.NotCommitted<R> not
            ? referenceLog.rejection(call.serial, not.refusal())
            : null;
    return reply == null
        ? outcome
        : new Outcome.Committed<>(order.bootstrapId(), referenceLog.indexOf(call.serial), reply);
  }

  public void returned(
      RecordedCall<C> call, @Nullable Outcome<R> reported, @Nullable Throwable exception) {
    if (reported == null || exception != null) {
      throw simulation.failure("THREE_OUTCOMES", call + " ended with " + exception);
    }
    Outcome<R> outcome = asApplied(call, reported);
    if (call.state != State.PENDING) {
      throw simulation.failure(
          "THREE_OUTCOMES", call + " completed a second time, with " + outcome);
    }
    requireInTime(call);
    availability.onOutcome(call, outcome);
    if (call.faultFreeCall != null) {
      call.faultFreeCall.ended(outcome);
    }
    if (faultFreeListener != null && call.mode.needsLeader()) {
      faultFreeListener.ended(call.slot, call.isQuery(), call.invoked, outcome);
    }
    if (outcome instanceof Outcome.Committed<R> done) {
      call.index = done.index();
      call.reply = done.reply();
      end(call, State.COMMITTED);
      order.checkReply(call, done);

    } else if (outcome instanceof Outcome.NotCommitted<R> not) {
      end(call, State.REFUSED);
      OverloadLimitCoverage.refused(simulation.marks(), not.refusal());
      order.checkRefusal(call, not.refusal());
      if (!call.isQuery()) {
        referenceLog.refused(call.serial);
      }
    } else {
      end(call, State.UNKNOWN);
    }
  }

  private void end(RecordedCall<C> call, State state) {
    if (call.faultFreeCall != null) {
      call.faultFreeCall.dropped();
    }
    call.state = state;
    call.returned = simulation.now();
    call.returnPosition = ++position;
    inFlight.ended(call.bytes);
    if (simulation.isObserved()) {
      String text = call.request.toString();
      String outcome = state + (call.reply == null ? "" : " at " + call.index + ": " + call.reply);
      simulation.observer().call(call.invoked, call.returned, call.slot, text, outcome);
    }
    successCount +=
        state == State.COMMITTED && !call.mayBeStale && call.serial > countedFrom ? 1 : 0;
    Marks marks = simulation.marks();
    boolean otherTerm = call.termBefore != marks.newestTerm;
    boolean cut = call.powerCutsBefore != marks.cutsOfAll;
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
