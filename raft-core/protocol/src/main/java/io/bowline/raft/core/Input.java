package io.bowline.raft.core;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Reach;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// An event that the runtime passes to [RaftCore#step]. The runtime chooses each request's
/// `ticket`, and the [Effect] that answers the request repeats it.
public sealed interface Input {
  /// A peer's message arrived. `sender` is the ID of the peer's data directory, as reported in the
  /// connection's handshake.
  record Receive(Message message, Incarnation sender) implements Input {}

  /// Proposes a batch of `count` payloads whose sizes add up to `bytes`.
  record Propose(long ticket, int count, long bytes) implements Input {}

  /// Requests linearizable reads on the leader. Waiting reads share one heartbeat round (thesis
  /// §6.4).
  record Read(long ticket, int count) implements Input {}

  /// Requests reads that skip the heartbeat round while the leader holds a lease (protocol.md rule
  /// 31).
  record LeaseRead(long ticket, int count) implements Input {}

  /// Requests linearizable reads on this replica, whether or not it is the leader (protocol.md rule
  /// 33).
  record MemberRead(long ticket, int count) implements Input {}

  /// Waits up to `withinNanos` until the voters selected by `reach` have applied an index.
  record Watch(long ticket, long index, Reach reach, long withinNanos) implements Input {}

  /// Requests a leadership transfer to a member, or to the best voter if `to` is null. If the
  /// request ID (`ticket`) is 0, the outcome is not reported.
  record Transfer(long ticket, @Nullable NodeId to) implements Input {}

  /// The transport suspects that the process of the given term's leader has exited (protocol.md
  /// rule 30).
  record LeaderGone(NodeId leader, long term, long connection) implements Input {}

  /// Requests a membership change.
  ///
  /// @param readIndex the index of the membership on which the caller based the change
  /// @param force whether to skip the checks that the new voters are caught up and reachable
  /// @param withinNanos the caller's timeout
  /// @param withinBytes limit on the bytes sent to a learner while it catches up
  /// @param allowsReturn whether a learner that the change takes out may be added again
  record ChangeMembers(
      long ticket,
      long readIndex,
      boolean force,
      long withinNanos,
      long withinBytes,
      List<MemberChange> changes,
      boolean allowsReturn)
      implements Input {}

  /// Cancels the pending membership change, unless its joint or final entry is already in the log.
  record CancelChange() implements Input {}

  /// Reports the data directory ID and versions of the replica that is now connected under a node
  /// ID, or null if none is. The runtime also uses this input to describe the local node.
  record ReplicaIdentified(NodeId id, @Nullable ReplicaInfo directory) implements Input {}

  /// A peer reports that a committed membership has removed this replica (identity.md rule 17).
  record Removed() implements Input {}

  /// Reports the state machine's applied index. The runtime supplies it before the core needs it to
  /// answer a heartbeat or a caller that waits for an index to be applied.
  record Applied(long index) implements Input {}

  /// Reports a change in whether the state machine makes requests wait too long: a call has not
  /// returned or a read has waited for an election timeout, or requests are refused because of its
  /// backlog. The applied index alone shows none of these.
  record StateMachineOverloaded(boolean overloaded) implements Input {}

  /// Writes 1 to `write` are all durable, whichever files they went to (durability.md rule O1).
  record Durable(long write) implements Input {}

  /// The given write failed, which also fails all later writes (durability.md rule D-e).
  record WriteFailed(long write) implements Input {}

  /// Reports that the entries up to `lastIndex`, which the core asked to send, were passed to the
  /// transport. Other inputs may come first if the entries had to be read from disk.
  record Sent(Peer to, int replication, long lastIndex, long bytes) implements Input {}

  /// An AppendEntries message was dropped or its entries were unreadable. The leader returns to
  /// probing.
  record SendFailed(Peer to, int replication) implements Input {}

  /// The connection that carries log entries to a peer has opened, so replication to that peer
  /// restarts. If heartbeats are rare, the opening of the separate heartbeat connection is reported
  /// too.
  record Connected(Peer peer) implements Input {}

  /// Reports whether the disk has space for the log or the database (durability.md rule D-e).
  record DiskSpace(boolean available) implements Input {}

  /// Entries up to `index` were removed from the log because a snapshot covers them (§7).
  record Compacted(long index) implements Input {}

  /// A chunk of snapshot `sent` was passed to the transport; null means that the send failed.
  /// `bytes` is the length of the chunk, and `size` that of the snapshot.
  record ChunkSent(Peer to, int replication, @Nullable SnapshotId sent, long bytes, long size)
      implements Input {}

  /// Reports that the state machine cannot be rebuilt because the log is compacted and no snapshot
  /// is intact, or that a leader's snapshot has repaired this (durability.md rule P6).
  ///
  /// @param atLeast a committed index that the snapshot must reach, or 0
  record StateLost(boolean lost, long atLeast) implements Input {}

  /// The first `offset` bytes of an incoming snapshot are stored, and the runtime can queue
  /// `window` more.
  record SnapshotStored(
      Peer from, long term, int replication, SnapshotId id, long offset, long window)
      implements Input {}

  /// An incoming snapshot is complete, verified and durable.
  record SnapshotReceived(Peer from, long term, int replication, SnapshotMeta meta)
      implements Input {}

  /// Reports that the member was alive and still idle at the given time. Idle groups send no
  /// heartbeats of their own, so this comes from one heartbeat between the two hosts that covers
  /// all such groups (protocol.md rule 37).
  record CoalescedHeartbeat(NodeId member, long atNanos) implements Input {}

  /// Tells an idle replica to resume its stopped timers, because a peer may have become active or
  /// failed.
  record Unquiesce() implements Input {}

  /// Selects one voter to campaign immediately when a group starts. `groupHash` is a hash of the
  /// group ID, so all members select the same voter (protocol.md rule 39).
  record StartupElection(int groupHash) implements Input {}

  /// Reports the commit index that the log recorded before a restart (durability.md rule O5).
  record StoredCommit(long index) implements Input {}

  /// Asks an idle leader to append a no-op with the current time (protocol.md rule 41).
  record RecordTime() implements Input {}

  /// Reports whether parts of the state machine's database are unreadable, and whether the leader
  /// should send a snapshot to replace it (durability.md rule P8).
  record DatabaseDamaged(boolean damaged, boolean wantsSnapshot) implements Input {}

  /// Reports whether a majority has found that this replica diverged (protocol.md rule 45).
  record Outvoted(boolean outvoted) implements Input {}

  /// Reports what the comparisons have shown about the other members (protocol.md rule 45).
  ///
  /// @param differing the members that differ from this replica, and have no majority against them
  /// @param outvoted the members whose latest report says that they are outvoted
  record PeersCompared(List<NodeId> differing, List<Peer> outvoted) implements Input {}

  /// Reports that a snapshot for a peer could not be written or read (protocol.md rule 18).
  record PeerSnapshotFailed() implements Input {}

  /// Reports whether the host is drained, so that the replica should avoid leading.
  record Drain(boolean drained) implements Input {}

  /// The deadline of the last [Effect.WakeAt] has passed.
  record Wake() implements Input {}
}
