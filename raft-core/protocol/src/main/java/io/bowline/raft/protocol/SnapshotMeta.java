package io.bowline.raft.protocol;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;

/// A snapshot's metadata, describing the log prefix that it replaces (§7).
///
/// @param id the snapshot's unique ID, independent of its content
/// @param last the last included entry, which is committed
/// @param replicatedTime that entry's leader-assigned timestamp, in nanoseconds
/// @param founding the group's initial membership, at index 0
/// @param membership the latest membership at or before `last`
public record SnapshotMeta(
    SnapshotId id,
    EntryId last,
    long replicatedTime,
    Membership founding,
    MembershipAt membership) {}
