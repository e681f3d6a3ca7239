package io.bowline.raft.testkit.cluster.settings;

import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.simulation.StorageLayout;
import org.jspecify.annotations.Nullable;

/// The host-level configuration that all nodes of a cluster share.
///
/// @param layout how the hosts store their groups
/// @param quiesceAfterNanos how long a group must be idle before it quiesces, or 0 for never
/// @param scrubPauseNanos the pause before each pass of the scrubber
/// @param rebuilds whether hosts rebuild corrupt directories from their peers. No operator then
///   changes the membership or replaces a disk
/// @param compareNanos the longest time between two comparisons of the replicas' replies
/// @param autopilot whether hosts run autopilot, and the operator only edits lists and runs pods
public record HostSettings(
    StorageLayout layout,
    long quiesceAfterNanos,
    long scrubPauseNanos,
    boolean rebuilds,
    long compareNanos,
    boolean autopilot) {
  private static final long MILLI = 1_000_000;
  private static final long DEFAULT_SCRUB_PAUSE = 10_000 * MILLI;
  private static final long DEFAULT_COMPARE_INTERVAL = 60_000 * MILLI;

  /// The shortest pause with which the idle cost is checked. It lasts for two of that check's 2 s
  /// intervals, even on a fast clock, so it always contains a whole one. With a shorter pause, the
  /// passes can keep falling across the boundaries between the intervals.
  public static final long MIN_SCRUB_PAUSE = 4_500 * MILLI;

  /// Returns settings that resemble the library's defaults for the layout.
  public static HostSettings defaults(StorageLayout layout) {
    return new HostSettings(
        layout,
        layout == StorageLayout.HOST_DIRECTORY ? 1_000 * MILLI : 0,
        DEFAULT_SCRUB_PAUSE,
        false,
        DEFAULT_COMPARE_INTERVAL,
        false);
  }

  /// Draws random settings. The idle time is often short, so that groups quiesce between calls.
  ///
  /// @param layout the layout, which then has its default features; or null to draw everything
  public static HostSettings draw(Prng random, @Nullable StorageLayout layout) {
    long idleNanos = random.logUniform(MILLI, 1_000 * MILLI);
    if (layout != null) {
      return new HostSettings(
          layout,
          layout == StorageLayout.HOST_DIRECTORY ? idleNanos : 0,
          DEFAULT_SCRUB_PAUSE,
          false,
          DEFAULT_COMPARE_INTERVAL,
          false);
    }
    boolean sharesLog = random.nextInt(4) == 0;
    boolean quiesces = random.nextInt(4) == 0;
    return new HostSettings(
        sharesLog ? StorageLayout.HOST_DIRECTORY : StorageLayout.GROUP_DIRECTORY,
        quiesces ? idleNanos : 0,
        random.nextInt(4) == 0 ? MIN_SCRUB_PAUSE : DEFAULT_SCRUB_PAUSE,
        false,
        random.logUniform(100 * MILLI, DEFAULT_COMPARE_INTERVAL),
        false);
  }

  /// Returns whether a campaign turns rebuilding on for the seed: for one seed in six.
  public static boolean rebuildsIn(long seed) {
    return new Prng(seed).split("rebuilds").nextInt(6) == 0;
  }

  /// Returns a copy with rebuilding on and frequent scrubbing.
  ///
  /// @param fixed the layout, or null to choose each half of the time
  public HostSettings withRebuilding(Prng random, @Nullable StorageLayout fixed) {
    StorageLayout drawn =
        random.nextBoolean() ? StorageLayout.HOST_DIRECTORY : StorageLayout.GROUP_DIRECTORY;
    long pause =
        random.nextBoolean() ? MIN_SCRUB_PAUSE : random.logUniform(500 * MILLI, 2_000 * MILLI);
    return new HostSettings(
        fixed == null ? drawn : fixed, quiesceAfterNanos, pause, true, compareNanos, false);
  }

  HostSettings withAutopilot() {
    return new HostSettings(layout, quiesceAfterNanos, scrubPauseNanos, false, compareNanos, true);
  }

  public boolean sharesLog() {
    return layout == StorageLayout.HOST_DIRECTORY;
  }

  public boolean quiesces() {
    return quiesceAfterNanos > 0;
  }
}
