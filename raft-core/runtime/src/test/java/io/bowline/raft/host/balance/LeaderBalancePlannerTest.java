package io.bowline.raft.host.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.LeaderReport;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Applies the planner's transfers until it proposes no more, then checks the balance.
class LeaderBalancePlannerTest {
  private final Set<NodeId> hosts = new TreeSet<>();
  private final Map<GroupId, LeaderReport> groups = new TreeMap<>();

  private void add(int load, List<Integer> voters) {
    List<NodeId> ids = voters.stream().map(number -> NodeId.of("n" + number)).toList();
    hosts.addAll(ids);
    GroupId group = GroupId.of("g" + groups.size());
    groups.put(group, new LeaderReport(group, ids.getFirst(), 1, load, ids.subList(1, ids.size())));
  }

  private int balance() {
    for (int moves = 0; ; moves++) {
      HostMessage.StartTransfer move =
          LeaderBalancePlanner.next(hosts, groups.values(), _ -> true).orElse(null);
      if (move == null) {
        return moves;
      }
      assertThat(moves).as("balancing terminates").isLessThan(5 * groups.size());
      LeaderReport led = Objects.requireNonNull(groups.get(move.group()));
      assertThat(led.successors()).contains(move.to());
      List<NodeId> others =
          led.successors().stream().map(id -> id.equals(move.to()) ? led.leader() : id).toList();
      groups.put(
          led.group(),
          new LeaderReport(led.group(), move.to(), led.term() + 1, led.load(), others));
    }
  }

  private List<Integer> sums(ToIntFunction<LeaderReport> of) {
    return hosts.stream()
        .map(host ->
            groups.values().stream().filter(led -> led.leader().equals(host)).mapToInt(of).sum())
        .toList();
  }

  @Test
  void evensOutLeadersPerHostWithTheFewestTransfers() {
    IntStream.range(0, 100).forEach(_ -> add(0, List.of(1, 2, 3)));

    assertThat(balance()).isEqualTo(66);
    assertThat(sums(_ -> 1)).containsExactly(34, 33, 33);
  }

  @Test
  void evensOutLoadBySwappingLeadersOfABusyAndAnIdleGroup() {
    List.of(5_000, 5_000).forEach(load -> add(load, List.of(1, 2)));
    List.of(0, 0).forEach(load -> add(load, List.of(2, 1)));

    assertThat(balance()).isEqualTo(2);
    assertThat(sums(LeaderReport::load)).containsExactly(5_000, 5_000);
  }

  @Test
  void plansNoTransferForASingleBusyGroupOrASmallLoadDifference() {
    add(50_000, List.of(1, 2));
    add(0, List.of(2, 1));
    List.of(1_000, 1_100).forEach(load -> add(load, List.of(3, 4)));
    List.of(900, 1_000).forEach(load -> add(load, List.of(4, 3)));

    assertThat(balance()).isZero();
  }

  @Test
  void skipsUnreportedHostsAndRecentlyMovedGroups() {
    IntStream.range(0, 4).forEach(_ -> add(0, List.of(1, 2)));

    assertThat(LeaderBalancePlanner.next(Set.of(NodeId.of("n1")), groups.values(), _ -> true))
        .isEmpty();
    assertThat(LeaderBalancePlanner.next(hosts, groups.values(), _ -> false)).isEmpty();
  }

  @Test
  void reachesBalanceAndStopsForRandomLeaderPlacementsAndLoads() {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      groups.clear();
      hosts.clear();
      List<Integer> numbers =
          new ArrayList<>(IntStream.range(0, 3 + random.nextInt(5)).boxed().toList());
      for (int left = 2 + random.nextInt(40); left > 0; left--) {
        Collections.shuffle(numbers, random);
        add(
            random.nextBoolean() ? 0 : 1 << random.nextInt(17),
            numbers.subList(0, 3).stream().sorted().toList());
      }

      balance();

      Map<NodeId, Long> led =
          groups.values().stream()
              .collect(Collectors.groupingBy(LeaderReport::leader, Collectors.counting()));
      groups
          .values()
          .forEach(group ->
              group
                  .successors()
                  .forEach(other ->
                      assertThat(led.getOrDefault(group.leader(), 0L) - led.getOrDefault(other, 0L))
                          .isLessThan(2)));
    }
  }
}
