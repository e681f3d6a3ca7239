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

/**
 * Rate-limits warnings. An identical warning is logged at most once a minute, with a repeat count.
 * Each event type also has a limit on lines per minute, whatever their text. Thread-safe.
 */
public final class ThrottledWarnings {
  private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_KINDS = 1_000;
  private static final int MOST_NAMED = 4;
  private static final int LINES_IN_SUM = 10;
  private static final int LINES_OF_ADDRESS = 4;
  private static final int LINES_OF_PEERS = 60;

  /** The lines logged for one event type in the current one-minute window. */
  private static final class Minute {
    private final Set<String> reasons = new HashSet<>();
    private final List<@Nullable String> addresses = new ArrayList<>();
    private long beganNanos;
    private long suppressed;
  }

  private final Map<String, Minute> minutes = new HashMap<>();
  private final GuardedLogger log;
  private final LongSupplier nanoTime;
  private final Map<String, LogThrottle> seen =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, LogThrottle> eldest) {
          return size() > MAX_KINDS;
        }
      };

  public ThrottledWarnings(GuardedLogger log, LongSupplier nanoTime) {
    this.log = log;
    this.nanoTime = nanoTime;
  }

  /** Logs a warning about a peer, unless the same warning was logged within the last minute. */
  public void warn(String event, Object peer, String reason) {
    warn(event, peer, null, reason);
  }

  /** Logs a rate-limited warning about a peer and names the affected groups. */
  public void warn(String event, Object peer, @Nullable Collection<GroupId> groups, String reason) {
    String words = peer + "\n" + named(groups) + '\n' + reason;
    long repeated = toReport(event + '\n' + words);
    long others = repeated < 0 ? -1 : admit("peer event: " + event, null, words, LINES_OF_PEERS);
    if (others >= 0) {
      log.warn(
          null,
          event,
          "peer",
          peer,
          "groups",
          named(groups),
          "reason",
          reason,
          "repeated",
          repeated == 0 ? null : repeated,
          "suppressedBefore",
          others == 0 ? null : others);
    }
  }

  /**
   * Logs a warning whose text a remote caller can influence, limited to ten lines a minute per
   * event type.
   */
  public void warnInSum(String event, String reason) {
    warnInSum(event, null, reason);
  }

  /**
   * Logs a warning about a remote caller, limited to ten lines a minute per event type and four per
   * address.
   */
  public void warnInSum(String event, @Nullable String address, String reason) {
    long others = admit(event, address, reason, LINES_IN_SUM);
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

  /**
   * Returns the number of lines suppressed since the event was last logged, or -1 to suppress this
   * line.
   */
  private synchronized long admit(
      String event, @Nullable String address, String reason, int lines) {
    Minute minute = minutes.computeIfAbsent(event, any -> new Minute());
    long now = nanoTime.getAsLong();
    if (minute.reasons.isEmpty() || now - minute.beganNanos >= PAUSE_NANOS) {
      minute.beganNanos = now;
      minute.reasons.clear();
      minute.addresses.clear();
    }
    if (minute.reasons.size() == lines
        || (address != null && Collections.frequency(minute.addresses, address) == LINES_OF_ADDRESS)
        || !minute.reasons.add(address + reason)) {
      minute.suppressed++;
      return -1;
    }
    minute.addresses.add(address);
    long before = minute.suppressed;
    minute.suppressed = 0;
    return before;
  }

  /**
   * Formats only the first few group IDs, because a host may have thousands. Returns null if there
   * are none.
   */
  public static @Nullable String named(@Nullable Collection<GroupId> groups) {
    if (groups == null || groups.isEmpty()) {
      return null;
    }
    int more = groups.size() - MOST_NAMED;
    return groups.stream().sorted().limit(MOST_NAMED).toList()
        + (more > 0 ? " and " + more + " more" : "");
  }

  private synchronized long toReport(String key) {
    boolean first = !seen.containsKey(key);
    long suppressed =
        seen.computeIfAbsent(key, any -> new LogThrottle(PAUSE_NANOS))
            .acquire(nanoTime.getAsLong());
    return first || suppressed == LogThrottle.SUPPRESSED ? suppressed : suppressed + 1;
  }
}
