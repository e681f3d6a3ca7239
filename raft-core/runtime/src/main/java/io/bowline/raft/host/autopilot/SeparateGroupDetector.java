package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostMessage.Applicant;
import io.bowline.raft.host.common.HostMessage.HostReport;
import io.bowline.raft.host.common.HostMessage.RootReport;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Keeps two root groups of one name from both serving clients (autopilot.md rule 16), as after an
/// import on several hosts. Such hosts are not each other's members, so no handshake compares their
/// bootstrap IDs. Instead, each root replica sends a [RootReport] to the other hosts.
///
/// The replica is *suspended* while a listed host reports another group that is active, unless more
/// listed hosts report this replica's group than all others together. At most one group has that
/// lead. Empty hosts count for nobody.
///
/// A group is *active* once it has had a leader beside the other group. Old members that a recovery
/// has left without a quorum therefore suspend nobody. Both sides remember the activity, so that
/// neither the loss of the leader nor one host's restart ends a suspension.
///
/// Owned by [Autopilot]. Any thread may call [#warning].
final class SeparateGroupDetector {
  static final String RUNBOOK = "docs/operations/founding.md#nodes-have-different-bootstrap-ids";

  /// How long after its start a replica expects the first reports of the hosts that are running.
  private static final long FIRST_REPORTS_NANOS = 10_000_000_000L;

  private final Autopilot host;
  private final GuardedLogger log;
  private final LogThrottle throttle = new LogThrottle(60_000_000_000L);
  private final long startedNanos;

  /// The latest report of each listed host that is not known to be empty, including this one.
  /// Reports do not expire, because a silent host may only be restarting.
  private final Map<NodeId, RootReport> reports = new TreeMap<>();

  /// Whether this replica has known a leader since a listed host began to report another group.
  private boolean wasLedBesideAnother;

  private boolean isSuspended;
  private volatile @Nullable String warning;

  SeparateGroupDetector(Autopilot host, GuardedLogger log) {
    this.host = host;
    this.log = log;
    this.startedNanos = host.now();
  }

  @Nullable String warning() {
    return warning;
  }

  boolean isSuspended() {
    return isSuspended;
  }

  /// Whether this replica has just started, and may not have heard of a larger group yet. It must
  /// add no host meanwhile, or a leftover group of one could outnumber the real one with new hosts.
  boolean awaitsFirstReports(GroupController root) {
    if (host.now() - startedNanos >= FIRST_REPORTS_NANOS) {
      return false;
    }
    FoundingId own = root.runtime.bootstrapId();
    long ours = reports.values().stream().filter(one -> one.bootstrapId().equals(own)).count();
    long occupied =
        host.list().hosts().keySet().stream().filter(id -> !isEmpty(id, root.group)).count();
    return 2 * ours <= occupied;
  }

  void onReport(NodeId from, RootReport report, GroupController root) {
    reports.merge(
        from,
        report,
        (last, next) ->
            last.isActive() && last.bootstrapId().equals(next.bootstrapId()) ? last : next);
    decide(root);
  }

  /// Sends this replica's report.
  void tick(GroupController root) {
    FoundingId own = root.runtime.bootstrapId();
    if (own != null) {
      boolean isActive = wasLedBesideAnother || root.runtime.view().role() == NodeRole.LEADER;
      RootReport report = new RootReport(root.group, own, isActive);
      // A host that this one does not list may list this one.
      host.addresses().keySet().forEach(id -> host.sender.send(id, report));
      onReport(host.self, report, root);
    }
  }

  private void decide(GroupController root) {
    reports.keySet().removeIf(id -> host.list().address(id) == null || isEmpty(id, root.group));
    FoundingId own = root.runtime.bootstrapId();
    if (own == null) {
      return;
    }
    Map<NodeId, RootReport> others = new TreeMap<>(reports);
    others.values().removeIf(report -> report.bootstrapId().equals(own));
    wasLedBesideAnother =
        !others.isEmpty() && (wasLedBesideAnother || root.runtime.view().leader() != null);
    NodeId rival =
        others.entrySet().stream()
            .filter(other -> other.getValue().isActive())
            .map(Map.Entry::getKey)
            .findFirst()
            .orElse(null);
    boolean mustSuspend = rival != null && 2 * others.size() >= reports.size();
    if (mustSuspend != isSuspended) {
      isSuspended = mustSuspend;
      root.runtime.setSeparateGroup(mustSuspend);
    }
    String text =
        rival == null
            ? null
            : rival + " belongs to a separate group of the same name. See " + RUNBOOK;
    warning = text;
    if (text != null && throttle.acquire(host.now()) != LogThrottle.SUPPRESSED) {
      log.warn(null, text);
    }
  }

  /// Whether the host reports a replica that has yet to bootstrap or join.
  private boolean isEmpty(NodeId id, GroupId group) {
    HostReport report = host.hosts.reports().get(id);
    Applicant applicant = report == null ? null : report.applicant(group);
    return applicant != null && applicant.bootstrapId() == null;
  }
}
