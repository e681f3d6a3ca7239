package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import java.util.List;
import java.util.function.Predicate;

/// Quorum arithmetic (Raft paper, section 6), implemented independently of the core that is under
/// test.
public final class ReferenceQuorum {
  private ReferenceQuorum() {}

  /// Returns the voters of the new configuration.
  public static List<Member> incoming(Membership membership) {
    return membership.members().stream()
        .filter(member -> member.role() == Role.VOTER || member.role() == Role.JOINING)
        .toList();
  }

  /// Returns the voters of the old configuration. They differ from those of the new configuration
  /// only if the membership is joint.
  public static List<Member> outgoing(Membership membership) {
    return membership.members().stream()
        .filter(member -> member.role() != Role.LEARNER && member.role() != Role.JOINING)
        .toList();
  }

  /// Returns the voter sets that each need a majority: two if the membership is joint, otherwise
  /// one.
  public static List<List<Member>> voterSets(Membership membership) {
    return membership.isJoint()
        ? List.of(incoming(membership), outgoing(membership))
        : List.of(incoming(membership));
  }

  /// Whether the condition holds for a majority of every voter set.
  public static boolean hasMajority(Membership membership, Predicate<Member> condition) {
    return voterSets(membership).stream().allMatch(voters -> hasMajority(voters, condition));
  }

  /// Whether the condition holds for a majority of the voters.
  public static boolean hasMajority(List<Member> voters, Predicate<Member> condition) {
    return count(voters, condition) > voters.size() / 2;
  }

  public static int count(List<Member> members, Predicate<Member> condition) {
    int count = 0;
    for (Member member : members) {
      count += condition.test(member) ? 1 : 0;
    }
    return count;
  }

  /// Whether the member has both the replica's node ID and its data directory ID (identity.md rule
  /// 13).
  public static boolean isReplica(Member member, Peer replica) {
    return replica.equals(member.peer());
  }

  /// Whether the replica is a member.
  public static boolean contains(Membership membership, Peer replica) {
    for (Member member : membership.members()) {
      if (isReplica(member, replica)) {
        return true;
      }
    }
    return false;
  }
}
