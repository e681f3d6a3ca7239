package io.bowline.raft.runtime.call;

import io.bowline.raft.model.CommandTooLargeException;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.runtime.call.AttemptResult.Answered;
import io.bowline.raft.runtime.call.AttemptResult.Failed;
import io.bowline.raft.runtime.call.AttemptResult.Unusable;
import io.bowline.raft.runtime.call.CallStore.ReadyCall;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.WakeupTimer;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.runtime.service.LeaderService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.IntSupplier;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Performs the calls of one call table while the node leads.
///
/// 1. After each batch, [CallSelector] offers the calls of the table's queue whose turn it is.
/// 2. Each attempt runs the application's function on a thread of its own. The thread is
///    interrupted at the timeout and at the end of the term, but the attempt lasts until the
///    function returns.
/// 3. If the node then leads, it proposes the result or the failure until that commits or the term
///    ends. The state machine completes the call, or queues it again after a delay.
/// 4. The attempt's slot is then free.
///
/// A call has at most one attempt on this node, so a function that hangs takes only one slot. A
/// call whose result cannot be stored stays in the queue, which is read only once in each term.
///
/// The heap holds only the attempts, so a new leader simply starts at the front of the queue.
/// Nothing here affects safety, because the state machine ignores a repeated or late outcome.
///
/// Iterations run one at a time on the apply pool. Other threads only post events.
public final class CallDispatcher extends Actor implements LeaderService {
  /// The application's function for one call table, and its limits.
  public interface Performer {
    String table();

    int maxConcurrent();

    Duration timeout();

    /// Runs the function and the codecs on the calling thread. Never throws.
    ///
    /// @param call supplies the call, whose count of failures can grow during the attempt
    AttemptResult attempt(Supplier<ReadyCall> call);

    /// Returns the delay before the next attempt, if the function's exception names one.
    OptionalInt requestedDelayMillis(Throwable failure);
  }

  /// The parts of a node that the dispatcher uses. All are thread-safe.
  ///
  /// @param leads tests whether the node leads a term
  /// @param leaderships returns the proposer for a term
  public record Node(
      LongPredicate leads,
      IntSupplier featureLevel,
      LongFunction<BuiltInCommand.Proposer> leaderships) {}

  /// How often time limits are checked, refused outcomes are proposed again, and the status is
  /// updated.
  private static final long CHECK_INTERVAL_NANOS = 100_000_000L;

  private static final int FIRST_BACK_OFF_MILLIS = 1_000;
  private static final int MAX_DOUBLINGS = 6;

  /// A later call may reuse the key.
  private record CallId(String key, long startIndex) {
    CallId(ReadyCall call) {
      this(call.key(), call.startIndex());
    }
  }

  private final Node node;
  private final Performer performer;
  private final String table;
  private final GuardedEnvironment environment;
  private final CallSelector selector;
  private final CallFailureReporter reporter;
  private final RandomGenerator jitter;
  private final WakeupTimer timer;
  private final CompletableFuture<@Nullable Void> stopped = new CompletableFuture<>();

  /// Holds at most two events for each slot.
  private final Queue<Runnable> events = new ConcurrentLinkedQueue<>();

  /// The latest term in which the node, as the leader, applied an entry of that term.
  private volatile long readyTerm;

  /// Whether the queue, the slots or the leadership may have changed since the queue was read.
  private volatile boolean isStale;

  private volatile boolean stopping;

  /// The term for which calls are performed, or 0.
  private long term;

  /// The attempts that hold a slot, including those of earlier terms that have not returned.
  private final Map<CallId, Attempt> attempts = new LinkedHashMap<>();

  /// The proposals to repeat at the next check.
  private final List<Runnable> refused = new ArrayList<>();

  public CallDispatcher(
      Node node, CallStore store, Performer performer, GuardedEnvironment environment) {
    super(environment.executor(Stage.APPLY));
    this.node = node;
    this.performer = performer;
    this.table = performer.table();
    this.environment = environment;
    this.selector = new CallSelector(store, table, performer.maxConcurrent());
    this.reporter = new CallFailureReporter(store, table, environment.guard());
    this.jitter = environment.random("back-off of " + table);
    this.timer = new WakeupTimer(environment, CHECK_INTERVAL_NANOS, this::wake);
  }

  /// Completes after the node has stopped and all attempts have been interrupted.
  public CompletableFuture<@Nullable Void> stopped() {
    return stopped;
  }

  @Override
  public void onBatchApplied(long ledTerm) {
    readyTerm = ledTerm;
    refresh();
  }

  @Override
  public void onRoleChanged() {
    refresh();
  }

  @Override
  public void stop() {
    stopping = true;
    refresh();
  }

  private void refresh() {
    isStale = true;
    wake();
  }

  private void post(Runnable event) {
    events.add(event);
    wake();
  }

  @Override
  public boolean hasWork() {
    return isStale || timer.isDue() || !events.isEmpty();
  }

  @Override
  public void runIteration() {
    boolean wasStale = isStale;
    isStale = false;
    // Read this first: a node that is stopping leads no term, so the last step ends all attempts.
    boolean isLastStep = stopping;
    long ready = readyTerm;
    long led = node.leads().test(ready) ? ready : 0;
    if (led != term || isLastStep) {
      switchTerm(led);
    }
    if (isLastStep) {
      timer.cancel();
      retire(() -> stopped.complete(null));
      return;
    }
    int usedSlots = attempts.size();
    for (Runnable event = events.poll(); event != null; event = events.poll()) {
      event.run();
    }
    boolean isCheckDue = timer.resetIfDue();
    if (isCheckDue) {
      check();
    }
    boolean hasChanged = wasStale || attempts.size() < usedSlots;
    // Reading the queue is the most costly step, even if it finds nothing.
    if (term != 0
        && (hasChanged || isCheckDue)
        && selector.offerCalls(environment.nanoTime(), this::take)) {
      isStale = true;
    }
    if (!attempts.isEmpty()
        || attempts.size() < usedSlots
        || (term != 0 && (wasStale || selector.isPausing()))) {
      timer.arm();
    }
  }

  private void switchTerm(long led) {
    term = led;
    selector.rewind();
    refused.clear();
    for (Attempt attempt : List.copyOf(attempts.values())) {
      if (attempt.hasReturned) {
        attempt.end(false);
      } else {
        attempt.interrupt.run();
      }
    }
    reporter.onTermChanged();
  }

  private void check() {
    List<Runnable> due = List.copyOf(refused);
    refused.clear();
    due.forEach(Runnable::run);
    int hung = 0;
    for (Attempt attempt : attempts.values()) {
      hung += attempt.checkDeadline() ? 1 : 0;
    }
    reporter.update(
        term != 0,
        hung,
        call -> selector.hasPassed(call) && !attempts.containsKey(new CallId(call)));
  }

  /// Returns false if the call must wait, because an outcome that may end it is being proposed.
  private boolean take(ReadyCall call) {
    CallId id = new CallId(call);
    Attempt earlier = attempts.get(id);
    if (earlier == null) {
      Attempt attempt = new Attempt(call);
      attempt.interrupt = environment.startBlocking("call-" + table, attempt::run);
      attempts.put(id, attempt);
      selector.acquire(call);
    } else if (earlier.hasReturned) {
      return false;
    } else {
      earlier.call =
          new ReadyCall(
              id.key(), id.startIndex(), call.attempt(), earlier.call.request(), call.position());
    }
    return true;
  }

  /// Chooses the delay that a failure's entry carries, so that no rule for it is replicated.
  private int delayMillis(Throwable failure, int earlierFailures) {
    if (node.featureLevel().getAsInt() < CallOutcome.DELAY_FEATURE_LEVEL) {
      return CallOutcome.NO_DELAY;
    }
    OptionalInt named = performer.requestedDelayMillis(failure);
    if (named.isPresent()) {
      return named.getAsInt();
    }
    // Without jitter, calls that failed together would return together.
    int backOff = FIRST_BACK_OFF_MILLIS << Math.min(earlierFailures, MAX_DOUBLINGS);
    return jitter.nextInt(backOff / 2, backOff + 1);
  }

  /// Handles a failed read of the queue, which the next check repeats.
  @Override
  public void onFailure(Throwable cause) {
    timer.arm();
    reporter.onReadFailed(cause);
  }

  /// One execution of the function. Only [#run] is called outside an iteration.
  private final class Attempt {
    /// The call for which the slot was taken.
    private final ReadyCall started;

    /// The call as it was last read. Another leader may have counted failures since the start.
    private volatile ReadyCall call;

    private final long deadline = environment.nanoTime() + performer.timeout().toNanos();
    private Runnable interrupt = () -> {};
    private boolean hasTimedOut;
    private boolean hasReturned;

    Attempt(ReadyCall call) {
      this.started = call;
      this.call = call;
    }

    void run() {
      AttemptResult result = performer.attempt(() -> call);
      post(() -> onReturned(result));
    }

    /// Interrupts the function at its deadline. Returns whether it has ignored that.
    boolean checkDeadline() {
      boolean isHung = hasTimedOut && !hasReturned;
      if (!hasTimedOut && !hasReturned && environment.nanoTime() - deadline >= 0) {
        hasTimedOut = true;
        interrupt.run();
      }
      return isHung;
    }

    private void onReturned(AttemptResult ended) {
      hasReturned = true;
      if (term == 0) {
        end(false);
        return;
      }
      switch (ended) {
        case Answered(Payload result, Throwable failure) -> {
          propose(result, CallOutcome.NO_DELAY, failure != null);
          if (failure == null) {
            reporter.onSucceeded();
          } else {
            reporter.onFailed(call, failure, describe(failure), true);
          }
        }
        case Failed(Throwable cause) -> {
          propose(null, delayMillis(cause, call.attempt()), true);
          reporter.onFailed(call, cause, describe(cause), false);
        }
        case Unusable(Throwable cause, String error) -> park(cause, error);
      }
    }

    private String describe(Throwable failure) {
      return hasTimedOut
          ? "an attempt exceeded its timeout of " + performer.timeout()
          : ExceptionRedactor.redact(failure);
    }

    private void propose(@Nullable Payload result, int delayMillis, boolean hasFailed) {
      var outcome =
          new CallOutcome(
              table, call.key(), call.startIndex(), call.attempt(), result, delayMillis);
      CompletableFuture<? extends Outcome<?>> proposal;
      try {
        proposal = node.leaderships().apply(term).proposeBuiltIn(outcome.toCommand());
      } catch (CommandTooLargeException e) {
        park(e, "the result is too large: " + e.getMessage());
        return;
      }
      CompletableFuture<?> _ =
          proposal.whenComplete((ended, _) ->
              post(() -> {
                if (ended instanceof Outcome.Committed) {
                  end(hasFailed);
                } else if (equals(attempts.get(new CallId(started)))) {
                  refused.add(() -> propose(result, delayMillis, hasFailed));
                }
              }));
    }

    private void park(Throwable cause, String error) {
      end(false);
      reporter.onUnusableResult(call.position(), cause, error);
    }

    /// Does nothing if the end of a term has ended the attempt already.
    void end(boolean hasFailed) {
      if (attempts.remove(new CallId(started), this)) {
        selector.release(started, hasFailed, environment.nanoTime());
      }
    }
  }
}
