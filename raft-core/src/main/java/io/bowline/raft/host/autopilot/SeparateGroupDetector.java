package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostMessage.RootReport;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps two root groups of one name from both serving clients (autopilot.md rule 16), as after an
 * import on several hosts. Such hosts are not each other's members, so no handshake compares their
 * bootstrap IDs. Instead, each root replica sends a {@link RootReport} to the other hosts.
 *
 * <p>The replica refuses clients while a listed host leads another group, unless a majority of the
 * listed hosts report this replica's bootstrap ID. At most one group can have that majority.
 *
 * <p>Owned by {@link Autopilot}. Any thread may call {@link #warning}.
 */
final class SeparateGroupDetector {
  static final String RUNBOOK = "docs/operations/founding.md#nodes-have-different-bootstrap-ids";

  /** Outlasts an election in the other group, during which this one must not resume. */
  private static final long REPORT_LIFETIME_NANOS = 10_000_000_000L;

  private final Autopilot host;
  private final GuardedLogger log;
  private final LogThrottle throttle = new LogThrottle(60_000_000_000L);

  // When each listed host last reported this replica's bootstrap ID, and last led with another.
  private final Map<NodeId, Long> agreedNanos = new TreeMap<>();
  private final Map<NodeId, Long> ledAnotherNanos = new TreeMap<>();

  private boolean isSuspended;
  private volatile @Nullable String warning;

  SeparateGroupDetector(Autopilot host, GuardedLogger log) {
    this.host = host;
    this.log = log;
  }

  @Nullable String warning() {
    return warning;
  }

  void onReport(NodeId from, RootReport report, GroupController root) {
    FoundingId own = root.runtime.bootstrapId();
    if (own == null || !host.list().hosts().containsKey(from)) {
      return;
    } else if (own.equals(report.bootstrapId())) {
      agreedNanos.put(from, host.now());
      ledAnotherNanos.remove(from);
    } else {
      agreedNanos.remove(from);
      if (report.isLeader()) {
        ledAnotherNanos.put(from, host.now());
      }
    }
    decide(root);
  }

  /** Sends this replica's report, and forgets the outdated ones of the other hosts. */
  void tick(GroupController root) {
    FoundingId own = root.runtime.bootstrapId();
    if (own != null) {
      boolean isLeader = root.runtime.view().role() == NodeRole.LEADER;
      RootReport report = new RootReport(root.group, own, isLeader);
      // A host that this one does not list may list this one.
      host.addresses().keySet().forEach(id -> host.sender.send(id, report));
      agreedNanos.put(host.self, host.now());
      decide(root);
    }
  }

  private void decide(GroupController root) {
    Set<NodeId> listed = host.list().hosts().keySet();
    forgetOutdated(agreedNanos, listed);
    forgetOutdated(ledAnotherNanos, listed);
    NodeId rival = ledAnotherNanos.keySet().stream().findFirst().orElse(null);
    boolean mustSuspend = rival != null && 2 * agreedNanos.size() <= listed.size();
    if (mustSuspend != isSuspended) {
      isSuspended = mustSuspend;
      root.runtime.setSeparateGroup(mustSuspend);
    }
    String text =
        rival == null ? null : rival + " leads a separate group of the same name. See " + RUNBOOK;
    warning = text;
    if (text != null && throttle.acquire(host.now()) != LogThrottle.SUPPRESSED) {
      log.warn(null, text);
    }
  }

  private void forgetOutdated(Map<NodeId, Long> times, Set<NodeId> listed) {
    long now = host.now();
    times.keySet().retainAll(listed);
    times.values().removeIf(nanos -> now - nanos > REPORT_LIFETIME_NANOS);
  }
}
