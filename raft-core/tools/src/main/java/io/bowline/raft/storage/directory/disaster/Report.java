package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Everything that one stopped directory can contribute to a plan.
///
/// @param needsSalvage whether this is a host directory that no node can open
/// @param starts the directory's boot IDs, or null if they are unreadable. Every start changes
///   them, and so outdates the report
/// @param peerStarts the last boot ID that the directory remembers of each peer, by the high half
///   of the peer's incarnation, which all replicas of a host directory share
/// @param replacements the groups that earlier plans have replaced in this directory
/// @param problems describes the files that could not be read
public record Report(
    Directory directory,
    boolean needsSalvage,
    Identity.@Nullable Starts starts,
    Map<Long, BootId> peerStarts,
    List<Source> sources,
    List<Replacement> replacements,
    List<String> problems) {

  /// Records that a plan has replaced a group by a new one, whose bootstrap ID most hosts never
  /// learn.
  ///
  /// @param kept the last of the old entries that the new group has
  /// @param term the term of the new group's first own entry. Its leaders have higher terms
  public record Replacement(GroupId group, FoundingId from, EntryId kept, long term) {}
}
