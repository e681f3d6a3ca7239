package io.bowline.raft.testkit.groups;

import io.bowline.raft.multigroup.HostMessage;
import io.bowline.raft.testkit.simulation.Names;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Checks each decision of the leader balancer as it is sent (protocol 38). */
final class LeaderBalanceChecks {
  private static final long SECOND = 1_000_000_000L;

  private record Decision(HostMessage.StartTransfer move, long at) {}

  private final MultiGroupCluster cluster;

  /** The decisions of each host since its last start, by slot. */
  private final Map<Integer, List<Decision>> decided = new TreeMap<>();

  private final Set<HostMessage.StartTransfer> ended = new LinkedHashSet<>();
  private int count;

  /**
   * The time since which no host has been partitioned, so that all agree on which host balances.
   */
  long connectedSince = Long.MAX_VALUE;

  LeaderBalanceChecks(MultiGroupCluster cluster) {
    this.cluster = cluster;
  }

  /** Returns the number of leadership moves decided so far. */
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
      List<Decision> own = decided.computeIfAbsent(slot, any -> new ArrayList<>());
      Decision now = new Decision(move, cluster.simulation.now());
      if (!own.contains(now)) { // A decision is broadcast; count it once.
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
    // The balancer treats a host as alive for 6 s and its view may be 2 s old. Allow extra time
    // for delayed messages.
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

  /**
   * Returns a group whose leader's host leads at least two more groups than the host of another
   * running member, or null if there is none.
   */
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
