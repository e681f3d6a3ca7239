package io.bowline.raft.multigroup;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A control message between hosts, outside the Raft protocol. It may be lost, delayed or
 * duplicated.
 */
public sealed interface HostMessage {
  /**
   * A coalesced heartbeat, which checks that both hosts agree on their quiesced groups (protocol
   * 37).
   *
   * @param bootId a random ID of the sending process; the reply echoes it and the send time
   * @param digest the sum of the sender's fingerprints
   */
  record Probe(long bootId, long sentNanos, long digest) implements HostMessage {}

  /**
   * The reply to {@link Probe}. It lists the replying host's fingerprints only if the sums differ.
   */
  record ProbeReply(long bootId, long sentNanos, boolean isSame, List<Long> fingerprints)
      implements HostMessage {}

  /**
   * Announces that the sender is alive. The copy for the balancing coordinator also lists the
   * groups that it leads (protocol 38).
   */
  record LeadershipReport(boolean isForCoordinator, List<LeaderReport> groups)
      implements HostMessage {}

  /** A broadcast that instructs the group's leader in {@code term} to transfer leadership. */
  record StartTransfer(GroupId group, long term, NodeId from, NodeId to) implements HostMessage {}

  /**
   * A broadcast that a transfer has finished. {@code nextTerm} is the new leader's term, or 0 if
   * none was observed.
   */
  record TransferFinished(StartTransfer move, long nextTerm) implements HostMessage {}

  /** A request to create or destroy the receiver's replica of a group. */
  sealed interface Request extends HostMessage {
    /** The request ID, which the reply repeats. */
    long requestId();

    /** The group of the replica. */
    GroupId group();
  }

  /**
   * Creates a replica that bootstraps with {@code initial}, or joins an existing group if that is
   * null.
   */
  record CreateReplica(long requestId, GroupId group, @Nullable Membership initial)
      implements Request {}

  /** Destroys the receiver's replica of the group, unless it has a different bootstrap ID. */
  record DestroyReplica(long requestId, GroupId group, FoundingId bootstrapId) implements Request {}

  /**
   * A request, together with the evidence by which the receiver decides whether it is stale.
   *
   * @param ageNanos for how long the sender has been trying
   * @param nonce from the latest {@link Challenge}; null asks for a challenge
   * @param incarnation the replica that the first challenge named, if any
   */
  record Guarded(
      long ageNanos, @Nullable Nonce nonce, @Nullable Incarnation incarnation, Request request)
      implements HostMessage {}

  /**
   * The reply to a {@link Guarded} request that has no valid nonce.
   *
   * @param incarnation the receiver's replica of the group; null if it has none
   */
  record Challenge(long requestId, Nonce nonce, @Nullable Incarnation incarnation)
      implements HostMessage {}

  /** Proves that a message is recent. Only the host that issued it interprets its components. */
  record Nonce(long bootId, long issuedNanos) {}

  /** The result of a {@link Request}. {@code problem} is empty on success. */
  record Reply(long requestId, String problem) implements HostMessage {}
}
