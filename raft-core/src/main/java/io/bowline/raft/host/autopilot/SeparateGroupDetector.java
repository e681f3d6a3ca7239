package io.bowline.raft.host.autopilot;

import io.bowline.raft.host.common.HostMessage.HostReport;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.LogThrottle;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Warns of a listed host that seems to lead another group with the name of a root group, as after
 * an import on several hosts. Such hosts are not each other's members, so no handshake compares
 * their bootstrap IDs. A report does not say which group its sender leads, so the warning is only a
 * suspicion, and no decision depends on it.
 *
 * <p>Owned by {@link Autopilot}. Any thread may call {@link #warning}.
 */
final class SeparateGroupDetector {
  static final String RUNBOOK = "docs/operations/founding.md#nodes-have-different-bootstrap-ids";

  /** Outlasts an election, and the report of a leader that has just been removed. */
  private static final long SUSPICION_NANOS = 30_000_000_000L;

  private final Autopilot host;
  private final GuardedLogger log;
  private final LogThrottle throttle = new LogThrottle(60_000_000_000L);
  private final Map<NodeId, Long> suspectSinceNanos = new TreeMap<>();
  private volatile @Nullable String warning;

  SeparateGroupDetector(Autopilot host, GuardedLogger log) {
    this.host = host;
    this.log = log;
  }

  @Nullable String warning() {
    return warning;
  }

  void check(GroupController root) {
    long now = host.now();
    List<NodeId> suspects =
        host.list().hosts().keySet().stream().filter(id -> isSuspect(id, root)).toList();
    suspectSinceNanos.keySet().retainAll(suspects);
    suspects.forEach(id -> suspectSinceNanos.putIfAbsent(id, now));
    warning =
        suspectSinceNanos.entrySet().stream()
            .filter(suspect -> now - suspect.getValue() >= SUSPICION_NANOS)
            .findFirst()
            .map(
                suspect ->
                    suspect.getKey()
                        + " probably leads a separate group of the same name: it reports itself as a"
                        + " leader, but is not a member here. To confirm this, run bowline doctor"
                        + " with every host in --nodes. See "
                        + RUNBOOK)
            .orElse(null);
    String text = warning;
    if (text != null && throttle.acquire(now) != LogThrottle.SUPPRESSED) {
      log.warn(null, text);
    }
  }

  private boolean isSuspect(NodeId id, GroupController root) {
    HostReport report = host.hosts.reports().get(id);
    // A replica that has no leader, is still joining or was removed may not know the current
    // members.
    return root.runtime.view().leader() != null
        && root.runtime
            .membership()
            .names(new Peer(host.self, root.runtime.observer().incarnation()))
        && root.runtime.removedAt().isEmpty()
        && report != null
        && report.leaders().containsKey(id)
        && report.applicant(root.group) == null
        && root.runtime.membership().member(id) == null
        && host.roots().stream().noneMatch(any -> id.equals(any.runtime.view().leader()));
  }
}
