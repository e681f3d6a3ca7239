package io.bowline.raft.storage.directory;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.storage.Identity;
import org.jspecify.annotations.Nullable;

/// The identity and the verified data of a stopped replica.
///
/// @param destroyBegun whether its host was asked to destroy the replica
record Survivor(Identity identity, RecoverableState state, boolean destroyBegun) {
  EntryId last() {
    return state.last();
  }

  Membership membership() {
    return state.latestMembership(identity);
  }

  /// Returns whether the group has probably continued on other hosts.
  boolean hasDeparted() {
    Member self = asMember();
    // A removed replica often never receives the entry that completes its removal.
    return destroyBegun
        || membership().removedAt(identity.incarnation()).isPresent()
        || self == null
        || self.role() == Member.Role.LEAVING;
  }

  /// Returns the member with this incarnation, or else with this node's ID, or null.
  @Nullable Member asMember() {
    Member named = membership().member(new Peer(identity.node(), identity.incarnation()));
    return named == null ? membership().member(identity.node()) : named;
  }
}
