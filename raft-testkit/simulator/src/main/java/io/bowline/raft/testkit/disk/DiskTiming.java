package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.engine.StageExecutor;
import java.util.LinkedHashMap;
import java.util.Map;

/// Models one disk's fsync latency: a random delay plus the remainder of any injected stall.
public final class DiskTiming {
  private final Prng random;
  private final long meanNanos;
  private long stalledUntil;

  /// The pending fsyncs that a stall delays, each with the action that schedules it again.
  private final Map<Event, Runnable> stalledFsyncs = new LinkedHashMap<>();

  public DiskTiming(Prng random, long meanNanos) {
    this.random = random;
    this.meanNanos = meanNanos;
  }

  public void stallUntil(long time) {
    stalledUntil = Math.max(stalledUntil, time);
  }

  /// Ends any stall now, also for the fsyncs that are already waiting.
  public void endStall() {
    stalledUntil = 0;
    stalledFsyncs.keySet().forEach(Event::cancel);
    stalledFsyncs.values().forEach(Runnable::run);
    stalledFsyncs.clear();
  }

  public boolean isStalledAt(long now) {
    return stalledUntil > now;
  }

  /// Returns a scheduler that delays each fsync and runs its callback on the calling executor.
  public SimulatedDisk.Scheduler fsyncScheduler(Simulation simulation, int slot) {
    return (onDisk, onCaller) -> {
      StageExecutor caller = simulation.running();
      // The node is still starting, so there is no executor to call back on. Complete the fsync
      // immediately.
      if (caller == null) {
        onDisk.run();
        onCaller.run();
        return;
      }
      long began = simulation.now();
      schedule(
          simulation,
          slot,
          () -> {
            onDisk.run();
            simulation.observer().forced(began, simulation.now(), slot, false);
            if (!caller.isCancelled()) {
              caller.execute(onCaller);
            }
          });
    };
  }

  private void schedule(Simulation simulation, int slot, Runnable completion) {
    Event fsync =
        new Event(Event.Kind.DISK, slot) {
          @Override
          public void happen() {
            stalledFsyncs.remove(this);
            completion.run();
          }
        };
    long now = simulation.now();
    if (isStalledAt(now)) {
      stalledFsyncs.put(fsync, () -> schedule(simulation, slot, completion));
    }
    simulation.at(now + nextFsyncNanos(now), fsync);
  }

  private long nextFsyncNanos(long now) {
    return Math.max(0, stalledUntil - now) + meanNanos / 4 + random.exponential(meanNanos);
  }
}
