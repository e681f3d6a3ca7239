package io.bowline.raft.core;

import io.bowline.raft.model.CatchUp;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.TransferOutcome;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A task for the runtime; tasks are done in the order in which the core lists them. A send waits
 * until write {@code afterWrite} is durable.
 */
public sealed interface Effect {
  /** Make term and vote durable (§5.2). */
  record SaveBallot(long write, long term, @Nullable Peer votedFor) implements Effect {}

  /**
   * Append the {@code count} entries from {@code first} on of what this step has brought; what
   * stood there and behind is dropped. Of a Propose the payloads get these ids and this replicated
   * time (ns); of a received batch the entries are cut out as they are and {@code replicatedTime}
   * is 0.
   */
  record Append(long write, EntryId first, int count, long replicatedTime) implements Effect {}

  /** Append an entry of the core's own: a no-op if {@code membership} is null. */
  record AppendOwn(long write, EntryId id, @Nullable Membership membership, long replicatedTime)
      implements Effect {}

  /** Cut frames from memory or file into one AppendEntries; {@link Input.Sent} is the answer. */
  record SendEntries(
      Peer to,
      long term,
      int replication,
      EntryId prev,
      long firstIndex,
      long maxBytes,
      long commit)
      implements Effect {}

  /**
   * Send the part of a snapshot that begins at {@code offset}; the newest one from its beginning if
   * there is none of that id. It must hold the index {@code atLeast}: if none does, one is taken.
   * {@link Input.PartSent} is the answer.
   */
  record SendSnapshot(
      Peer to, long term, int replication, @Nullable SnapshotId id, long offset, long atLeast)
      implements Effect {}

  /** Keep the part of a snapshot that came; {@link Input.SnapshotStored} is the answer. */
  record StoreSnapshot(Peer from, long term, int replication) implements Effect {}

  /** The snapshot that was received takes the place of the whole log, which begins behind it. */
  record InstallSnapshot(long write, SnapshotMeta meta) implements Effect {}

  /**
   * Send, when write {@code afterWrite} is durable; dropped if the term has moved on (durability
   * O4).
   */
  record Send(Peer to, Message message, long afterWrite) implements Effect {}

  /**
   * Everything up to there is committed: apply it, as far as it is durable here (durability O5).
   */
  record Commit(long index) implements Effect {}

  /** Reads of these tickets may be served once {@code index} is applied. */
  record ReadsReady(long ticket, long index) implements Effect {}

  /** The index of that {@link Input.Watch} is applied where it has to be. */
  record Watched(long ticket) implements Effect {}

  /** A hand-over begins, and why: proposals are to wait; null: it is over (protocol 28). */
  record HandsOver(@Nullable String why) implements Effect {}

  /** The end of an {@link Input.Transfer}, for its caller. */
  record Transferred(long ticket, TransferOutcome outcome) implements Effect {}

  /** Tells the caller that the content of the ticket was certainly not done. */
  record Refuse(long ticket, Refusal refusal) implements Effect {}

  /** The end of an {@link Input.ChangeMembers}, for its caller. */
  record MembersAnswered(long ticket, MembershipOutcome outcome) implements Effect {}

  /** News of a learner for which an {@link Input.ChangeMembers} waits. */
  record CatchingUp(long ticket, CatchUp progress) implements Effect {}

  /** Dial these beside the members, in place of those before; {@link Input.Met} is the answer. */
  record LookFor(List<ProspectiveMember> nodes) implements Effect {}

  /** That membership is the newest one that is known to be committed. */
  record MembershipCommitted(long index, Membership membership) implements Effect {}

  /** Role, term or leader changed; says all three. */
  record RoleChanged(NodeRole role, long term, @Nullable NodeId leader) implements Effect {}

  /** Another membership is in force, since appended or since its entry was truncated (§6). */
  record MembershipChanged(long index, Membership membership) implements Effect {}

  /**
   * End every stream of that directory: it said what cannot be, or answers no more. Its owner dials
   * again; the reason is a warning. Of one that is silent only those that carry nothing.
   */
  record Reset(Peer peer, String reason, boolean isSilent) implements Effect {}

  /** The group is not healthy here, and why (durability P4); null: that is over. */
  record Unhealthy(@Nullable String reason) implements Effect {}

  /**
   * The group rests here with these members, by that round of that leader (protocol 36). {@link
   * Input.Heard} is owed before each further step, and {@link Input.Stir} if one of them does not.
   */
  record Rests(Peer leader, long term, long round, List<Peer> with) implements Effect {}

  /** It rests no longer. */
  record Stirs() implements Effect {}

  /** Step again with {@link Input.Wake} at that time (ns, the clock of {@code now}). */
  record WakeAt(long deadlineNanos) implements Effect {}
}
