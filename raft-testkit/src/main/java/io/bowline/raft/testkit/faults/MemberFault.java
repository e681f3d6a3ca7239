package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.checks.coverage.MembershipCoverage;
import io.bowline.raft.testkit.checks.model.MemberIncarnations;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.MembershipChangeGenerator;
import io.bowline.raft.testkit.cluster.MembershipChangeKind;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/** Operators change the membership, and something goes wrong just then. */
public sealed interface MemberFault extends Fault {
  @Override
  default FaultArea area() {
    return FaultArea.OPERATOR;
  }

  /** The ways in which a change is hindered. */
  enum Trouble {
    /** Nothing but what else strikes. */
    NONE,
    /** The leader dies when it has appended an entry of it, before that is committed. */
    LEADER_DIES,
    /** Or is cut off from the other nodes then. */
    LEADER_IS_CUT_OFF,
    /** Or reaches only the node under change from then on. */
    LEADER_REACHES_ONE,
    /** The node under change dies then. */
    NODE_DIES,
    /** Or loses its disk, within the budget. */
    NODE_IS_WIPED,
    /** Or its own disk stands still: it answers, and takes nothing. */
    NODE_IS_SLOW,
    /**
     * It is down from the beginning: one that is added starts late, a removed one hears nothing.
     */
    NODE_IS_AWAY,
    /** It runs, and no other node reaches it. */
    NODE_IS_CUT_OFF,
    /** Another member is down: the new voters may have no majority that lives. */
    OTHER_IS_AWAY,
    /** A node that is removed starts from a copy of when it was a member. */
    BACK_AS_COPY,
    /** The operator cancels it. */
    CANCELLED,
    /** A second operator has read the same membership, and wants something else. */
    RIVAL,
    /** A second one wants the same. */
    TWIN,
    /** The operator has read an earlier membership. */
    STALE
  }

  /**
   * An operator asks for a change of that kind, if one fits the membership.
   *
   * @param order decides of whom, how patiently, whether forced, and when the trouble comes
   */
  record Change(MembershipChangeKind wish, Trouble trouble, long order) implements MemberFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return MembershipChangeScenario.begin(cluster, wish, trouble, new Prng(order));
    }
  }

  /**
   * All nodes that start from now on run without pre-vote, or without check-quorum: those that were
   * removed must disturb nobody all the same.
   */
  record Unguarded(boolean preVote, boolean checkQuorum) implements MemberFault {
    @Override
    public Runnable strike(Cluster cluster) {
      cluster.operators().configure(preVote, checkQuorum);
      return () -> {};
    }
  }

  /**
   * All voters but two become learners, and then the leader does: its last entry reaches nobody,
   * and it starts anew with the longer log (thesis §4.2.2). Afterwards all are promoted again.
   */
  record LastOfTwo() implements MemberFault {
    @Override
    public Runnable strike(Cluster cluster) {
      return TwoVoterRemovalScenario.begin(cluster);
    }
  }

  /**
   * One voter is away while all others are replaced, one after the other: it comes back to a group
   * of which it knows nobody (identity 14).
   *
   * @param order decides which one
   */
  record Exodus(long order) implements MemberFault {
    private static final long PAUSE_NANOS = 100_000_000L;
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    @Override
    public Runnable strike(Cluster cluster) {
      MemberIncarnations.Committed read = cluster.operators().read();
      List<Member> others =
          new ArrayList<>(read == null ? List.of() : ReferenceQuorum.incoming(read.membership()));
      boolean hasRoom = IntStream.range(0, cluster.size()).anyMatch(cluster.operators()::isFree);
      if (others.size() < 3 || !hasRoom) {
        return () -> {};
      }
      Prng random = new Prng(order);
      int away = Names.slot(others.remove(random.nextInt(others.size())).id());
      ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, away);
      storm.cutFromAll(true);
      replaceNext(cluster, storm, others, random);
      return storm::end;
    }

    private static void replaceNext(
        Cluster cluster, ScenarioFaultInjector storm, List<Member> others, Prng random) {
      Membership now = Objects.requireNonNull(cluster.protocol().members().committed());
      Member next =
          now.members().stream()
              .filter(
                  member ->
                      others.stream().anyMatch(old -> Objects.equals(old.peer(), member.peer())))
              .findFirst()
              .orElse(null);
      if (next == null) {
        cluster.simulation().marks().hit(MembershipCoverage.ALL_OTHERS_REPLACED);
        storm.end();
        return;
      }
      Runnable again =
          () -> storm.later(PAUSE_NANOS, () -> replaceNext(cluster, storm, others, random));
      MembershipChangeGenerator draw =
          new MembershipChangeGenerator(cluster, now, random).replace(next);
      draw.newcomers().forEach(cluster::restart);
      OperatorRequest errand = cluster.operators().ask(draw.changes(), PATIENCE);
      if (errand == null) {
        again.run();
      } else {
        errand.then(outcome -> again.run());
      }
    }
  }
}
