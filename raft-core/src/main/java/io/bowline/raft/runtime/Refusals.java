package io.bowline.raft.runtime;

import io.bowline.raft.model.Refusal;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLongArray;

/** Counts the refusals that callers were given, by their reason. Safe from any thread. */
public final class Refusals {
  private static final List<Class<?>> KINDS = List.of(Refusal.class.getPermittedSubclasses());

  /** Such as {@code not_leader}. */
  private static final List<String> REASONS =
      KINDS.stream()
          .map(
              kind ->
                  kind.getSimpleName().replaceAll("(?<=.)([A-Z])", "_$1").toLowerCase(Locale.ROOT))
          .toList();

  private final AtomicLongArray counts = new AtomicLongArray(KINDS.size());
  private volatile boolean any;

  Refusals() {}

  /** One more. */
  public void count(Refusal refusal) {
    counts.incrementAndGet(KINDS.indexOf(refusal.getClass()));
    any = true;
  }

  /** Tells those since the last time; once a turn. */
  void measure(NodeMetrics metrics) {
    if (any) {
      any = false;
      for (int kind = 0; kind < REASONS.size(); kind++) {
        metrics.addIfAny(
            "bowline.refusals.total", "reason", REASONS.get(kind), counts.getAndSet(kind, 0));
      }
    }
  }
}
