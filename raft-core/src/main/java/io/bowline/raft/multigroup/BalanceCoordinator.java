package io.bowline.raft.multigroup;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A host's knowledge of the others' leaderships and of the moves that were made, and from it the
 * next move if it is this host's to decide (protocol 38). Facts and the time go in. One thread at a
 * time.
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
   * It decides from then on: by then it has heard everybody, and of a move that another has begun.
   */
  private long decidesFrom;

  private int groupsBefore = -1;
  private boolean isSteady;

  BalanceCoordinator(NodeId self, long nowNanos) {
    this.self = self;
    this.decidesFrom = nowNanos + LIVES_NANOS;
  }

  /** Once a period; the host that decides. */
  NodeId tick(long now) {
    heardAt.put(self, now);
    heardAt.values().removeIf(at -> now - at > LIVES_NANOS);
    reportedAt.values().removeIf(at -> now - at > LIVES_NANOS);
    groups.values().removeIf(known -> now - known.atNanos() > LIVES_NANOS);
    movedAt.values().removeIf(at -> now - at > STAYS_NANOS);
    isSteady = groups.size() == groupsBefore; // else groups are being opened or elect
    groupsBefore = groups.size();
    if (!decides(self)) {
      decidesFrom = now + LIVES_NANOS;
    }
    return heardAt.firstKey();
  }

  /** Whether no lower one is known to live. */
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

  /** A report may be older than a move. */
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

  /** Whether it was the one that ran. */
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

  /** It has begun when it is returned. */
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
