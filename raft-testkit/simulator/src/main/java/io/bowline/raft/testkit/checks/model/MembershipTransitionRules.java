package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Removal;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Decides whether one membership may follow another (Raft paper, section 6; identity.md rule 17).
/// Voters may change only through a joint configuration, which must be followed by the
/// configuration of its new voters. A new voter must have been a learner first. A removed replica
/// must be recorded with the index of its removal, and may never be added again. No two node IDs
/// may share an address. Autopilot may also drop a learner without a record, and that replica may
/// return.
public final class MembershipTransitionRules {
  private MembershipTransitionRules() {}

  /// Finds the member's replica in another membership. Returns null if it is absent.
  public static @Nullable Member findReplica(Membership other, Member member) {
    return other.members().stream()
        .filter(one -> Objects.equals(one.peer(), member.peer()))
        .findFirst()
        .orElse(null);
  }

  /// Describes the rule that the new membership violates, or returns null if it is legal.
  ///
  /// @param earlier all preceding memberships, starting with the bootstrap record
  /// @param mayDrop whether autopilot manages the group
  public static @Nullable String findViolation(
      List<Membership> earlier, long index, Membership after, boolean mayDrop) {
    Membership before = earlier.getLast();
    String violation =
        before.isJoint() ? checkAfterJoint(before, after) : checkAfterStable(before, after);
    // The checks above let only a learner leave a membership that is not joint.
    boolean isDrop = mayDrop && !before.isJoint() && after.removed().equals(before.removed());
    violation = violation != null || isDrop ? violation : checkRemovals(before, index, after);
    for (Member member : after.members()) {
      if (findReplica(before, member) == null
          && earlier.stream()
              .anyMatch(one ->
                  mayDrop ? lists(one.removed(), member) : findReplica(one, member) != null)) {
        return member.peer() + " was added again after its removal";
      }
      if (after.members().stream()
          .anyMatch(other ->
              other.address().equals(member.address()) && !other.id().equals(member.id()))) {
        return "two node IDs share the address " + member.address();
      }
    }
    return violation;
  }

  private static boolean lists(List<Removal> removals, Member member) {
    return removals.stream().anyMatch(one -> one.incarnation().equals(member.incarnation()));
  }

  private static @Nullable String checkAfterJoint(Membership joint, Membership after) {
    List<Member> left =
        joint.members().stream()
            .filter(member -> member.role() != Role.LEAVING)
            .map(member ->
                member.as(
                    member.role() == Role.VOTER || member.role() == Role.JOINING
                        ? Role.VOTER
                        : Role.LEARNER))
            .toList();
    return left.equals(after.members()) && joint.settings().equals(after.settings())
        ? null
        : "a joint configuration is not followed by its target configuration";
  }

  private static @Nullable String checkAfterStable(Membership before, Membership after) {
    List<Member> old = ReferenceQuorum.outgoing(after);
    List<Member> voters = ReferenceQuorum.incoming(before);
    if (old.size() != voters.size()
        || !old.stream()
            .map(Member::incarnation)
            .toList()
            .equals(voters.stream().map(Member::incarnation).toList())) {
      return "the voters change without a majority of the old ones being required to agree";
    }
    for (Member member : after.members()) {
      if (member.role() != Role.LEARNER && findReplica(before, member) == null) {
        return member.id() + " became a voter without being a learner first";
      }
    }
    return null;
  }

  private static @Nullable String checkRemovals(Membership before, long index, Membership after) {
    List<Removal> all = new ArrayList<>(before.removed());
    for (Member member : before.members()) {
      Incarnation directory = member.incarnation();
      if (directory != null && findReplica(after, member) == null) {
        all.add(new Removal(directory, index));
      }
    }
    boolean isRight =
        after.removed().size() == Math.min(all.size(), Membership.MAX_REMOVED)
            && all.containsAll(after.removed())
            && after.removed().containsAll(all.subList(before.removed().size(), all.size()));
    return isRight ? null : "the recorded removals are " + after.removed() + ", expected " + all;
  }
}
