package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import java.util.List;
import java.util.function.Predicate;

/**
 * Quorum arithmetic (Raft paper, section 6), implemented independently of the core that is under
 * test.
 */
public final class ReferenceQuorum {
  private ReferenceQuorum() {}

  /** Returns the voters of the new configuration. */
  public static List<Member> incoming(Membership membership) {
    return membership.members().stream()
        .filter(member -> member.role() == Role.VOTER || member.role() == Role.JOINING)
        .toList();
  }

  /**
   * Returns the voters of the old configuration. They equal the incoming voters unless the
   * membership is joint.
   */
  static List<Member> outgoing(Membership membership) {
    return membership.members().stream()
        .filter(member -> member.role() != Role.LEARNER && member.role() != Role.JOINING)
        .toList();
  }

  /**
   * Returns the voter sets that each need a majority: two if the membership is joint, otherwise
   * one.
   */
  public static List<List<Member>> sides(Membership membership) {
    return membership.isJoint()
        ? List.of(incoming(membership), outgoing(membership))
        : List.of(incoming(membership));
  }

  /** Whether the condition holds for a majority of every voter set. */
  public static boolean agree(Membership membership, Predicate<Member> isSo) {
    return sides(membership).stream().allMatch(voters -> agree(voters, isSo));
  }

  /** Whether the condition holds for a majority of the voters. */
  public static boolean agree(List<Member> voters, Predicate<Member> isSo) {
    return count(voters, isSo) > voters.size() / 2;
  }

  public static int count(List<Member> members, Predicate<Member> isSo) {
    int count = 0;
    for (Member member : members) {
      count += isSo.test(member) ? 1 : 0;
    }
    return count;
  }

  /** Whether the member has the replica's node ID and incarnation (identity 13). */
  public static boolean is(Member member, Peer directory) {
    return directory.equals(member.peer());
  }

  /** Whether the replica is a member. */
  public static boolean names(Membership membership, Peer directory) {
    return membership.members().stream().anyMatch(member -> is(member, directory));
  }
}
