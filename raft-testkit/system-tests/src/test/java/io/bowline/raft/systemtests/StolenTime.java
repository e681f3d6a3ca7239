package io.bowline.raft.systemtests;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

/// Records, for each second, the share of the CPU time that a hypervisor gave to other machines.
/// Such time can raise a latency tenfold, so two periods are comparable only without it. A stall of
/// the nodes themselves is not stolen time. Thread-safe.
final class StolenTime implements AutoCloseable {
  private static final Path STATISTICS = Path.of("/proc/stat");

  /// The first line counts ticks in eight states, of which the last is stolen time.
  private static final int STATES = 8;

  private static final double TOLERATED_SHARE = 0.05;

  private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
  private final long originNanos = System.nanoTime();

  /// The stolen share of each interval, by the interval's end in nanoseconds since the origin.
  private final NavigableMap<Long, Double> shares = new TreeMap<>();

  private long[] previousTicks = readTicks();

  StolenTime() {
    var _ = sampler.scheduleAtFixedRate(this::sample, 1, 1, TimeUnit.SECONDS);
  }

  private static long[] readTicks() {
    if (!Files.exists(STATISTICS)) {
      return new long[STATES];
    }
    try {
      return Arrays.stream(Files.readAllLines(STATISTICS).getFirst().split(" +", -1))
          .skip(1)
          .limit(STATES)
          .mapToLong(Long::parseLong)
          .toArray();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private synchronized void sample() {
    long[] ticks = readTicks();
    long all = Arrays.stream(ticks).sum() - Arrays.stream(previousTicks).sum();
    long stolen = ticks[STATES - 1] - previousTicks[STATES - 1];
    shares.put(System.nanoTime() - originNanos, (double) stolen / Math.max(1, all));
    previousTicks = ticks;
  }

  /// Returns a test of whether a [System#nanoTime] between `nanos` and now lies in an undisturbed
  /// second. The least disturbed quarter of the seconds always counts as undisturbed.
  synchronized LongPredicate undisturbedSince(long nanos) {
    sample();
    NavigableMap<Long, Double> period = new TreeMap<>(shares.tailMap(nanos - originNanos));
    double[] sorted = period.values().stream().mapToDouble(share -> share).sorted().toArray();
    double limit = Math.max(TOLERATED_SHARE, sorted[sorted.length / 4]);
    return time -> {
      Map.Entry<Long, Double> second = period.ceilingEntry(time - originNanos);
      return second != null && second.getValue() <= limit;
    };
  }

  @Override
  public void close() {
    sampler.shutdownNow();
  }
}
