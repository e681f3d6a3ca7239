package io.bowline.raft;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.SnapshotWork;
import java.time.Duration;
import java.util.Optional;

/// The leader's view of one member.
///
/// @param member the member's entry in the current membership: role, incarnation, address and
///   attributes
/// @param alive whether the member has responded within the last election timeout
/// @param lastHeard the time since its last response; empty if it has never responded to this
///   leader
/// @param matchIndex the highest index up to which its log is durable and matches the leader's
/// @param applied the last applied index that it reported. The leader's own can exceed its
///   `matchIndex`
/// @param lagEntries how many of the leader's entries it is missing
/// @param lagBytes the approximate size of those entries, excluding any snapshot that it needs
/// @param replication the leader's replication mode for it
/// @param transfer the snapshot that is being sent to it, if any
/// @param trouble a description of its problem, if any, such as corrupt snapshots, a full disk or a
///   failed handshake
/// @param storesEntries whether it responds, has disk space and keeps up with the log, so that it
///   helps to commit new entries
/// @param troubleCode the stable code of `trouble`, such as `log_lagging`
///   (docs/operations/health.md). Later releases may add codes
public record MemberStatus(
    Member member,
    boolean alive,
    Optional<Duration> lastHeard,
    long matchIndex,
    long applied,
    long lagEntries,
    long lagBytes,
    Replication replication,
    Optional<SnapshotWork> transfer,
    Optional<String> trouble,
    boolean storesEntries,
    Optional<String> troubleCode) {
  /// The mode in which the leader replicates to a member.
  public enum Replication {
    /// The member is the leader itself.
    LEADER,
    /// The leader is searching for the last index at which the logs match, or cannot reach the
    /// member.
    PROBE,
    /// The leader sends entries as soon as it appends them.
    REPLICATE,
    /// The entries that the member needs have been compacted, so the leader sends a snapshot first.
    SNAPSHOT
  }
}
