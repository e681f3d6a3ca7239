package io.bowline.raft.multigroup;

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

/**
 * A pure function that chooses the next leadership transfer (protocol 38). It first evens out
 * leader counts, until no host leads two more groups than an eligible successor. It then evens out
 * load while keeping the counts balanced.
 *
 * <p>Balancing terminates. A transfer for count lowers the sum of squared counts. A transfer for
 * load, together with any compensating transfer, preserves that sum and lowers the sum of squared
 * loads.
 */
public final class LeaderBalancePlanner {
  /** The smallest load difference, in entries per second, that justifies a transfer. */
  private static final int LEAST_LOAD = 100;

  /** The number and total load of the groups that one host leads. */
  private static final class Share {
    int count;
    long load;
  }

  private record Way(NodeId from, NodeId to) {}

  /** A possible transfer, with the differences between its source and target hosts. */
  private record Option(LeaderReport led, NodeId to, int countGap, long loadGap) {
    /** Half of the reduction in the sum of squared loads. */
    double gain() {
      return (double) led.load() * (loadGap - led.load());
    }
  }

  private LeaderBalancePlanner() {}

  /**
   * Returns the next transfer, or empty if none improves the balance.
   *
   * @param hosts the live hosts that have reported their groups
   * @param mayMove false for a group that was transferred recently
   */
  public static Optional<HostMessage.Move> next(
      Set<NodeId> hosts, Collection<LeaderReport> groups, Predicate<GroupId> mayMove) {
    Map<NodeId, Share> shares = new TreeMap<>();
    hosts.forEach(host -> shares.put(host, new Share()));
    for (LeaderReport led : groups) {
      Share share = shares.get(led.leader());
      if (share != null) {
        share.count++;
        share.load += led.load();
      }
    }
    List<Option> options = options(shares, groups, mayMove);
    return byCount(options)
        .or(() -> byLoad(options, shares))
        .map(
            best ->
                new HostMessage.Move(
                    best.led().group(), best.led().term(), best.led().leader(), best.to()));
  }

  private static List<Option> options(
      Map<NodeId, Share> shares, Collection<LeaderReport> groups, Predicate<GroupId> mayMove) {
    List<Option> options = new ArrayList<>();
    for (LeaderReport led : groups) {
      Share from = shares.get(led.leader());
      for (NodeId successor : led.successors()) {
        Share to = shares.get(successor);
        if (from != null && to != null && mayMove.test(led.group())) {
          options.add(new Option(led, successor, from.count - to.count, from.load - to.load));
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

  /**
   * Chooses a transfer for load. The gap must be at least a quarter of the higher load, and the
   * transfer must close at least a tenth of it.
   */
  private static Optional<Option> byLoad(List<Option> options, Map<NodeId, Share> shares) {
    Map<Way, Integer> lightest = new LinkedHashMap<>();
    options.forEach(
        option ->
            lightest.merge(
                new Way(option.led().leader(), option.to()), option.led().load(), Math::min));
    return options.stream()
        .filter(
            option ->
                option.loadGap()
                    >= Math.max(
                        LEAST_LOAD,
                        Objects.requireNonNull(shares.get(option.led().leader())).load / 4))
        .filter(option -> evens(option, lightest.get(new Way(option.to(), option.led().leader()))))
        .max(Comparator.comparingDouble(Option::gain));
  }

  /**
   * Whether the transfer narrows the load gap enough. With equal counts another group must move
   * back; this assumes the lightest eligible one.
   */
  private static boolean evens(Option option, @Nullable Integer comesBack) {
    long moved;
    if (option.countGap() == 1) {
      moved = option.led().load();
    } else if (option.countGap() == 0 && comesBack != null) {
      moved = option.led().load() - (long) comesBack;
    } else {
      return false;
    }
    return 20 * moved >= option.loadGap() && 20 * (option.loadGap() - moved) >= option.loadGap();
  }
}
