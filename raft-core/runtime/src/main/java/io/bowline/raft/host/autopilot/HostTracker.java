package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostMessage.HostReport;
import io.bowline.raft.model.NodeId;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Keeps the latest report of each host, including this one, and decides which hosts agree with
/// this host's list. Owned by [Autopilot].
final class HostTracker {
  /// Outlasts a half-written file, and an edit that is undone at once.
  private static final long AGREEMENT_NANOS = 10_000_000_000L;

  private static final long REPORT_LIFETIME_NANOS = 5_000_000_000L;
  private static final int MAX_HOSTS = 1024;

  /// The times of a host's latest report, and of its first report with the same digest.
  private record Times(long latestNanos, long sameDigestSinceNanos) {}

  private final NodeId self;
  private final LongSupplier clock;
  private final Map<NodeId, HostReport> reports = new TreeMap<>();
  private final Map<NodeId, Times> times = new TreeMap<>();

  HostTracker(NodeId self, LongSupplier clock) {
    this.self = self;
    this.clock = clock;
  }

  void onReport(NodeId from, HostReport report) {
    Times before = times.get(from);
    if (before != null || times.size() < MAX_HOSTS) {
      long now = clock.getAsLong();
      HostReport last = reports.put(from, report);
      boolean isSame = last != null && last.digest() == report.digest();
      times.put(
          from, new Times(now, before != null && isSame ? before.sameDigestSinceNanos() : now));
    }
  }

  void forgetSilentHosts() {
    long now = clock.getAsLong();
    times.values().removeIf(one -> now - one.latestNanos() > REPORT_LIFETIME_NANOS);
    reports.keySet().retainAll(times.keySet());
  }

  /// Returns a live view of the recent reports, sorted by host.
  Map<NodeId, HostReport> reports() {
    return reports;
  }

  /// Returns why a host does not count as agreeing with this one, or null if it agrees.
  @Nullable String disagreement(NodeId host) {
    HostReport own = reports.get(self);
    HostReport report = reports.get(host);
    Times seen = times.get(host);
    if (own == null || report == null || seen == null) {
      return host + " sends no reports: check that it runs with autopilot and can be reached";
    } else if (report.digest() != own.digest()) {
      return host + " has other hosts, zones, voters or feature level than " + self;
    }
    return seen.latestNanos() - seen.sameDigestSinceNanos() < AGREEMENT_NANOS
        ? host + " has not yet reported its list for 10 s"
        : null;
  }
}
