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
 * The list of members as the embedder gives it at a start. Once the group is founded it tells where
 * else to dial and changes nothing: a start script is older than the group's last change.
 */
record ConfiguredMembers(GroupId group, NodeId self, Membership list) {

  /** A founding that has begun with one list does not go on with another (identity 9). */
  void requireSameWhileFounding(Identity stored) throws RaftException {
    boolean founds = !stored.founding().isComplete() && !stored.past().joined();
    if (founds && list.listHash() != stored.list().listHash()) {
      throw new RaftException(
          "the directory of group '"
              + group
              + "' was made with the list "
              + text(stored.list())
              + ", and is opened with "
              + text(list)
              + ": give it the list it was made with, or call resume()");
    }
  }

  private static String text(Membership list) {
    return list.members().stream().map(m -> m.id() + " " + m.role()).toList()
        + " and "
        + list.settings();
  }

  /**
   * Says in the log where it differs from the membership in force.
   *
   * @param log of the node
   * @param founded if not, that is only what the directory was made with
   */
  void sayDifferences(Membership inForce, boolean founded, GuardedLogger log) {
    warnIfElsewhere(inForce, log);
    List<String> differences = founded ? differences(inForce) : List.of();
    if (!differences.isEmpty()) {
      log.warn(
          null,
          "the list that "
              + self
              + " is opened with is not its stored membership: "
              + String.join("; ", differences)
              + ". It only tells where else to dial; RaftAdmin changes the membership",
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
        differences.add(given.id() + " is no member");
      } else if (!stored.address().equals(given.address()) && !given.id().equals(self)) {
        differences.add(given.id() + " is at " + stored.address() + ", not " + given.address());
      }
    }
    inForce.members().stream()
        .map(Member::id)
        .distinct()
        .filter(id -> list.member(id) == null)
        .forEach(id -> differences.add(id + " is a member too"));
    return differences;
  }

  /**
   * Others dial where the stored membership says, unless they are given this list too: a node that
   * is elsewhere reaches them, and gets no entries.
   */
  private void warnIfElsewhere(Membership inForce, GuardedLogger log) {
    Member there = inForce.member(self);
    Member here = list.member(self);
    if (there != null && here != null && !there.address().equals(here.address())) {
      log.warn(
          null,
          self
              + " is opened as "
              + here.address()
              + ", its stored address is "
              + there.address()
              + ": others look for it there, until it is moved or they are opened with this list too");
    }
  }
}
