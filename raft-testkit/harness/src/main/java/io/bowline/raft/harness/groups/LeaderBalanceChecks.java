package io.bowline.raft.harness.groups;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.testkit.engine.Names;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Checks each leadership transfer ordered by the balancer, which spreads the leaders of many
/// groups evenly across hosts (protocol.md rule 38).
final class LeaderBalanceChecks {
  private static final long SECOND = 1_000_000_000L;

  private record Decision(HostMessage.StartTransfer move, long at) {}

  private final MultiGroupCluster cluster;

  /// The leadership transfers that each host has ordered since its last start, keyed by host index.
  private final Map<Integer, List<Decision>> decided = new TreeMap<>();

  private final Set<HostMessage.StartTransfer> ended = new LinkedHashSet<>();
  private int count;

  /// The simulated time since which the network has had no partition. Hosts can agree on which of
  /// them runs the balancer only while all are connected.
  long connectedSince = Long.MAX_VALUE;

  LeaderBalanceChecks(MultiGroupCluster cluster) {
    this.cluster = cluster;
  }

  /// Returns the number of leadership moves decided so far.
  int count() {
    return count;
  }

  void started(int slot) {
    decided.remove(slot);
  }

  void onHostMessageSent(int slot, HostMessage message) {
    if (message instanceof HostMessage.TransferFinished moved) {
      ended.add(moved.move());
      cluster
          .simulation
          .marks()
          .hitIf(moved.nextTerm() > 0, MultiGroupCoverage.LEADERSHIP_BALANCED);
    } else if (message instanceof HostMessage.StartTransfer move) {
      List<Decision> own = decided.computeIfAbsent(slot, _ -> new ArrayList<>());
      Decision now = new Decision(move, cluster.simulation.now());
      // The same transfer order is sent to several hosts. Check and count only the first copy.
      if (!own.contains(now)) {
        check(slot, now, own);
        own.add(now);
        count++;
        ended.remove(move);
      }
    }
  }

  private void check(int slot, Decision now, List<Decision> before) {
    String what = Names.id(slot) + " decides " + now.move();
    for (Decision earlier : before) {
      long ago = now.at() - earlier.at();
      require(
          ended.contains(earlier.move()) || ago > 9 * SECOND,
          "ONE_MOVE_AT_A_TIME",
          what + " while " + earlier.move() + " is in progress");
      require(
          !earlier.move().group().equals(now.move().group()) || ago > 59 * SECOND,
          "MOVED_GROUP_STAYS",
          what + " only " + ago / SECOND + " s after the group's last move");
    }
    // Apply the next checks only after 10 s without a partition, when the balancer must know which
    // hosts are up. It treats a silent host as alive for 6 s, its information may be 2 s old, and
    // messages may be delayed.
    boolean isConnected = now.at() - 10 * SECOND > connectedSince;
    require(
        !isConnected || cluster.hosts.get(Names.slot(now.move().to())).downNanos() < 9 * SECOND,
        "MOVE_TO_THE_LIVING",
        what);
    require(
        !isConnected
            || cluster.hosts.subList(0, slot).stream().allMatch(lower -> lower.downNanos() > 0),
        "LOWEST_DECIDES",
        what);
  }

  private void require(boolean holds, String check, String what) {
    if (!holds) {
      throw cluster.simulation.failure(check, what);
    }
  }

  /// Returns a group whose leadership should still move, or null if there is none. That is the case
  /// if the leader's host leads at least two more groups than the host of another running member.
  @Nullable ReferenceGroup findUnbalancedGroup() {
    int[] led = new int[cluster.hosts.size()];
    cluster.groups.values().forEach(group -> cluster.leaders(group).forEach(slot -> led[slot]++));
    for (ReferenceGroup group : cluster.groups.values()) {
      for (int leader : cluster.leaders(group)) {
        if (group.slots.stream()
            .anyMatch(
                slot -> cluster.hosts.get(slot).downNanos() == 0 && led[leader] - led[slot] >= 2)) {
          return group;
        }
      }
    }
    return null;
  }
}
