package io.bowline.raft.multigroup;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One host's view of leader placement, built from reports and announced transfers. The live host
 * with the lowest ID is the coordinator and chooses the next transfer (protocol 38).
 *
 * <p>Performs no I/O and reads no clock. Guarded by the lock of {@link LeaderBalanceAgent}.
 */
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

  /**
   * When this host may start coordinating. The delay lets it collect all reports and learn of a
   * transfer started by the previous coordinator.
   */
  private long coordinateFrom;

  private int groupsBefore = -1;
  private boolean isSteady;

  BalanceCoordinator(NodeId self, long nowNanos) {
    this.self = self;
    this.coordinateFrom = nowNanos + LIVENESS_TIMEOUT_NANOS;
  }

  /** Expires old reports and returns the current coordinator. Called once per period. */
  NodeId tick(long now) {
    lastSeenAt.put(self, now);
    lastSeenAt.values().removeIf(at -> now - at > LIVENESS_TIMEOUT_NANOS);
    reportedAt.values().removeIf(at -> now - at > LIVENESS_TIMEOUT_NANOS);
    groups.values().removeIf(known -> now - known.atNanos() > LIVENESS_TIMEOUT_NANOS);
    movedAt.values().removeIf(at -> now - at > GROUP_COOLDOWN_NANOS);
    // The count changes while groups are opening or electing leaders, so balancing must wait.
    isSteady = groups.size() == groupsBefore;
    groupsBefore = groups.size();
    if (!isCoordinator(self)) {
      coordinateFrom = now + LIVENESS_TIMEOUT_NANOS;
    }
    return lastSeenAt.firstKey();
  }

  /**
   * Whether the host is the coordinator, meaning that no host with a lower ID is known to be alive.
   */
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

  /** Keeps the report with the higher term, because a delayed report may predate a transfer. */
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

  /** Records a finished transfer and returns whether it was the one in progress. */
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

  /** Chooses the next transfer, if any, and records it as started. */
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
