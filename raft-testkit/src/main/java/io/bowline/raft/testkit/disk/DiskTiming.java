package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.simulation.Event;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.StageExecutor;

/** Models one disk's fsync latency: a random delay plus the remainder of any injected stall. */
public final class DiskTiming {
  private final Prng random;
  private final long meanNanos;
  private long stalledUntil;

  public DiskTiming(Prng random, long meanNanos) {
    this.random = random;
    this.meanNanos = meanNanos;
  }

  public void stallUntil(long time) {
    stalledUntil = Math.max(stalledUntil, time);
  }

  public boolean isStalledAt(long now) {
    return stalledUntil > now;
  }

  /** Returns a scheduler that delays each fsync and runs its callback on the calling executor. */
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
      simulation.at(
          began + nextFsyncNanos(began),
          new Event(Event.Kind.DISK, slot) {
            @Override
            public void happen() {
              onDisk.run();
              simulation.observer().forced(began, simulation.now(), slot, false);
              if (!caller.isCancelled()) {
                caller.execute(onCaller);
              }
            }
          });
    };
  }

  private long nextFsyncNanos(long now) {
    return Math.max(0, stalledUntil - now) + meanNanos / 4 + random.exponential(meanNanos);
  }
}
