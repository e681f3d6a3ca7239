package io.bowline.raft.grpc.internal.net;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.model.GroupId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Rate-limits warnings. An identical warning is logged at most once a minute, with a repeat count.
/// Each event type also has a limit on lines per minute, whatever their text. Thread-safe.
public final class ThrottledWarnings {
  private static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_DISTINCT_WARNINGS = 1_000;
  private static final int MAX_LISTED_GROUPS = 4;
  private static final int MAX_LINES_PER_EVENT = 10;
  private static final int MAX_LINES_PER_ADDRESS = 4;
  private static final int MAX_LINES_PER_PEER_EVENT = 60;

  /// The lines logged for one event type in the current one-minute window.
  private static final class Window {
    private final Set<String> reasons = new HashSet<>();
    private final List<@Nullable String> addresses = new ArrayList<>();
    private long beganNanos;
    private long suppressed;
  }

  private final Map<String, Window> windows = new HashMap<>();
  private final GuardedLogger log;
  private final LongSupplier nanoTime;
  private final Map<String, LogThrottle> seen =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, LogThrottle> eldest) {
          return size() > MAX_DISTINCT_WARNINGS;
        }
      };

  public ThrottledWarnings(GuardedLogger log, LongSupplier nanoTime) {
    this.log = log;
    this.nanoTime = nanoTime;
  }

  /// Logs a warning about a peer, unless the same warning was logged within the last minute.
  public void warn(String event, Object peer, String reason) {
    warn(event, peer, null, reason);
  }

  /// Logs a rate-limited warning about a peer and names the affected groups.
  public void warn(String event, Object peer, @Nullable Collection<GroupId> groups, String reason) {
    String details = peer + "\n" + summarizeGroups(groups) + '\n' + reason;
    long repeated = repeatCount(event + '\n' + details);
    long others =
        repeated < 0 ? -1 : admit("peer event: " + event, null, details, MAX_LINES_PER_PEER_EVENT);
    if (others >= 0) {
      log.warn(
          null,
          event,
          "peer",
          peer,
          "groups",
          summarizeGroups(groups),
          "reason",
          reason,
          "repeated",
          repeated == 0 ? null : repeated,
          "suppressedBefore",
          others == 0 ? null : others);
    }
  }

  /// Logs a warning whose text a remote caller can influence, limited to ten lines a minute per
  /// event type.
  public void warnUntrusted(String event, String reason) {
    warnUntrusted(event, null, reason);
  }

  /// Logs a warning about a remote caller, limited to ten lines a minute per event type and four
  /// per address.
  public void warnUntrusted(String event, @Nullable String address, String reason) {
    long others = admit(event, address, reason, MAX_LINES_PER_EVENT);
    if (others >= 0) {
      log.warn(
          null,
          event + ": " + reason,
          "from",
          address,
          "suppressedBefore",
          others == 0 ? null : others);
    }
  }

  /// Decides whether a warning may be logged under the rate limit. Returns -1 if not. Otherwise
  /// returns how many warnings of this event type were suppressed since the last one was logged.
  private synchronized long admit(
      String event, @Nullable String address, String reason, int lines) {
    Window window = windows.computeIfAbsent(event, _ -> new Window());
    long now = nanoTime.getAsLong();
    if (window.reasons.isEmpty() || now - window.beganNanos >= WINDOW_NANOS) {
      window.beganNanos = now;
      window.reasons.clear();
      window.addresses.clear();
    }
    if (window.reasons.size() == lines
        || (address != null
            && Collections.frequency(window.addresses, address) == MAX_LINES_PER_ADDRESS)
        || !window.reasons.add(address + reason)) {
      window.suppressed++;
      return -1;
    }
    window.addresses.add(address);
    long before = window.suppressed;
    window.suppressed = 0;
    return before;
  }

  /// Formats only the first few group IDs, because a host may have thousands. Returns null if there
  /// are none.
  public static @Nullable String summarizeGroups(@Nullable Collection<GroupId> groups) {
    if (groups == null || groups.isEmpty()) {
      return null;
    }
    int more = groups.size() - MAX_LISTED_GROUPS;
    return groups.stream().sorted().limit(MAX_LISTED_GROUPS).toList()
        + (more > 0 ? " and " + more + " more" : "");
  }

  private synchronized long repeatCount(String key) {
    boolean first = !seen.containsKey(key);
    long suppressed =
        seen.computeIfAbsent(key, _ -> new LogThrottle(WINDOW_NANOS)).acquire(nanoTime.getAsLong());
    return first || suppressed == LogThrottle.SUPPRESSED ? suppressed : suppressed + 1;
  }
}
