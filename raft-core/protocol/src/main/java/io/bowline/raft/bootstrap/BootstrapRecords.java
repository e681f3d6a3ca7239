package io.bowline.raft.bootstrap;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Compares bootstrap records. A bootstrap record is the first membership of a group, on which its
/// initial members agree.
final class BootstrapRecords {
  private BootstrapRecords() {}

  /// Returns whether both initial memberships are non-null and equal, which means that they belong
  /// to the same group.
  static boolean same(@Nullable Membership one, @Nullable Membership other) {
    return one != null && one.equals(other);
  }

  /// Returns whether the record has an incarnation (data directory ID) for every member.
  static boolean hasAllIncarnations(Membership record) {
    return record.members().stream().allMatch(m -> m.incarnation() != null);
  }

  /// Returns whether two records list the same node IDs and incarnations, ignoring other fields.
  static boolean sameReplicas(Membership one, Membership other) {
    List<Member> ours = one.members();
    List<Member> theirs = other.members();
    boolean isSame = ours.size() == theirs.size();
    for (int i = 0; isSame && i < ours.size(); i++) {
      Incarnation mine = ours.get(i).incarnation();
      isSame =
          ours.get(i).id().equals(theirs.get(i).id())
              && Objects.equals(mine, theirs.get(i).incarnation());
    }
    return isSame;
  }
}
