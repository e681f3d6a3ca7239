package io.bowline.raft.host.config;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Validates the member list for a bootstrap: all members must be voters with distinct addresses.
public final class InitialMembersValidator {
  private InitialMembersValidator() {}

  /// Returns every problem that prevents `self` from bootstrapping with this list.
  public static List<String> problems(Membership list, NodeId self) {
    List<String> problems = addressProblems(list);
    for (Member member : list.members()) {
      if (member.role() != Member.Role.VOTER) {
        problems.add(
            "member '"
                + member.id()
                + "' is a "
                + member.role()
                + ", but initial members must be voters. Add it after bootstrap");
      }
      if (member.incarnation() != null) {
        problems.add(
            "member '"
                + member.id()
                + "' has an incarnation (a storage ID) in the initial member list, but "
                + "bootstrap assigns incarnations. Leave it unset");
      }
    }

    if (list.member(self) == null) {
      problems.add(
          "the member list "
              + list.members().stream().map(Member::id).toList()
              + " does not name this node, '"
              + self
              + "'. Give every initial member the same list, including itself");
    }
    return List.copyOf(problems);
  }

  /// Reports malformed and duplicate addresses in a member list. It checks both the list for a
  /// bootstrap and the fallback addresses that are passed to `GroupBuilder.resume`.
  public static List<String> addressProblems(Membership list) {
    List<String> problems = new ArrayList<>();
    Map<String, NodeId> addresses = new LinkedHashMap<>();
    for (Member member : list.members()) {
      String problem = AddressParser.problem(member.address());
      if (problem != null) {
        problems.add("address '" + member.address() + "' of '" + member.id() + "' " + problem);
      }
      NodeId other = addresses.putIfAbsent(member.address(), member.id());
      if (other != null && !other.equals(member.id())) {
        problems.add(
            "members '"
                + other
                + "' and '"
                + member.id()
                + "' have the same address, '"
                + member.address()
                + "'. Give each node its own");
      }
    }
    return problems;
  }
}
