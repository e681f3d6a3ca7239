package io.bowline.raft.runtime.handshake;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.GroupLink;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/// Tells a peer's problems from the side effects of routine operations. A peer refuses a group for
/// a while when it creates, destroys or reopens that group, and runs an unlisted replica while it
/// rebuilds. Neither needs an operator.
///
/// Thread-safe.
final class PeerWarningFilter {
  /// How long refusals must continue. A pause of this length starts the count again.
  private static final long LASTING_REFUSAL_NANOS = 30_000_000_000L;

  /// A host that rebuilds sends a query at least once a second.
  private static final long REBUILD_SILENCE_NANOS = 5_000_000_000L;

  private record Refusals(long firstNanos, long lastNanos) {}

  private final LongSupplier clock;
  private final Map<GroupLink, Refusals> refusals = new LinkedHashMap<>();
  private final Map<NodeId, Long> rebuildingAt = new LinkedHashMap<>();

  PeerWarningFilter(LongSupplier clock) {
    this.clock = clock;
  }

  /// Records a refusal, which the transport repeats, and returns whether to warn of it.
  synchronized boolean onRefused(GroupLink link) {
    long now = clock.getAsLong();
    Refusals before = refusals.get(link);
    long first =
        before == null
                || now - before.lastNanos() >= LASTING_REFUSAL_NANOS
                || isRebuilding(link.peer())
            ? now
            : before.firstNanos();
    refusals.put(link, new Refusals(first, now));
    return now - first >= LASTING_REFUSAL_NANOS;
  }

  synchronized void onLinkClosed(GroupLink link) {
    refusals.remove(link);
  }

  synchronized void onRebuilding(NodeId peer) {
    long now = clock.getAsLong();
    rebuildingAt.values().removeIf(at -> now - at >= REBUILD_SILENCE_NANOS);
    rebuildingAt.put(peer, now);
  }

  synchronized boolean isRebuilding(NodeId peer) {
    Long at = rebuildingAt.get(peer);
    return at != null && clock.getAsLong() - at < REBUILD_SILENCE_NANOS;
  }
}
