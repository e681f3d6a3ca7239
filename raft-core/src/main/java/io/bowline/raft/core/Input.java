package io.bowline.raft.core;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.model.SnapshotMeta;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Everything that can happen to a core. The mailbox folds waiting proposals into one Propose. */
public sealed interface Input {
  /** {@code sender} is the incarnation that said hello on the message's connection. */
  record Receive(Message message, Incarnation sender) implements Input {}

  /** {@code count} payloads of {@code bytes} in all wait for an index. */
  record Propose(long ticket, int count, long bytes) implements Input {}

  /** Linearizable reads wait; one confirming round serves all that wait (thesis §6.4). */
  record Read(long ticket, int count) implements Input {}

  /** The same, without a round as long as the leader has a lease (protocol 31). */
  record LeaseRead(long ticket, int count) implements Input {}

  /** Linearizable reads that this member answers, in whichever role (protocol 33). */
  record MemberRead(long ticket, int count) implements Input {}

  /** Somebody waits for so long until that index is applied on the voters. */
  record Watch(long ticket, long index, Reach reach, long withinNanos) implements Input {}

  /** The leader shall hand over to that member, or to the best one; ticket 0 wants no answer. */
  record Transfer(long ticket, @Nullable NodeId to) implements Input {}

  /** The transport's hint that the process of that term's leader is gone (protocol 30). */
  record LeaderGone(NodeId leader, long term, long connection) implements Input {}

  /**
   * An operator changes the membership, of which that of {@code readIndex} was read.
   *
   * @param force also into a configuration that might not serve
   * @param withinNanos so long the caller waits
   * @param withinBytes so much may be sent to a learner until it has caught up
   */
  record ChangeMembers(
      long ticket,
      long readIndex,
      boolean force,
      long withinNanos,
      long withinBytes,
      List<MemberChange> changes)
      implements Input {}

  /** The change of the membership that waits here ends, unless its last step is in the log. */
  record CancelChange() implements Input {}

  /** That directory answers where the id is dialled, this node's own too; null: none does. */
  record Met(NodeId id, @Nullable ReplicaInfo directory) implements Input {}

  /** A member has proof that this directory was removed (identity 17). */
  record Removed() implements Input {}

  /**
   * The state machine is so far; told before a heartbeat is answered, and before watches are looked
   * at.
   */
  record Applied(long index) implements Input {}

  /** All of the writes 1 to {@code write} are durable, in whichever file (durability O1). */
  record Durable(long write) implements Input {}

  /** That write failed, and with it all later ones (durability D-e). */
  record WriteFailed(long write) implements Input {}

  /** Frames up to {@code lastIndex} were cut and handed over; late if a file had to be read. */
  record Sent(Peer to, int replication, long lastIndex, long bytes) implements Input {}

  /** An AppendEntries was dropped or could not be cut: this peer falls back to probe. */
  record SendFailed(Peer to, int replication) implements Input {}

  /**
   * The connection for entries to that directory is open: time for a new replication. Where
   * heartbeats are rare, it is told of their connection too.
   */
  record Connected(Peer peer) implements Input {}

  /** The disk has no room for another segment, or has it again (durability D-e). */
  record DiskSpace(boolean available) implements Input {}

  /** Entries up to that index are no longer in the own log: a snapshot stands for them (§7). */
  record Compacted(long index) implements Input {}

  /** A part of that snapshot was handed over; null if none could be. */
  record PartSent(Peer to, int replication, @Nullable SnapshotId sent) implements Input {}

  /**
   * No snapshot here is whole, and the log does not have what stood before it: there is no state,
   * until a leader's snapshot has come; or it has come (durability P6).
   */
  record StateLost(boolean lost) implements Input {}

  /** So much of a snapshot that {@code from} sends in that term is here. */
  record SnapshotStored(Peer from, long term, int replication, SnapshotId id, long offset)
      implements Input {}

  /** All of it is here, durable and whole. */
  record SnapshotReceived(Peer from, long term, int replication, SnapshotMeta meta)
      implements Input {}

  /** While the group rests: at that time that member was known to rest with it (protocol 37). */
  record Heard(NodeId member, long atNanos) implements Input {}

  /** A member is not known to rest with it any more. */
  record Stir() implements Input {}

  /**
   * One of many groups starts. By {@code lot}, which all members have, one asks first (protocol
   * 39).
   */
  record Lot(int lot) implements Input {}

  /** The deadline of the last {@link Effect.WakeAt} has passed. */
  record Wake() implements Input {}
}
