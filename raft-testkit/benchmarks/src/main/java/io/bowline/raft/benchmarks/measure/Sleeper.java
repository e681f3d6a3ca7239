package io.bowline.raft.benchmarks.measure;

import java.util.concurrent.locks.LockSupport;

/// Sleeps for the full duration, even after an early wake-up.
public final class Sleeper {
  private Sleeper() {}

  public static void seconds(double span) {
    long end = System.nanoTime() + (long) (span * 1e9);
    for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }
}
