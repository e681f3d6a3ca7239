package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the manual's recipe for two data centres and a tiebreaker, with default settings.
@Tag("slow")
class TwoDataCentresTest {
  /// The site of each machine. Site 2 holds the tiebreaker.
  private static final List<Integer> SITES = List.of(2, 1, 1, 0, 0);

  private static final List<Integer> PRIORITY_BY_SITE = List.of(2, 1, 0);
  private static final Duration ROUND_TRIP = Duration.ofMillis(80);
  private static final Duration SETTLE = Duration.ofSeconds(20);

  private final DamageCluster cluster = new DamageCluster(1, Layout.GROUP_DIRECTORY, 5, 1);

  private static int site(Machine machine) {
    return SITES.get(machine.slot);
  }

  private Member prioritized(Member member) {
    Machine machine =
        cluster.machines.stream().filter(one -> one.id.equals(member.id())).findAny().orElseThrow();
    return member.described(PRIORITY_BY_SITE.get(site(machine)), List.of());
  }

  private void assertLeadsFrom(int site) {
    cluster.simulation.run(SETTLE);
    assertThat(site(cluster.leader(GROUP))).isEqualTo(site);
    cluster.write(GROUP, "a write");
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 0", "2, 0"})
  void survivesTheLossOfAnySite(int lostSite, int leadingSite) {
    cluster.initialMembers =
        members ->
            Membership.of(members.members().stream().map(this::prioritized).toArray(Member[]::new));
    for (Machine from : cluster.machines) {
      cluster.machines.stream()
          .filter(to -> site(to) != site(from))
          .forEach(to -> cluster.network.setLatency(from.slot, to.slot, ROUND_TRIP.toNanos() / 2));
    }
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    assertLeadsFrom(0);
    List<Machine> lost = cluster.machines.stream().filter(one -> site(one) == lostSite).toList();

    lost.forEach(Machine::crash);
    assertLeadsFrom(leadingSite);

    lost.forEach(Machine::start);
    cluster.awaitHealthy();
    assertLeadsFrom(0);
  }
}
