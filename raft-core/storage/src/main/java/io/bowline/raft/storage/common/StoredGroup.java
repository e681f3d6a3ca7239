package io.bowline.raft.storage.common;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.storage.Identity;

/// The stored state of one Raft group in a directory that several groups share, as the host would
/// recover it at its next start.
///
/// @param identity the replica's identity
/// @param ballot the latest term and vote
/// @param log a summary of the entries, without payloads
/// @param bytes the size of the entries in the shared log
public record StoredGroup(Identity identity, Ballot ballot, LogShape log, long bytes) {

  /// Returns the message for a group that a host directory does not store.
  public static String noSuchGroup(GroupId group) {
    return "the directory does not store group '"
        + group
        + "': list its groups with bowline log groups";
  }
}
