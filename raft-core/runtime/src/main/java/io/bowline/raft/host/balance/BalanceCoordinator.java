package io.bowline.raft.host.balance;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.LeaderReport;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// One host's view of which host leads each group, used to spread leaders evenly across hosts. The
/// view is built from the hosts' periodic reports and from the leadership transfers that they
/// announce. The live host with the lowest ID is the coordinator and chooses the next transfer
/// (protocol.md rule 38).
///
/// Performs no I/O and reads no clock. Guarded by the lock of [LeaderBalanceAgent].
final class BalanceCoordinator {
  static final long PERIOD_NANOS = 2_000_000_000L;
  private static final long LIVENESS_TIMEOUT_NANOS = 3 * PERIOD_NANOS;
  private static final long TRANSFER_TIMEOUT_NANOS = 5 * PERIOD_NANOS;
  private static final long GROUP_COOLDOWN_NANOS = 60_000_000_000L;

  private record TimedReport(LeaderReport report, long atNanos) {}

  private final NodeId self;
  private final TreeMap<NodeId, Long> lastSeenAt = new TreeMap<>();
  private final Map<NodeId, Long> reportedAt = new TreeMap<>();
  private final Map<GroupId, TimedReport> groups = new TreeMap<>();
  private final Map<GroupId, Long> movedAt = new TreeMap<>();
  private HostMessage.@Nullable StartTransfer running;
  private long transferDeadline;

  /// The earliest time at which this host may order leadership transfers. A new coordinator waits
  /// until then, so that it can hear from every host and learn of any transfer that the previous
  /// coordinator started.
  private long coordinateFrom;

  private int groupsBefore = -1;
  private boolean isSteady;

  BalanceCoordinator(NodeId self, long nowNanos) {
    this.self = self;
    this.coordinateFrom = nowNanos + LIVENESS_TIMEOUT_NANOS;
  }

  /// Forgets the hosts and groups that have not been reported recently, and returns the host that
  /// now coordinates leader balancing. Called each time this host sends its own periodic report.
  NodeId tick(long now) {
    lastSeenAt.put(self, now);
    lastSeenAt.values().removeIf(at -> now - at > LIVENESS_TIMEOUT_NANOS);
    reportedAt.values().removeIf(at -> now - at > LIVENESS_TIMEOUT_NANOS);
    groups.values().removeIf(known -> now - known.atNanos() > LIVENESS_TIMEOUT_NANOS);
    movedAt.values().removeIf(at -> now - at > GROUP_COOLDOWN_NANOS);
    // Balance leaders only while the number of groups with a known leader is stable. A changing
    // number means that groups are still opening or electing leaders.
    isSteady = groups.size() == groupsBefore;
    groupsBefore = groups.size();
    if (!isCoordinator(self)) {
      coordinateFrom = now + LIVENESS_TIMEOUT_NANOS;
    }
    return lastSeenAt.firstKey();
  }

  /// Whether the host is the coordinator, meaning that no host with a lower ID is known to be
  /// alive.
  boolean isCoordinator(NodeId host) {
    return lastSeenAt.headMap(host).isEmpty();
  }

  void onReport(NodeId from, HostMessage.LeadershipReport leads, long now) {
    lastSeenAt.put(from, now);
    if (leads.isForCoordinator()) {
      reportedAt.put(from, now);
      leads.groups().stream()
          .filter(report -> report.leader().equals(from))
          .forEach(report -> recordReport(report, now));
    }
  }

  /// Stores a leader's report on its group, unless a report from a higher term is already stored. A
  /// delayed report may come from a host that has since given up leadership.
  private void recordReport(LeaderReport report, long now) {
    groups.merge(
        report.group(),
        new TimedReport(report, now),
        (known, received) -> received.report().term() >= known.report().term() ? received : known);
  }

  void onTransferStarted(HostMessage.StartTransfer move, long now) {
    running = move;
    transferDeadline = now + TRANSFER_TIMEOUT_NANOS;
    movedAt.put(move.group(), now);
  }

  /// Records a finished transfer and returns whether it was the one in progress.
  boolean onTransferFinished(HostMessage.TransferFinished moved, long now) {
    HostMessage.StartTransfer move = moved.move();
    TimedReport known = groups.get(move.group());
    if (known != null && moved.nextTerm() > 0) {
      recordReport(
          new LeaderReport(
              move.group(), move.to(), moved.nextTerm(), known.report().load(), List.of()),
          now);
    }
    boolean ran = move.equals(running);
    running = ran ? null : running;
    return ran;
  }

  /// Chooses the next leadership transfer that would improve the balance, if any, and records it as
  /// in progress.
  Optional<HostMessage.StartTransfer> next(long now) {
    if (!isCoordinator(self)
        || now - coordinateFrom < 0
        || !isSteady
        || (running != null && now - transferDeadline < 0)) {
      return Optional.empty();
    }
    List<LeaderReport> all = groups.values().stream().map(TimedReport::report).toList();
    Optional<HostMessage.StartTransfer> move =
        LeaderBalancePlanner.next(reportedAt.keySet(), all, group -> !movedAt.containsKey(group));
    move.ifPresent(decided -> onTransferStarted(decided, now));
    return move;
  }
}
