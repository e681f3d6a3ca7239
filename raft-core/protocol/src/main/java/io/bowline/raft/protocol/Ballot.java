package io.bowline.raft.protocol;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import org.jspecify.annotations.Nullable;

/// A node's persistent term and vote (§5.1, §5.2).
///
/// @param votedFor the replica voted for in this term, or null. The vote does not extend to a new
///   incarnation of the same node ID
public record Ballot(long term, @Nullable Peer votedFor) {
  /// The initial state: term 0 and no vote.
  public static final Ballot NONE = new Ballot(0, null);

  /// Returns whether the vote went to the given node ID, whichever data directory that node had.
  public boolean isFor(NodeId id) {
    return votedFor != null && votedFor.id().equals(id);
  }
}
