package io.bowline.raft.systemtests;

import io.bowline.raft.RaftNode;
import io.bowline.raft.examples.counter.Counters.Command;
import io.bowline.raft.examples.counter.Counters.Count;
import io.bowline.raft.fixtures.ClosedLoopDriver;
import io.bowline.raft.fixtures.Pacer;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/// Proposes commands to the node in this process and counts the outcomes. It runs either
/// closed-loop (each caller waits for its outcome) or open-loop (at a fixed rate).
final class StressLoadGenerator implements AutoCloseable {
  private static final Duration TICK = Duration.ofMillis(2);
  private static final long SLACK_NANOS = 1_000_000_000L;

  private final RaftNode<Command, List<Count>> node;
  private final long timeoutNanos;
  private final AtomicLong sent = new AtomicLong();
  private final AtomicLong committed = new AtomicLong();
  private final AtomicLong refused = new AtomicLong();
  private final AtomicLong overloaded = new AtomicLong();
  private final AtomicLong unknown = new AtomicLong();
  private final AtomicLong ended = new AtomicLong();
  private final AtomicLong late = new AtomicLong();
  private final AtomicLong peakPending = new AtomicLong();
  private volatile String limit = "";
  private Runnable stopLoad = () -> {};

  StressLoadGenerator(RaftNode<Command, List<Count>> node, long timeoutNanos) {
    this.node = node;
    this.timeoutNanos = timeoutNanos;
  }

  /// Starts `count` callers, each keeping one command of the given size in flight.
  void startClosedLoop(int count, int bytes) {
    stop();
    Command add = command(bytes);
    ClosedLoopDriver loop = new ClosedLoopDriver(() -> propose(add));
    loop.start(count);
    stopLoad = loop::stop;
  }

  /// Starts proposing commands of the given size at a fixed rate.
  void startOpenLoop(int perSecond, int bytes) {
    stop();
    Command add = command(bytes);
    Pacer pacer =
        Pacer.repeating(
            TICK,
            perSecond,
            () -> {
              var _ = propose(add);
            });
    stopLoad = pacer::close;
  }

  /// Stops proposing. Calls in flight still complete.
  void stop() {
    stopLoad.run();
  }

  private static Command command(int bytes) {
    return new Command("load " + "x".repeat(Math.max(0, bytes - 13)), 1);
  }

  private CompletableFuture<Outcome<List<Count>>> propose(Command add) {
    long number = sent.incrementAndGet();
    peakPending.accumulateAndGet(number - ended.get(), Math::max);
    long startNanos = System.nanoTime();
    return node.propose(add)
        .whenComplete((outcome, _) -> {
          ended.incrementAndGet();
          if (System.nanoTime() - startNanos > timeoutNanos + SLACK_NANOS) {
            late.incrementAndGet();
          }
          recordOutcome(outcome);
        });
  }

  private void recordOutcome(Outcome<?> outcome) {
    if (outcome instanceof Outcome.Committed) {
      committed.incrementAndGet();
    } else if (outcome instanceof Outcome.NotCommitted<?> not) {
      refused.incrementAndGet();
      if (not.refusal() instanceof Refusal.Overloaded over) {
        overloaded.incrementAndGet();
        limit = over.limit();
      }
    } else {
      unknown.incrementAndGet();
    }
  }

  /// Returns the outcome counts as `name=value` pairs for the node's status line.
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
  }
}
