package io.bowline.raft.systemtests;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// Checks that the use of a resource levels off. The lowest of the recent samples must not exceed
/// the highest sample in the first half of the run by more than a tolerance. A burst therefore
/// passes, and so does a cache that fills early, but steady growth fails in a long enough run.
final class ResourceTrend {
  static final int RECENT_SAMPLES = 10;

  /// With fewer samples, the first half is still warming up, and only the ceiling is checked.
  static final int MIN_SAMPLES = 3 * RECENT_SAMPLES;

  private final String name;
  private final long tolerance;
  private final long ceiling;
  private final List<Long> samples = new ArrayList<>();

  ResourceTrend(String name, long tolerance, long ceiling) {
    this.name = name;
    this.tolerance = tolerance;
    this.ceiling = ceiling;
  }

  /// Adds a sample, and throws [AssertionError] if the use has not levelled off.
  void add(long sample) {
    samples.add(sample);
    if (sample > ceiling) {
      throw new AssertionError(name + " is " + sample + ", above its ceiling of " + ceiling);
    }
    if (samples.size() >= MIN_SAMPLES && recentLow() > earlyPeak() + tolerance) {
      throw new AssertionError(name + " keeps growing: " + samples);
    }
  }

  private long earlyPeak() {
    return Collections.max(samples.subList(0, (samples.size() + 1) / 2));
  }

  private long recentLow() {
    return Collections.min(
        samples.subList(Math.max(0, samples.size() - RECENT_SAMPLES), samples.size()));
  }

  String latest() {
    return name + " " + samples.getLast();
  }

  String summary() {
    return samples.size() < MIN_SAMPLES
        ? "%s: at most %d, under its ceiling of %d; %d samples are too few to show a trend"
            .formatted(name, Collections.max(samples), ceiling, samples.size())
        : "%s levels off: at most %d in the first half, %d overall, and as low as %d in the last %d of %d samples"
            .formatted(
                name,
                earlyPeak(),
                Collections.max(samples),
                recentLow(),
                RECENT_SAMPLES,
                samples.size());
  }
}
