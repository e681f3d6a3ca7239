package io.bowline.raft.host.balance;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.LeaderReport;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Chooses the next leadership transfer to spread leaders evenly across hosts (protocol.md rule
/// 38). It has no state or side effects. It first evens out the number of groups that each host
/// leads, until no host leads two more than a host that could take one over. It then evens out load
/// while keeping those numbers balanced.
///
/// Balancing always terminates, because each step lowers a quantity that cannot fall forever. A
/// transfer of the first kind lowers the sum of the squares of the hosts' leader counts. A transfer
/// of the second kind, together with any transfer back that restores the counts, preserves that sum
/// and lowers the sum of the squares of the hosts' loads.
public final class LeaderBalancePlanner {
  /// The smallest load difference, in entries per second, that justifies a transfer.
  private static final int MIN_LOAD_GAP = 100;

  /// The number and total load of the groups that one host leads.
  private static final class HostLoad {
    int count;
    long load;
  }

  private record Direction(NodeId from, NodeId to) {}

  /// A candidate leadership transfer, with how many more groups and how much more load its source
  /// host leads than its target host.
  private record Option(LeaderReport report, NodeId to, int countGap, long loadGap) {
    /// Scores how much this transfer evens out load: half of the reduction in the sum of the hosts'
    /// squared loads.
    double gain() {
      return (double) report.load() * (loadGap - report.load());
    }
  }

  private LeaderBalancePlanner() {}

  /// Returns the next transfer, or empty if none improves the balance.
  ///
  /// @param hosts the live hosts that have reported their groups
  /// @param mayMove false for a group that was transferred recently
  public static Optional<HostMessage.StartTransfer> next(
      Set<NodeId> hosts, Collection<LeaderReport> groups, Predicate<GroupId> mayMove) {
    Map<NodeId, HostLoad> shares = new TreeMap<>();
    hosts.forEach(host -> shares.put(host, new HostLoad()));
    for (LeaderReport report : groups) {
      HostLoad share = shares.get(report.leader());
      if (share != null) {
        share.count++;
        share.load += report.load();
      }
    }
    List<Option> options = options(shares, groups, mayMove);
    return byCount(options)
        .or(() -> byLoad(options, shares))
        .map(best ->
            new HostMessage.StartTransfer(
                best.report().group(), best.report().term(), best.report().leader(), best.to()));
  }

  private static List<Option> options(
      Map<NodeId, HostLoad> shares, Collection<LeaderReport> groups, Predicate<GroupId> mayMove) {
    List<Option> options = new ArrayList<>();
    for (LeaderReport report : groups) {
      HostLoad from = shares.get(report.leader());
      for (NodeId successor : report.successors()) {
        HostLoad to = shares.get(successor);
        if (from != null && to != null && mayMove.test(report.group())) {
          options.add(new Option(report, successor, from.count - to.count, from.load - to.load));
        }
      }
    }
    return options;
  }

  private static Optional<Option> byCount(List<Option> options) {
    return options.stream()
        .filter(option -> option.countGap() >= 2)
        .max(Comparator.comparingInt(Option::countGap).thenComparingDouble(Option::gain));
  }

  /// Chooses a transfer that evens out load. The load gap between its two hosts must be at least a
  /// quarter of the higher load, and the transfer must close at least a tenth of that gap.
  private static Optional<Option> byLoad(List<Option> options, Map<NodeId, HostLoad> shares) {
    Map<Direction, Integer> lightest = new LinkedHashMap<>();
    options.forEach(option ->
        lightest.merge(
            new Direction(option.report().leader(), option.to()),
            option.report().load(),
            Math::min));
    return options.stream()
        .filter(option ->
            option.loadGap()
                >= Math.max(
                    MIN_LOAD_GAP,
                    Objects.requireNonNull(shares.get(option.report().leader())).load / 4))
        .filter(option ->
            narrowsLoadGap(
                option, lightest.get(new Direction(option.to(), option.report().leader()))))
        .max(Comparator.comparingDouble(Option::gain));
  }

  /// Whether the transfer closes at least a tenth of the load difference between its two hosts. If
  /// both lead equally many groups, the target must give one back to keep the counts even, so the
  /// load of its lightest eligible group (`returningLoad`) is subtracted from the load moved.
  private static boolean narrowsLoadGap(Option option, @Nullable Integer returningLoad) {
    long moved;
    if (option.countGap() == 1) {
      moved = option.report().load();
    } else if (option.countGap() == 0 && returningLoad != null) {
      moved = option.report().load() - (long) returningLoad;
    } else {
      return false;
    }
    return 20 * moved >= option.loadGap() && 20 * (option.loadGap() - moved) >= option.loadGap();
  }
}
