package io.bowline.raft.testkit.overload;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.engine.Prng;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;

/// Callers that arrive at random, whether or not the earlier ones have been served.
final class Callers {
  private static final Duration RESUBMIT_DELAY = Duration.ofMillis(100);

  /// The callers that arrived during one period.
  static final class Period {
    int arrived;
    int served;
    int failed;

    boolean hasEnded() {
      return served + failed == arrived;
    }

    @Override
    public String toString() {
      return served + " of " + arrived + " served";
    }
  }

  private final BusyGroup group;
  private final Prng random;
  private final int tries;
  private Period period = new Period();
  private double perSecond;

  /// Each caller makes up to `tries` calls, and is served if one succeeds.
  Callers(BusyGroup group, String name, double perSecond, int tries) {
    this.group = group;
    this.random = group.simulation.random(name);
    this.perSecond = perSecond;
    this.tries = tries;
  }

  /// Adds a stream of arrivals at the current rate.
  void keepCalling(Supplier<CompletableFuture<Outcome<Integer>>> call) {
    group.after(
        Duration.ofNanos(random.exponential((long) (1e9 / perSecond))),
        () -> {
          period.arrived++;
          attempt(call, period, tries);
          keepCalling(call);
        });
  }

  /// Like [#keepCalling], with a virtual thread for each call. The simulation stands still until
  /// that thread blocks, and then checks on it periodically.
  void keepBlocking(Callable<Outcome<Integer>> call) {
    keepCalling(() -> {
      FutureTask<Outcome<Integer>> task = new FutureTask<>(call);
      CompletableFuture<Outcome<Integer>> outcome = new CompletableFuture<>();
      poll(Thread.startVirtualThread(task), () -> outcome.complete(task.resultNow()));
      return outcome;
    });
  }

  @SuppressWarnings("ThreadPriorityCheck") // A thread does not signal that it has blocked.
  private void poll(Thread caller, Runnable onEnd) {
    while (caller.isAlive() && caller.getState() != Thread.State.WAITING) {
      Thread.yield();
    }
    if (caller.isAlive()) {
      group.after(RESUBMIT_DELAY, () -> poll(caller, onEnd));
    } else {
      onEnd.run();
    }
  }

  void setRate(double callsPerSecond) {
    perSecond = callsPerSecond;
  }

  /// Runs the simulation, and returns the callers that arrived meanwhile.
  Period runFor(Duration span) {
    Period counted = new Period();
    period = counted;
    group.simulation.run(span);
    period = new Period();
    return counted;
  }

  /// Runs the simulation until the period's callers have ended, and returns the share served.
  double awaitServedShare(Period counted) {
    while (!counted.hasEnded()) {
      group.simulation.run(RESUBMIT_DELAY);
    }
    return (double) counted.served / counted.arrived;
  }

  private void attempt(
      Supplier<CompletableFuture<Outcome<Integer>>> call, Period counted, int triesLeft) {
    var _ =
        call.get()
            .thenAccept(outcome -> {
              if (outcome.hasReply()) {
                counted.served++;
              } else if (triesLeft == 1) {
                counted.failed++;
              } else {
                group.after(RESUBMIT_DELAY, () -> attempt(call, counted, triesLeft - 1));
              }
            });
  }
}
