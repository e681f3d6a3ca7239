package io.bowline.raft.testkit.jqwik;

import io.bowline.raft.testkit.faults.Fault;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.arbitraries.ListArbitrary;

/// Creates jqwik arbitraries for property-based tests of a simulated cluster.
public final class RaftArbitraries {
  private static final int MAX_COMMANDS = 60;

  private RaftArbitraries() {}

  /// Returns the fault arbitraries for a cluster of the given size.
  ///
  /// @param nodes the number of nodes, 1 to 7; they are named `n1`, `n2` and so on
  /// @param clients the number of clients, 1 to 16
  /// @throws IllegalArgumentException if a number is out of range
  public static FaultArbitraries faults(int nodes, int clients) {
    return new FaultArbitraries(nodes, clients);
  }

  /// Generates schedules that draw from the given kinds of fault with equal probability. Schedules
  /// shrink towards fewer, earlier and shorter faults, and towards the kinds listed first.
  @SafeVarargs
  public static FaultScheduleArbitrary schedules(Arbitrary<? extends Fault>... kinds) {
    List<Arbitrary<? extends Fault>> all = new ArrayList<>();
    for (Arbitrary<? extends Fault> kind : kinds) {
      all.add(kind);
    }
    return new FaultScheduleArbitrary(Arbitraries.oneOf(all));
  }

  /// Generates sequences of client commands for
  /// [io.bowline.raft.testkit.ServiceUnderTest#asking(List)]. A sequence has 1 to 60 commands by
  /// default and shrinks towards fewer and simpler commands.
  public static <C> ListArbitrary<C> commands(Arbitrary<C> command) {
    return command.list().ofMinSize(1).ofMaxSize(MAX_COMMANDS);
  }

  /// Generates simulation seeds. Seeds do not shrink, because a smaller seed gives an unrelated
  /// run, not a simpler one.
  public static Arbitrary<Long> seeds() {
    return Arbitraries.longs()
        .between(1, 0xFFFF_FFFFL)
        .withDistribution(RandomDistribution.uniform())
        .withoutEdgeCases()
        .dontShrink();
  }
}
