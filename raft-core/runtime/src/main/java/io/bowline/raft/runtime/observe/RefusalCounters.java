package io.bowline.raft.runtime.observe;

import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Counts refused requests by reason. Any thread may count; the Raft stage publishes the metrics.
public final class RefusalCounters {
  private static final List<Class<?>> KINDS = List.of(Refusal.class.getPermittedSubclasses());

  /// The metric tag for each refusal type, such as `not_leader`.
  private static final List<String> REASONS =
      KINDS.stream()
          .map(kind ->
              kind.getSimpleName().replaceAll("(?<=.)([A-Z])", "_$1").toLowerCase(Locale.ROOT))
          .toList();

  private static final long EVENT_INTERVAL_NANOS = 1_000_000_000L;

  /// The number of refusals for one reason since startup, and the most recent one.
  public record Total(String reason, long count, Refusal last) {}

  private final AtomicLongArray counts = new AtomicLongArray(KINDS.size());
  private final AtomicReferenceArray<@Nullable Refusal> last =
      new AtomicReferenceArray<>(KINDS.size());
  private final EventFeed events;
  private final LongSupplier clock;
  private volatile boolean dirty;

  // Owned by the Raft stage.
  private final long[] published = new long[KINDS.size()];
  private final Map<Integer, LogThrottle> throttles = new TreeMap<>();

  public RefusalCounters(EventFeed events, LongSupplier clock) {
    this.events = events;
    this.clock = clock;
  }

  /// Counts one refusal.
  public void count(Refusal refusal) {
    int kind = KINDS.indexOf(refusal.getClass());
    last.lazySet(kind, refusal);
    counts.incrementAndGet(kind);
    dirty = true;
  }

  /// Returns the total for each reason that has occurred.
  public List<Total> totals() {
    List<Total> totals = new ArrayList<>();
    for (int kind = 0; kind < KINDS.size(); kind++) {
      long count = counts.get(kind);
      if (count > 0) {
        totals.add(new Total(REASONS.get(kind), count, Objects.requireNonNull(last.get(kind))));
      }
    }
    return totals;
  }

  /// Publishes the refusals counted since the last call. Called once per loop iteration.
  public void publishMetrics(NodeMetrics metrics) {
    if (dirty) {
      dirty = false;
      for (int kind = 0; kind < REASONS.size(); kind++) {
        long count = counts.get(kind);
        if (count > published[kind]) {
          metrics.countRefusals(REASONS.get(kind), count - published[kind]);
          published[kind] = count;
          publishEvent(kind);
        }
      }
    }
  }

  private void publishEvent(int kind) {
    if (events.hasSubscribers()
        && throttles
                .computeIfAbsent(kind, _ -> new LogThrottle(EVENT_INTERVAL_NANOS))
                .acquire(clock.getAsLong())
            != LogThrottle.SUPPRESSED) {
      events.publish(
          RaftEvent.Kind.REFUSAL,
          String.valueOf(last.get(kind)).replace("[]", "")
              + ", "
              + published[kind]
              + " since the start");
    }
  }
}
