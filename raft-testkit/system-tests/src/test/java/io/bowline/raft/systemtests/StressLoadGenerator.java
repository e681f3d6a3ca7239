package io.bowline.raft.systemtests;

import io.bowline.raft.RaftNode;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.examples.fixtures.Pacer;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Proposes commands to the node in this process and counts the outcomes. It runs either closed-loop
 * (each caller waits for its outcome) or open-loop (at a fixed rate).
 */
final class StressLoadGenerator implements AutoCloseable {
  private static final Duration TICK = Duration.ofMillis(2);
  private static final long RETRY_MILLIS = 5;
  private static final long SLACK_NANOS = 1_000_000_000L;

  private final RaftNode<Command, List<Count>> node;
  private final long timeoutNanos;
  private final ScheduledExecutorService scheduler =
      Executors.newSingleThreadScheduledExecutor(
          task -> {
            Thread thread = new Thread(task, "load");
            thread.setDaemon(true);
            return thread;
          });
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong committed = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();
  private final AtomicLong overloaded = new AtomicLong();
  private final AtomicLong unknown = new AtomicLong();
  private final AtomicLong ended = new AtomicLong();
  private final AtomicLong late = new AtomicLong();
  private final AtomicLong peakPending = new AtomicLong();
  private volatile String limit = "";
  private final AtomicInteger generation = new AtomicInteger();
  private @Nullable Pacer pacer;

  StressLoadGenerator(RaftNode<Command, List<Count>> node, long timeoutNanos) {
    this.node = node;
    this.timeoutNanos = timeoutNanos;
  }

  /** Starts {@code count} callers, each keeping one command of the given size in flight. */
  void startClosedLoop(int count, int bytes) {
    stop();
    int ownGeneration = generation.get();
    Command add = command(bytes);
    for (int i = 0; i < count; i++) {
      scheduler.execute(() -> runCaller(ownGeneration, add));
    }
  }

  private void runCaller(int ownGeneration, Command add) {
    while (ownGeneration == generation.get()) {
      boolean[] onThisThread = {true};
      boolean[] again = {false};
      propose(
          add,
          wasCommitted -> {
            if (!wasCommitted) {
              var unused =
                  scheduler.schedule(
                      () -> runCaller(ownGeneration, add), RETRY_MILLIS, TimeUnit.MILLISECONDS);
            } else if (onThisThread[0]) {
              again[0] = true;
            } else {
              runCaller(ownGeneration, add);
            }
          });
      onThisThread[0] = false;
      if (!again[0]) {
        return;
      }
    }
  }

  /** Starts proposing commands of the given size at a fixed rate. */
  void startOpenLoop(int perSecond, int bytes) {
    stop();
    int ownGeneration = generation.get();
    Command add = command(bytes);
    pacer =
        new Pacer(
            TICK,
            due -> {
              for (int i = 0; i < due && ownGeneration == generation.get(); i++) {
                propose(add, wasCommitted -> {});
              }
            });
    pacer.rate(perSecond);
    pacer.start();
  }

  /** Stops proposing. Calls in flight still complete. */
  void stop() {
    generation.incrementAndGet();
    if (pacer != null) {
      pacer.close();
    }
  }

  private static Command command(int bytes) {
    return new Command("load " + "x".repeat(Math.max(0, bytes - 13)), 1);
  }

  private void propose(Command add, Consumer<Boolean> then) {
    long number = sent.incrementAndGet();
    peakPending.accumulateAndGet(number - ended.get(), Math::max);
    long startNanos = System.nanoTime();
    var unused =
        node.propose(add)
            .whenComplete(
                (outcome, failure) -> {
                  ended.incrementAndGet();
                  if (System.nanoTime() - startNanos > timeoutNanos + SLACK_NANOS) {
                    late.incrementAndGet();
                  }
                  then.accept(recordOutcome(outcome));
                });
  }

  private boolean recordOutcome(Outcome<?> outcome) {
    if (outcome instanceof Outcome.Committed) {
      committed.incrementAndGet();
      return true;
    }
    if (outcome instanceof Outcome.NotCommitted<?> not) {
      refused.incrementAndGet();
      if (not.refusal() instanceof Refusal.Overloaded over) {
        overloaded.incrementAndGet();
        limit = over.limit();
      }
      return false;
    }
    unknown.incrementAndGet();
    return false;
  }

  /** Returns the outcome counts as {@code name=value} pairs for the node's status line. */
  String report() {
    return " sent="
        + sent
        + " committed="
        + committed
        + " refused="
        + refused
        + " overloaded="
        + overloaded
        + " limit="
        + limit
        + " unknown="
        + unknown
        + " pending="
        + (sent.get() - ended.get())
        + " mostPending="
        + peakPending
        + " late="
        + late;
  }

  @Override
  public void close() {
    stop();
    scheduler.shutdownNow();
  }
}
