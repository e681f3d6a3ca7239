package io.bowline.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/// Compares [Quorum] with naive counting, for simple and joint memberships.
class QuorumProperties {
  /// A membership with a match index and a vote for each member.
  static final class Case {
    private final Membership membership;
    private final long[] values;
    private final byte[] votes;

    Case(Membership membership, long[] values, byte[] votes) {
      this.membership = membership;
      this.values = values;
      this.votes = votes;
    }

    @Override
    public String toString() {
      return membership + " " + Arrays.toString(values) + " " + Arrays.toString(votes);
    }
  }

  @Provide
  Arbitrary<Case> cases() {
    Arbitrary<List<Member.Role>> single =
        Arbitraries.of(Member.Role.VOTER, Member.Role.LEARNER).list().ofMinSize(1).ofMaxSize(9);
    Arbitrary<List<Member.Role>> joint =
        Arbitraries.of(Member.Role.values()).list().ofMinSize(1).ofMaxSize(9);
    Arbitrary<List<Member.Role>> roles =
        Arbitraries.oneOf(single, joint)
            .filter(all -> all.stream().anyMatch(Member.Role::votesIncoming));
    return roles.flatMap(all ->
        Combinators.combine(
                Arbitraries.longs().between(0, 12).array(long[].class).ofSize(all.size()),
                Arbitraries.bytes()
                    .between((byte) 0, (byte) 2)
                    .array(byte[].class)
                    .ofSize(all.size()))
            .as((values, votes) -> new Case(membership(all), values, votes)));
  }

  private static Membership membership(List<Member.Role> roles) {
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < roles.size(); i++) {
      members.add(new Member(NodeId.of("n" + i), null, "", roles.get(i), 0, 1, 1, List.of()));
    }
    return new Membership(members, GroupSettings.defaults());
  }

  /// The reference model: returns whether more than half of a voter set satisfy the predicate.
  private static boolean majority(Case c, Predicate<Member.Role> inSet, LongPredicate condition) {
    int voters = 0;
    int matching = 0;
    for (int i = 0; i < c.values.length; i++) {
      if (inSet.test(c.membership.members().get(i).role())) {
        voters++;
        matching += condition.test(i) ? 1 : 0;
      }
    }
    return 2 * matching > voters || voters == 0;
  }

  private static boolean quorum(Case c, LongPredicate condition) {
    boolean joint = c.membership.isJoint();
    return majority(c, Member.Role::votesIncoming, condition)
        && (!joint || majority(c, Member.Role::votesOutgoing, condition));
  }

  @Property(tries = 1000, edgeCases = EdgeCasesMode.NONE)
  void quorumValueIsTheHighestThatAQuorumReached(@ForAll("cases") Case c) {
    long agreed = Quorum.quorumValue(c.membership, c.values);

    assertThat(quorum(c, i -> c.values[(int) i] >= agreed)).isTrue();
    assertThat(quorum(c, i -> c.values[(int) i] >= agreed + 1)).isFalse();
  }

  @Property(tries = 1000, edgeCases = EdgeCasesMode.NONE)
  void electionIsWonWithQuorumAndLostWhenQuorumIsImpossible(@ForAll("cases") Case c) {
    boolean won = quorum(c, i -> c.votes[(int) i] == Quorum.YES);
    boolean winnable = quorum(c, i -> c.votes[(int) i] != Quorum.NO);

    Quorum.Verdict verdict = Quorum.vote(c.membership, c.votes);

    assertThat(verdict == Quorum.Verdict.WON).isEqualTo(won);
    assertThat(verdict == Quorum.Verdict.LOST).isEqualTo(!winnable);
  }

  @Property(tries = 1000, edgeCases = EdgeCasesMode.NONE)
  void anyTwoQuorumsIntersect(@ForAll("cases") Case c) {
    boolean yes = quorum(c, i -> c.votes[(int) i] == Quorum.YES);
    boolean no = quorum(c, i -> c.votes[(int) i] == Quorum.NO);

    assertThat(yes && no).isFalse();
  }
}
