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
 * Decides which leadership moves next (protocol 38); a pure function. Counts come first: no host
 * shall lead two groups more than one that could take over. Then loads, by moves that leave the
 * counts so.
 *
 * <p>It ends: a move by count lowers the sum of the squared counts. One by load leaves that sum, at
 * once or with the move by count that it calls for, and lowers the sum of the squared loads.
 */
public final class LeaderBalancePlanner {
  /** Entries a second that are worth no hand-over. */
  private static final int LEAST_LOAD = 100;

  /** The groups that one host leads, in sum. */
  private static final class Share {
    int count;
    long load;
  }

  private record Way(NodeId from, NodeId to) {}

  /** A move that could be made. */
  private record Option(LeaderReport led, NodeId to, int countGap, long loadGap) {
    /** Half of what it takes off the sum of the squared loads. */
    double gain() {
      return (double) led.load() * (loadGap - led.load());
    }
  }

  private LeaderBalancePlanner() {}

  /**
   * The next move; empty if all is as even as it gets.
   *
   * @param hosts that live, and have reported all that they lead
   * @param mayMove false of a group that has moved lately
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

  /** Only for a gap of a quarter of the higher load, and if it closes a tenth of that at least. */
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

  /** Between equal counts a group has to come back: at worst the lightest that can. */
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
