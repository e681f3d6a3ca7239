package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import java.util.List;
import java.util.function.Predicate;

/** Majorities (§6), counted without the core's own arithmetic, which may be what is wrong. */
public final class ReferenceQuorum {
  private ReferenceQuorum() {}

  /** The voters that it leads to. */
  public static List<Member> incoming(Membership membership) {
    return membership.members().stream()
        .filter(member -> member.role() == Role.VOTER || member.role() == Role.JOINING)
        .toList();
  }

  /** The voters that it comes from; the same ones unless it is joint. */
  static List<Member> outgoing(Membership membership) {
    return membership.members().stream()
        .filter(member -> member.role() != Role.LEARNER && member.role() != Role.JOINING)
        .toList();
  }

  /** Each set of voters of which it needs a majority. */
  public static List<List<Member>> sides(Membership membership) {
    return membership.isJoint()
        ? List.of(incoming(membership), outgoing(membership))
        : List.of(incoming(membership));
  }

  /** Whether that is true of a majority of each side. */
  public static boolean agree(Membership membership, Predicate<Member> isSo) {
    return sides(membership).stream().allMatch(voters -> agree(voters, isSo));
  }

  /** Whether that is true of more than half of them. */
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

  /** Whether that member is that very directory (identity 13). */
  public static boolean is(Member member, Peer directory) {
    return directory.equals(member.peer());
  }

  /** Whether one of its members is. */
  public static boolean names(Membership membership, Peer directory) {
    return membership.members().stream().anyMatch(member -> is(member, directory));
  }
}
