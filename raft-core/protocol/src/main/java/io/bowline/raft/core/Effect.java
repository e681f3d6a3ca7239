package io.bowline.raft.core;

import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An action that [RaftCore] requests from the runtime, which starts the actions in list order.
///
/// Several effects share these fields. `write` is the sequence number of a disk write, which
/// [Input.Durable] later confirms. `ticket` is the ID of the request being answered. `replication`
/// is an ID that changes each time the leader restarts replication to a follower, so that older
/// messages can be ignored (protocol.md rule 6).
public sealed interface Effect {
  /// Persists the term and vote (§5.2).
  record SaveBallot(long write, long term, @Nullable Peer votedFor) implements Effect {}

  /// Asks the runtime to write `count` entries to the log, starting at `first` and discarding any
  /// existing entries from that index. The entries come from the proposal or message that the core
  /// has just processed. Proposed entries get consecutive IDs and the timestamp `replicatedTime`,
  /// in nanoseconds. Entries from a leader are stored unchanged, and `replicatedTime` is then 0.
  record Append(long write, EntryId first, int count, long replicatedTime) implements Effect {}

  /// Appends an entry that the core created: a membership, or a no-op if `membership` is null.
  record AppendOwn(long write, EntryId id, @Nullable Membership membership, long replicatedTime)
      implements Effect {}

  /// Reads entries from the cache or the log and sends them in one AppendEntries message. The
  /// runtime responds with [Input.Sent] or [Input.SendFailed].
  record SendEntries(
      Peer to,
      long term,
      int replication,
      EntryId prev,
      long firstIndex,
      long maxBytes,
      long commit)
      implements Effect {}

  /// Sends the chunk of snapshot `id` at `offset`, or the first chunk of the newest snapshot if
  /// that ID does not exist. The snapshot must cover index `atLeast`; the runtime takes a new one
  /// if necessary. It responds with [Input.ChunkSent].
  ///
  /// @param isProbe whether to send the chunk without its bytes, only to learn the follower's
  ///   offset
  /// @param minSnapshotIndex the snapshot index that a new learner has yet to reach, or 0
  ///   (protocol.md rule 43)
  record SendSnapshot(
      Peer to,
      long term,
      int replication,
      @Nullable SnapshotId id,
      long offset,
      long atLeast,
      boolean isProbe,
      long minSnapshotIndex)
      implements Effect {}

  /// Stores the received snapshot chunk. The runtime responds with [Input.SnapshotStored], or with
  /// [Input.SnapshotReceived] after the last chunk.
  record StoreSnapshot(Peer from, long term, int replication) implements Effect {}

  /// Replaces the entire log with the received snapshot. The log restarts at the next index.
  record InstallSnapshot(long write, SnapshotMeta meta) implements Effect {}

  /// Asks the runtime to send a message once the disk write numbered `afterWrite` is durable. The
  /// message is dropped if this node has moved to a later term by then (durability.md rule O4).
  record Send(Peer to, Message message, long afterWrite) implements Effect {}

  /// Reports a new commit index. It may exceed the local durable index, but no file may then record
  /// it or the effects of its entries (durability.md rule O5).
  record Commit(long index) implements Effect {}

  /// Allows the batch of reads identified by `ticket` to run once `index` is applied.
  record ReadsReady(long ticket, long index) implements Effect {}

  /// Completes an [Input.Watch]: the required voters have applied its index.
  record Watched(long ticket) implements Effect {}

  /// Reports that a leadership transfer has started for the given reason, or has ended if the
  /// reason is null. The runtime holds back proposals in between (protocol.md rule 28).
  record TransferInProgress(@Nullable String why) implements Effect {}

  /// Reports the outcome of an [Input.Transfer].
  record Transferred(long ticket, TransferOutcome outcome) implements Effect {}

  /// Rejects the request identified by `ticket`, which definitely had no effect.
  record Refuse(long ticket, Refusal refusal) implements Effect {}

  /// Reports the outcome of an [Input.ChangeMembers].
  record MembersAnswered(long ticket, MembershipOutcome outcome) implements Effect {}

  /// Reports how far a learner has caught up, to the caller whose [Input.ChangeMembers] request is
  /// waiting to promote it.
  record CatchingUp(long ticket, CatchUp progress) implements Effect {}

  /// Asks the runtime to connect to the nodes that a membership change wants to add. The list
  /// replaces that of any earlier such effect. The runtime reports each completed handshake with
  /// [Input.ReplicaIdentified].
  record ConnectTo(List<ProspectiveMember> nodes) implements Effect {}

  /// Reports the newest membership known to be committed.
  record MembershipCommitted(long index, Membership membership) implements Effect {}

  /// Reports the current role, term and leader after any of them has changed.
  record RoleChanged(NodeRole role, long term, @Nullable NodeId leader) implements Effect {}

  /// Reports a new effective membership, after a membership entry was appended or truncated (§6).
  record MembershipChanged(long index, Membership membership) implements Effect {}

  /// Closes the streams of a peer that sent an invalid message or stopped replying, and logs the
  /// reason as a warning. The side that opened a stream reconnects. If `isSilent`, only streams
  /// without traffic are closed.
  record Reset(Peer peer, String reason, boolean isSilent) implements Effect {}

  /// Warns that a follower has not acknowledged one large entry within about an election timeout.
  record SlowEntry(Peer to, long bytes) implements Effect {}

  /// Reports that a follower no longer has entries that it acknowledged to this leader, up to the
  /// index `acknowledged` (durability.md rule P2).
  record EntriesLost(Peer peer, long acknowledged, long lastIndex) implements Effect {}

  /// Reports that a new learner gets the log or an older snapshot after all, because a fresh
  /// snapshot could not be written or transferred (protocol.md rule 43).
  record MinSnapshotIndexDropped(Peer peer) implements Effect {}

  /// Reports why this replica is unhealthy, or that it has recovered if the reason is null
  /// (durability.md rule P4).
  record Unhealthy(@Nullable String reason) implements Effect {}

  /// Reports that this replica and the given peers have stopped their heartbeats and election
  /// timers because the group is idle. Leader, term and round identify the leader's request to do
  /// so (protocol.md rule 36). Before each further step, the runtime must report when those peers
  /// were last alive ([Input.CoalescedHeartbeat]). If one of them becomes active, it must supply
  /// [Input.Unquiesce].
  record Quiesced(Peer leader, long term, long round, List<Peer> with) implements Effect {}

  /// Reports that this replica has resumed the timers that it stopped while the group was idle.
  record Unquiesced() implements Effect {}

  /// Requests an [Input.Wake] at the deadline, on the clock passed to [RaftCore#step].
  record WakeAt(long deadlineNanos) implements Effect {}
}
