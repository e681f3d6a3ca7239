package io.bowline.raft.testkit;

import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;

/// Measures write unavailability by writing continuously through the client.
final class WriteGapMeter {
  private static final Duration PAUSE = Duration.ofMillis(2);

  private final SimulatedCluster cluster;
  private final SimulatedService<String, String> diary;

  WriteGapMeter(SimulatedCluster cluster, SimulatedService<String, String> diary) {
    this.cluster = cluster;
    this.diary = diary;
  }

  /// Writes for the given time and returns the longest gap between acknowledgements. Every write
  /// must succeed.
  Duration longestGapIn(Duration time) {
    Simulation simulation = cluster.cluster().simulation();
    long end = simulation.now() + time.toNanos();
    long longest = 0;
    while (simulation.now() < end) {
      long before = simulation.now();
      cluster.letPass(PAUSE);
      diary.write("x");
      longest = Math.max(longest, simulation.now() - before);
    }
    return Duration.ofNanos(longest);
  }
}
