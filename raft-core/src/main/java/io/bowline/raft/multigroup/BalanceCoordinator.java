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
  private static final long LIVES_NANOS = 3 * PERIOD_NANOS;
  private static final long MOVE_NANOS = 5 * PERIOD_NANOS;
  private static final long STAYS_NANOS = 60_000_000_000L;

  private record Known(LeaderReport led, long atNanos) {}

  private final NodeId self;
  private final TreeMap<NodeId, Long> heardAt = new TreeMap<>();
  private final Map<NodeId, Long> reportedAt = new TreeMap<>();
  private final Map<GroupId, Known> groups = new TreeMap<>();
  private final Map<GroupId, Long> movedAt = new TreeMap<>();
  private HostMessage.@Nullable Move running;
  private long runsUntil;

  /**
   * When this host may start coordinating. The delay lets it collect all reports and learn of a
   * transfer started by the previous coordinator.
   */
  private long decidesFrom;

  private int groupsBefore = -1;
  private boolean isSteady;

  BalanceCoordinator(NodeId self, long nowNanos) {
    this.self = self;
    this.decidesFrom = nowNanos + LIVES_NANOS;
  }

  /** Expires old reports and returns the current coordinator. Called once per period. */
  NodeId tick(long now) {
    heardAt.put(self, now);
    heardAt.values().removeIf(at -> now - at > LIVES_NANOS);
    reportedAt.values().removeIf(at -> now - at > LIVES_NANOS);
    groups.values().removeIf(known -> now - known.atNanos() > LIVES_NANOS);
    movedAt.values().removeIf(at -> now - at > STAYS_NANOS);
    // a changing count means that groups are opening or electing
    isSteady = groups.size() == groupsBefore;
    groupsBefore = groups.size();
    if (!decides(self)) {
      decidesFrom = now + LIVES_NANOS;
    }
    return heardAt.firstKey();
  }

  /**
   * Whether the host is the coordinator, meaning that no host with a lower ID is known to be alive.
   */
  boolean decides(NodeId host) {
    return heardAt.headMap(host).isEmpty();
  }

  void heard(NodeId from, HostMessage.Leads leads, long now) {
    heardAt.put(from, now);
    if (leads.isToDecider()) {
      reportedAt.put(from, now);
      leads.groups().stream()
          .filter(led -> led.leader().equals(from))
          .forEach(led -> know(led, now));
    }
  }

  /** Keeps the report with the higher term, because a delayed report may predate a transfer. */
  private void know(LeaderReport led, long now) {
    groups.merge(
        led.group(),
        new Known(led, now),
        (known, told) -> told.led().term() >= known.led().term() ? told : known);
  }

  void begins(HostMessage.Move move, long now) {
    running = move;
    runsUntil = now + MOVE_NANOS;
    movedAt.put(move.group(), now);
  }

  /** Records a finished transfer and returns whether it was the one in progress. */
  boolean ended(HostMessage.Moved moved, long now) {
    HostMessage.Move move = moved.move();
    Known known = groups.get(move.group());
    if (known != null && moved.nextTerm() > 0) {
      know(
          new LeaderReport(
              move.group(), move.to(), moved.nextTerm(), known.led().load(), List.of()),
          now);
    }
    boolean ran = move.equals(running);
    running = ran ? null : running;
    return ran;
  }

  /** Chooses the next transfer, if any, and records it as started. */
  Optional<HostMessage.Move> next(long now) {
    if (!decides(self)
        || now - decidesFrom < 0
        || !isSteady
        || (running != null && now - runsUntil < 0)) {
      return Optional.empty();
    }
    List<LeaderReport> all = groups.values().stream().map(Known::led).toList();
    Optional<HostMessage.Move> move =
        LeaderBalancePlanner.next(reportedAt.keySet(), all, group -> !movedAt.containsKey(group));
    move.ifPresent(decided -> begins(decided, now));
    return move;
  }
}
