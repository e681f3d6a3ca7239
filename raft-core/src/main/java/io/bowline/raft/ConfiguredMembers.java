package io.bowline.raft;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import java.util.ArrayList;
import java.util.List;

/**
 * The member list that the application passes when it opens a group. After bootstrap the list only
 * supplies fallback addresses and never changes the membership, because a startup configuration may
 * be older than the last membership change.
 */
record ConfiguredMembers(GroupId group, NodeId self, Membership list) {

  /** Rejects a different member list while bootstrap is still in progress (identity 9). */
  void requireSameWhileFounding(Identity stored) throws RaftException {
    boolean founds = !stored.founding().isComplete() && !stored.past().joined();
    if (founds && list.listHash() != stored.list().listHash()) {
      throw new RaftException(
          "the directory of group '"
              + group
              + "' was created with the member list "
              + text(stored.list())
              + ", but is being opened with "
              + text(list)
              + ". Pass the original list, or call resume()");
    }
  }

  private static String text(Membership list) {
    return list.members().stream().map(m -> m.id() + " " + m.role()).toList()
        + " and "
        + list.settings();
  }

  /**
   * Logs a warning if the configured list differs from the current membership.
   *
   * @param log the node's logger
   * @param founded whether bootstrap is complete; until then only this node's address is compared
   */
  void sayDifferences(Membership inForce, boolean founded, GuardedLogger log) {
    warnIfElsewhere(inForce, log);
    List<String> differences = founded ? differences(inForce) : List.of();
    if (!differences.isEmpty()) {
      log.warn(
          null,
          "the member list configured for "
              + self
              + " differs from its stored membership: "
              + String.join("; ", differences)
              + ". The list only supplies fallback addresses; use RaftAdmin to change the"
              + " membership",
          "given",
          list.describe(),
          "inForce",
          inForce.describe());
    }
  }

  private List<String> differences(Membership inForce) {
    List<String> differences = new ArrayList<>();
    for (Member given : list.members()) {
      Member stored = inForce.member(given.id());
      if (stored == null) {
        differences.add(given.id() + " is not a member");
      } else if (!stored.address().equals(given.address()) && !given.id().equals(self)) {
        differences.add(given.id() + " is at " + stored.address() + ", not " + given.address());
      }
    }
    inForce.members().stream()
        .map(Member::id)
        .distinct()
        .filter(id -> list.member(id) == null)
        .forEach(id -> differences.add(id + " is a member but is not listed"));
    return differences;
  }

  /**
   * Warns if this node's configured address differs from its stored one. Peers connect to the
   * stored address unless they are configured with the new one too, so this node may be able to
   * reach them and yet receive no entries.
   */
  private void warnIfElsewhere(Membership inForce, GuardedLogger log) {
    Member there = inForce.member(self);
    Member here = list.member(self);
    if (there != null && here != null && !there.address().equals(here.address())) {
      log.warn(
          null,
          self
              + " is configured with the address "
              + here.address()
              + ", but its stored address is "
              + there.address()
              + ". Peers use the stored address until you move the member or configure "
              + "them with this list too");
    }
  }
}
