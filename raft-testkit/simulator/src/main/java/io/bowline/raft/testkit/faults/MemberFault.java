package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.MembershipChangeGenerator;
import io.bowline.raft.testkit.cluster.MembershipChangeKind;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.simulation.FaultArea;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/// Membership changes combined with faults at critical moments.
public sealed interface MemberFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.OPERATOR;
  }

  /// The fault injected during a membership change.
  enum Trouble {
    /// No additional fault is injected.
    NONE,
    /// The leader crashes just after appending a membership entry, typically before it commits.
    LEADER_DIES,
    /// The leader is partitioned from its peers after appending a membership entry.
    LEADER_IS_CUT_OFF,
    /// After appending a membership entry, the leader can reach only the node being changed.
    LEADER_REACHES_ONE,
    /// The node being changed crashes after a membership entry is appended.
    NODE_DIES,
    /// The node being changed loses its disk, if the group can tolerate the loss.
    NODE_IS_WIPED,
    /// The disk of the node being changed stalls, so the node responds but persists nothing.
    NODE_IS_SLOW,
    /// The node being changed is down from the outset, so it joins late or misses its removal.
    NODE_IS_AWAY,
    /// The node being changed runs but is partitioned from all other nodes.
    NODE_IS_CUT_OFF,
    /// Another voter is unreachable, so the new configuration may lack a live majority.
    OTHER_IS_AWAY,
    /// A removed node restarts from a backup taken while it was a member.
    BACK_AS_COPY,
    /// The simulated operator cancels the membership change after requesting it.
    CANCELLED,
    /// A second operator requests a different change based on the same membership.
    RIVAL,
    /// A second operator requests the same change.
    TWIN,
    /// The request is based on an outdated membership.
    STALE
  }

  /// Requests a membership change, of the given kind if the current membership allows it.
  ///
  /// @param order the seed that selects the nodes, the timeout, whether the change is forced, and
  ///   the timing of the fault
  record Change(MembershipChangeKind wish, Trouble trouble, long order) implements MemberFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return MembershipChangeScenario.begin(cluster, wish, trouble, new Prng(order));
    }
  }

  /// Disables pre-vote, check-quorum or both on nodes that start from now on. This tests that
  /// removed nodes cannot disrupt the group even without these protections.
  record Unguarded(boolean preVote, boolean checkQuorum) implements MemberFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.operators().configure(preVote, checkQuorum);
      return () -> {};
    }
  }

  /// Demotes all but two voters, then demotes the leader. The leader restarts before replicating
  /// the final membership entry, so it has a longer log than the only remaining voter (thesis
  /// §4.2.2). Afterwards all nodes are promoted again.
  record LastOfTwo() implements MemberFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return TwoVoterRemovalScenario.begin(cluster);
    }
  }

  /// Partitions one voter away while all others are replaced in turn. It rejoins a group in which
  /// it knows no other member (identity.md rule 14).
  ///
  /// @param order the seed that selects the voter
  record Exodus(long order) implements MemberFault {
    private static final long PAUSE_NANOS = 100_000_000L;
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(3);

    @Override
    public Runnable strike(Cluster cluster) {
      ReferenceMembershipHistory.Committed read = cluster.operators().readMembership();
      List<Member> others =
          new ArrayList<>(read == null ? List.of() : ReferenceQuorum.incoming(read.membership()));
      boolean hasSpareMachine =
          IntStream.range(0, cluster.size()).anyMatch(cluster.operators()::isFree);
      if (others.size() < 3 || !hasSpareMachine) {
        return () -> {};
      }
      Prng random = new Prng(order);
      int away = Names.slot(others.remove(random.nextInt(others.size())).id());
      ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, away);
      injector.setIsolated(true);
      replaceNext(cluster, injector, others, random);
      return injector::end;
    }

    private static void replaceNext(
        Cluster cluster, ScenarioFaultInjector injector, List<Member> others, Prng random) {
      Membership now = Objects.requireNonNull(cluster.protocol().members().committed());
      Member next =
          now.members().stream()
              .filter(member ->
                  others.stream().anyMatch(old -> Objects.equals(old.peer(), member.peer())))
              .findFirst()
              .orElse(null);
      if (next == null) {
        cluster.simulation().marks().hit(MembershipCoverage.ALL_OTHERS_REPLACED);
        injector.end();
        return;
      }
      Runnable again =
          () ->
              injector.schedule(PAUSE_NANOS, () -> replaceNext(cluster, injector, others, random));
      MembershipChangeGenerator generator =
          new MembershipChangeGenerator(cluster, now, random).replace(next);
      generator.newcomers().forEach(cluster::restart);
      OperatorRequest request = cluster.operators().submit(generator.changes(), CHANGE_TIMEOUT);
      if (request == null) {
        again.run();
      } else {
        request.then(_ -> again.run());
      }
    }
  }
}
