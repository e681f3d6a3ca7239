package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.DeadlineTimer;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.service.LeaderService;
import io.bowline.raft.runtime.state.StateStore;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Proposes the state machine's tick when its earliest timer is due (protocol.md rule 41).
///
/// 1. After each batch, the leader's apply stage asks the state machine for its next deadline, and
///    passes it to the Raft stage if it has changed.
/// 2. The Raft stage waits until the leader's replicated clock reaches the deadline. It uses its
///    own timer, because the core's timer stops while the group is quiescent.
/// 3. A thread of the apply pool proposes the tick, because the codec is user code and the callback
///    executor may be busy. Only one tick is in flight at a time.
///
/// Nothing here affects safety, because the state machine compares the times itself.
///
/// Owned by the Raft stage, except for [#onBatchApplied] and its two fields.
final class TickScheduler implements LeaderService {
  private static final long MILLI = 1_000_000L;
  private static final long MIN_TICK_INTERVAL_NANOS = 10 * MILLI;
  private static final long RETRY_NANOS = 100 * MILLI;
  private static final long STUCK_INTERVAL_NANOS = 1_000 * MILLI;

  /// After this many ticks for one deadline, a faulty apply is likelier than a burst of timers.
  private static final int MAX_FAST_TICKS_PER_DEADLINE = 10_000;

  /// Bounds the idle time that is not in the log, which a restart of all members would lose.
  private static final long RECORD_TIME_INTERVAL_NANOS = 60_000 * MILLI;

  /// The deadline of a state machine without timers.
  private static final long NONE = -1;

  /// A deadline that is pending but never reached, because replicated time ends before it.
  private static final long UNREACHABLE = EntryId.MAX_NUMBER + 1;

  private static final String NEXT_DEADLINE = "nextDeadline";

  private final Mailbox mailbox;
  private final NodeLoop loop;
  private final LongPredicate leads;
  private final StateStore store;
  private final FailureTracker failures;
  private final GuardedEnvironment environment;
  private final Callable<OptionalLong> nextDeadline;
  private final LongFunction<CompletableFuture<? extends Outcome<?>>> proposeTick;
  private final DeadlineTimer timer;

  // The last values that the apply stage passed on. Owned by that stage.
  private long reportedTerm;
  private long reportedDeadline;

  /// The term in which the state machine named [#deadline].
  private long term;

  /// The earliest deadline in replicated time, or [#NONE].
  private long deadline = NONE;

  /// The number of ticks that committed without changing [#deadline].
  private int ineffectiveTicks;

  private boolean tickInFlight;

  // Times on the local clock.
  private long nextTickAt;
  private long recordTimeAt;

  /// Creates the scheduler.
  ///
  /// @param proposeTick proposes the tick in the given term
  TickScheduler(
      GuardedEnvironment environment,
      Mailbox mailbox,
      NodeLoop loop,
      LongPredicate leads,
      StateStore store,
      Callable<OptionalLong> nextDeadline,
      LongFunction<CompletableFuture<? extends Outcome<?>>> proposeTick) {
    this.mailbox = mailbox;
    this.loop = loop;
    this.leads = leads;
    this.store = store;
    this.failures = environment.guard().failures();
    this.environment = environment;
    this.nextDeadline = nextDeadline;
    this.proposeTick = proposeTick;
    this.timer = new DeadlineTimer(environment, mailbox::execute, this::advance);
    this.nextTickAt = environment.nanoTime();
  }

  @Override
  public void onBatchApplied(long ledTerm) {
    long next = askStateMachine();
    if (next != reportedDeadline || ledTerm != reportedTerm) {
      reportedDeadline = next;
      reportedTerm = ledTerm;
      mailbox.execute(() -> setDeadline(ledTerm, next));
    }
  }

  private long askStateMachine() {
    try {
      OptionalLong next = nextDeadline.call();
      failures.clear(Work.TICK, NEXT_DEADLINE);
      return next.isEmpty() ? NONE : Math.clamp(next.getAsLong(), 0, UNREACHABLE);
    } catch (Exception | Error e) {
      if (!store.onReadFailed(e)) {
        environment.guard().reportException("the state machine's nextDeadline", e);
      }
      failures.record(Work.TICK, NEXT_DEADLINE, ExceptionRedactor.redact(e));
      reportedTerm = 0; // the Raft stage must clear the failure if the node no longer leads
      return UNREACHABLE; // the periodic no-op then causes another call
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's nextDeadline");
    }
  }

  private void setDeadline(long ledTerm, long next) {
    if (deadline == NONE || ledTerm != term) {
      recordTimeAt = environment.nanoTime() + RECORD_TIME_INTERVAL_NANOS;
    }
    term = ledTerm;
    deadline = next;
    ineffectiveTicks = 0;
    advance();
  }

  @Override
  public void onRoleChanged() {
    if (!leads.test(term)) {
      stop();
    }
  }

  @Override
  public void stop() {
    deadline = NONE;
    timer.cancel();
    failures.clear(Work.TICK);
    failures.clear(Work.TICK, NEXT_DEADLINE);
  }

  /// Does whatever is due, and arms the timer for the next step.
  private void advance() {
    if (deadline == NONE || !leads.test(term)) {
      stop();
      return;
    }
    long now = environment.nanoTime();
    if (now - recordTimeAt >= 0) {
      recordTimeAt = now + RECORD_TIME_INTERVAL_NANOS;
      mailbox.post(new Input.RecordTime());
    }
    long wait = recordTimeAt - now;
    if (!tickInFlight) {
      long untilTick = Math.max(deadline - loop.replicatedTimeAt(now), nextTickAt - now);
      if (untilTick <= 0) {
        startTick(now);
      } else {
        wait = Math.min(wait, untilTick);
      }
    }
    timer.fireBy(now + wait);
  }

  private void startTick(long now) {
    tickInFlight = true;
    nextTickAt = now + MIN_TICK_INTERVAL_NANOS;
    long tickTerm = term;
    long tickDeadline = deadline;
    environment
        .executor(NodeEnvironment.Stage.APPLY)
        .execute(() -> propose(tickTerm, tickDeadline));
  }

  private void propose(long tickTerm, long tickDeadline) {
    CompletableFuture<? extends Outcome<?>> outcome;
    try {
      outcome = proposeTick.apply(tickTerm);
    } catch (RuntimeException | Error e) {
      outcome = CompletableFuture.failedFuture(e);
    }
    CompletableFuture<?> _ =
        outcome.whenComplete(
            (result, failure) -> mailbox.execute(() -> onTickEnded(tickDeadline, result, failure)));
  }

  /// A committed tick's effect is already known, because outcomes follow their batch's report.
  private void onTickEnded(
      long tickDeadline, @Nullable Outcome<?> outcome, @Nullable Throwable failure) {
    tickInFlight = false;
    if (failure != null) {
      slowDown("the tick cannot be proposed, so timers fire only with other commands", failure);
    } else if (outcome instanceof Outcome.NotCommitted<?> refused
        && refused.refusal() instanceof Refusal.Invalid invalid) {
      slowDown(
          "the tick is refused, so timers fire only with other commands",
          new IllegalStateException(invalid.toString()));
    } else if (!(outcome instanceof Outcome.Committed)) {
      nextTickAt = environment.nanoTime() + RETRY_NANOS;
    } else if (deadline != tickDeadline) {
      failures.clear(Work.TICK);
    } else if (++ineffectiveTicks >= MAX_FAST_TICKS_PER_DEADLINE) {
      slowDown(
          "ticks do not change an overdue deadline. Unless very many timers share it, apply fails"
              + " to fire a timer whose deadline is at or before timeNanos()",
          new IllegalStateException("nextDeadline keeps returning " + deadline));
    }
    advance();
  }

  private void slowDown(String warning, Throwable cause) {
    nextTickAt = environment.nanoTime() + STUCK_INTERVAL_NANOS;
    failures.record(Work.TICK, warning + ": " + FailureTracker.describe(cause));
    environment.guard().reportFailure(warning, cause);
  }
}
