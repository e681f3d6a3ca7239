package io.bowline.raft.systemtests;

import java.io.IOException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;

/// Collects the counts and the first failure of a chaos run, and provides its waits. A failure on
/// any thread interrupts the thread that created the monitor, so that the run ends at once.
/// Thread-safe.
final class ChaosMonitor {
  /// Limits every wait. It is far above the expected times, because the machine may be busy.
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final long POLL_MILLIS = 250;

  /// A condition to wait for. It may also take a step towards that condition.
  interface Condition {
    /// Returns why the condition does not hold, or empty if it does.
    Optional<String> obstacle() throws IOException, InterruptedException;
  }

  private final Thread owner = Thread.currentThread();
  private final long startNanos = System.nanoTime();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final Map<String, Long> counts = new ConcurrentSkipListMap<>();

  static Optional<String> unless(boolean holds, Object obstacle) {
    return holds ? Optional.empty() : Optional.of(obstacle.toString());
  }

  void fail(Throwable cause) {
    if (failure.compareAndSet(null, cause)) {
      owner.interrupt();
    }
  }

  Optional<Throwable> failure() {
    return Optional.ofNullable(failure.get());
  }

  /// Polls the condition until it holds. Throws [AssertionError] after [#TIMEOUT].
  void await(String goal, Condition condition) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    for (var obstacle = condition.obstacle();
        obstacle.isPresent();
        obstacle = condition.obstacle()) {
      if (System.nanoTime() - deadline > 0) {
        throw new AssertionError(
            "waited " + TIMEOUT.toSeconds() + " s for " + goal + ": " + obstacle.get());
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  void count(String event) {
    count(event, 1);
  }

  void count(String event, long times) {
    counts.merge(event, times, Long::sum);
  }

  long countOf(String event) {
    return counts.getOrDefault(event, 0L);
  }

  Map<String, Long> counts() {
    return new TreeMap<>(counts);
  }

  Duration elapsed() {
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /// Prints a line of progress, with the time of day as in the hosts' logs.
  void print(String text) {
    System.out.printf(
        "%tT %5d s  %s%n", LocalTime.now(ZoneId.systemDefault()), elapsed().toSeconds(), text);
  }
}
