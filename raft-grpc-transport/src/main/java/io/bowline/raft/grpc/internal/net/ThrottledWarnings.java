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
 * Warns of the same thing once, then at most once a minute with a count; and of each event only so
 * often in a minute, whatever the words.
 */
public final class ThrottledWarnings {
  private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_KINDS = 1_000;
  private static final int MOST_NAMED = 4;
  private static final int LINES_IN_SUM = 10;
  private static final int LINES_OF_ADDRESS = 4;
  private static final int LINES_OF_PEERS = 60;

  /** The lines of one event in this minute. */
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

  /** Says what happened with whom and why, unless it was said within the last minute. */
  public void warn(String event, Object peer, String reason) {
    warn(event, peer, null, reason);
  }

  /** The same of what concerns those groups. */
  public void warn(String event, Object peer, @Nullable Collection<GroupId> groups, String reason) {
    String words = peer + "\n" + named(groups) + '\n' + reason;
    long repeated = toReport(event + '\n' + words);
    long others = repeated < 0 ? -1 : admit("of peers: " + event, null, words, LINES_OF_PEERS);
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

  /** The same where a stranger chooses the words: of that event ten lines a minute in all. */
  public void warnInSum(String event, String reason) {
    warnInSum(event, null, reason);
  }

  /** The same, and four of them for one address. */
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

  /** How many lines of that event were not written since the last one; below 0 if this is not. */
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

  /** The first few of them, for a host may have thousands. */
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
