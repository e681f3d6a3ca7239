package io.bowline.raft.host.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class InitialMembersValidatorTest {
  private static NodeId id(int node) {
    return NodeId.of("n" + node);
  }

  private static Member voter(int node) {
    return Member.voter(id(node), "host" + node + ":1");
  }

  private static Member member(int node, String address, Member.Role role) {
    return new Member(id(node), null, address, role, 0, Membership.FEATURE_LEVEL, 1, List.of());
  }

  private static List<String> problems(Member... members) {
    return InitialMembersValidator.problems(Membership.of(members), id(1));
  }

  @Test
  void acceptsVotersWithDistinctAddresses() {
    assertThat(InitialMembersValidator.problems(Membership.of(voter(1), voter(2), voter(3)), id(3)))
        .isEmpty();
  }

  @Test
  void rejectsEveryRoleExceptVoter() {
    for (Member.Role role : Member.Role.values()) {
      List<String> found = problems(member(1, "a:1", Member.Role.VOTER), member(2, "b:1", role));

      assertThat(found).hasSize(role == Member.Role.VOTER ? 0 : 1).allMatch(p -> p.contains("n2"));
    }
  }

  @Test
  void reportsAllProblemsTogether() {
    List<Member> members = new ArrayList<>();
    members.add(member(2, "a:1", Member.Role.VOTER));
    members.add(member(3, "a:1", Member.Role.LEARNER));
    members.add(member(4, "b:1", Member.Role.VOTER).withIncarnation(new Incarnation(4, 1)));

    assertThat(
            InitialMembersValidator.problems(
                new Membership(members, GroupSettings.defaults()), id(1)))
        .hasSize(4)
        .anyMatch(p -> p.contains("'n2' and 'n3' have the same address, 'a:1'"))
        .anyMatch(p -> p.contains("does not name this node, 'n1'"))
        .anyMatch(p -> p.contains("LEARNER"))
        .anyMatch(p -> p.contains("has an incarnation"));
  }
}
