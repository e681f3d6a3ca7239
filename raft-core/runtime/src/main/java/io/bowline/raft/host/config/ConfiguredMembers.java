package io.bowline.raft.host.config;

import io.bowline.raft.host.common.HostException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.Identity;
import java.util.ArrayList;
import java.util.List;

/// The member list that the application passes when it opens a group. After bootstrap the list only
/// supplies fallback addresses and never changes the membership, because a startup configuration
/// may be older than the last membership change.
public record ConfiguredMembers(GroupId group, NodeId self, Membership list) {

  /// Throws if the node is reopened during an unfinished bootstrap with a member list other than
  /// the one that it stored when the bootstrap began (identity.md rule 9).
  public void requireUnchangedDuringBootstrap(Identity stored) throws HostException {
    boolean bootstrapping = !stored.founding().isComplete() && !stored.past().joined();
    if (bootstrapping && list.listHash() != stored.list().listHash()) {
      throw new HostException(
          "the directory of group '"
              + group
              + "' was created with the member list "
              + describe(stored.list())
              + ", but is being opened with "
              + describe(list)
              + ". Pass the original list, or call resume()");
    }
  }

  private static String describe(Membership list) {
    return list.members().stream().map(m -> m.id() + " " + m.role()).toList()
        + " and "
        + list.settings();
  }

  /// Logs a warning if the configured list differs from the current membership.
  ///
  /// @param log the node's logger
  /// @param bootstrapped whether bootstrap is complete; until then only this node's address is
  ///   compared
  public void logDifferences(Membership current, boolean bootstrapped, GuardedLogger log) {
    warnIfOwnAddressDiffers(current, log);
    List<String> differences = bootstrapped ? differences(current) : List.of();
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
          current.describe());
    }
  }

  /// Warns if a group's only member has stored another address than its host advertises. An import,
  /// a restore and a recovery store the address unchecked, and a wrong one shows only after the
  /// group has grown and another member leads.
  public static void warnIfSoleAddressDiffers(
      NodeId self, String advertised, Membership current, GuardedLogger log) {
    Member stored = current.member(self);
    if (current.members().size() == 1 && stored != null && !stored.address().equals(advertised)) {
      log.warn(
          null,
          ("%s advertises the address %s, but its stored address is %s, which peers and clients"
                  + " will use. If they cannot reach it, run bowline admin move %1$s %2$s."
                  + " Otherwise set the advertised address to %3$s")
              .formatted(self, advertised, stored.address()));
    }
  }

  private List<String> differences(Membership current) {
    List<String> differences = new ArrayList<>();
    for (Member given : list.members()) {
      Member stored = current.member(given.id());
      if (stored == null) {
        differences.add(given.id() + " is not a member");
      } else if (!stored.address().equals(given.address()) && !given.id().equals(self)) {
        differences.add(given.id() + " is at " + stored.address() + ", not " + given.address());
      }
    }
    current.members().stream()
        .map(Member::id)
        .distinct()
        .filter(id -> list.member(id) == null)
        .forEach(id -> differences.add(id + " is a member but is not listed"));
    return differences;
  }

  /// Warns if this node's configured address differs from its stored one. Peers connect to the
  /// stored address unless they are configured with the new one too, so this node may be able to
  /// reach them and yet receive no entries.
  private void warnIfOwnAddressDiffers(Membership current, GuardedLogger log) {
    Member stored = current.member(self);
    Member configured = list.member(self);
    if (stored != null && configured != null && !stored.address().equals(configured.address())) {
      log.warn(
          null,
          self
              + " is configured with the address "
              + configured.address()
              + ", but its stored address is "
              + stored.address()
              + ". Peers use the stored address until you move the member or configure "
              + "them with this list too");
    }
  }
}
