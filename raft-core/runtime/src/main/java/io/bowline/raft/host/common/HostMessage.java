package io.bowline.raft.host.common;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.compare.HashReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A control message between hosts, outside the Raft protocol. It may be lost, delayed or
/// duplicated.
public sealed interface HostMessage {
  /// One heartbeat that stands in for those of all quiesced (idle) groups that two hosts share. It
  /// also checks that both hosts agree on which groups are idle (protocol.md rule 37).
  ///
  /// @param bootId a random ID of the sending process; the reply echoes it and the send time
  /// @param digest the sum of the sender's fingerprints, which are hashes that each identify one
  ///   idle leader-follower pair
  record Probe(long bootId, long sentNanos, long digest) implements HostMessage {}

  /// The reply to [Probe]. If the two hosts disagree on which groups are idle, it lists a
  /// fingerprint (hash) for each group that is idle on the replying host.
  record ProbeReply(long bootId, long sentNanos, boolean isSame, List<Long> fingerprints)
      implements HostMessage {}

  /// A periodic message that tells other hosts that the sender is alive. When it goes to the host
  /// that coordinates leader balancing, it also lists the groups that the sender leads (protocol.md
  /// rule 38).
  record LeadershipReport(boolean isForCoordinator, List<LeaderReport> groups)
      implements HostMessage {}

  /// A broadcast that instructs the group's leader in `term` to transfer leadership.
  record StartTransfer(GroupId group, long term, NodeId from, NodeId to) implements HostMessage {}

  /// A broadcast that a transfer has finished. `nextTerm` is the new leader's term, or 0 if none
  /// was observed.
  record TransferFinished(StartTransfer move, long nextTerm) implements HostMessage {}

  /// The hashes with which the receiver's replica of a group compares its own.
  record Hashes(GroupId group, HashReport report) implements HostMessage {}

  /// Asks for the receiver's wall clock (protocol.md rule 46).
  record ClockRequest(Nonce nonce) implements HostMessage {}

  /// Repeats the request's nonce, with the sender's wall clock in milliseconds since 1970.
  record ClockReply(Nonce nonce, long wallMillis) implements HostMessage {}

  /// A request to create, check or destroy the receiver's replica of a group.
  sealed interface Request extends HostMessage {
    /// The request ID, which the reply repeats.
    long requestId();

    /// The group of the replica.
    GroupId group();

    /// Whether this request asks for an empty replica that joins an existing group.
    default boolean isJoin() {
      return this instanceof CreateReplica create && create.initial() == null;
    }

    /// Whether this request changes a replica, and so must be [Guarded].
    default boolean changesReplica() {
      return this instanceof CreateReplica || this instanceof DestroyReplica;
    }
  }

  /// Asks the receiving host to create a replica of the group. The replica starts a new group with
  /// the members in `initial`, or joins an existing group if that is null.
  record CreateReplica(long requestId, GroupId group, @Nullable Membership initial)
      implements Request {}

  /// Asks the receiving host to destroy its replica of the group. The bootstrap ID must match,
  /// which protects a different group that was created under the same name.
  record DestroyReplica(long requestId, GroupId group, FoundingId bootstrapId) implements Request {}

  /// Asks whether the receiver's replica has completed bootstrap. The receiver answers [InProgress]
  /// until it has, or until it cannot. The request changes nothing, so it is not guarded.
  ///
  /// @param needsLeader whether the replica must also know a leader
  record CheckReplica(long requestId, GroupId group, boolean needsLeader) implements Request {}

  /// Asks whether the receiver stores a replica of the group. If so, the reply has a [Created].
  ///
  /// @param digest identifies the sender's list and the hosts that it asks; the receiver's must be
  ///   equal
  record FindReplica(long requestId, GroupId group, long digest) implements Request {}

  /// Tells the sender of a [Request] why it has no [Reply] yet.
  record InProgress(long requestId, String reason) implements HostMessage {}

  /// Wraps a request to create or destroy a replica with the data that the receiver needs to
  /// recognize a delayed or outdated request.
  ///
  /// @param ageNanos for how long the sender has been trying
  /// @param nonce the token from the receiver's latest [Challenge]; null asks for a challenge
  /// @param incarnation identifies the replica that the receiver had at its first challenge, if any
  record Guarded(
      long ageNanos, @Nullable Nonce nonce, @Nullable Incarnation incarnation, Request request)
      implements HostMessage {}

  /// The reply to a [Guarded] request that has no valid nonce. The sender must repeat the request
  /// with this nonce, to prove that the request is not an old, delayed message.
  ///
  /// @param incarnation identifies the receiver's replica of the group; null if it has none
  record Challenge(long requestId, Nonce nonce, @Nullable Incarnation incarnation)
      implements HostMessage {}

  /// A short-lived token that a host issues and that a sender repeats to prove that its message is
  /// recent. Only the issuing host interprets the components.
  record Nonce(long bootId, long issuedNanos) {}

  /// The result of a [Request].
  ///
  /// @param created set after a successful [CreateReplica]
  record Reply(long requestId, HostResult result, @Nullable Created created)
      implements HostMessage {
    public Reply(long requestId, HostResult result) {
      this(requestId, result, null);
    }
  }

  /// The replica that satisfies a [CreateReplica].
  ///
  /// @param existingId the bootstrap ID if the replica existed and had one already, otherwise null
  record Created(@Nullable FoundingId existingId) {}

  /// A message that serves to replace a host's lost replicas (identity.md rules 21 and 22).
  sealed interface Replacement extends HostMessage {}

  /// The sender's address, for a receiver that has lost its memberships and so cannot dial it.
  record HostAddress(String address) implements Replacement {}

  /// Asks for a [MembershipReport] on each group that the sender belongs or belonged to.
  ///
  /// @param confirmQuorum whether leaders must confirm their quorum before they report
  /// @param group the only group of interest, or null for all groups
  record MembershipQuery(Nonce nonce, boolean confirmQuorum, @Nullable GroupId group)
      implements Replacement {}

  /// A group's committed membership and its log index, as known to the sender.
  ///
  /// @param nonce repeats the request's nonce
  /// @param groupCount the number of reports that answer the query; 0 after [ReplaceReplica], and
  ///   while a sender under autopilot is still opening its groups
  /// @param hasQuorum whether a quorum answered this leader after the query arrived, and no
  ///   membership change is in flight
  /// @param problem why a requested replacement was refused; otherwise empty
  /// @param bootstrapId tells groups of the same name apart
  /// @param isPlaced whether autopilot places the group on the sender
  /// @param healingIndex this leader's commit index, if a majority of the voters, without the
  ///   receiver, serve from undamaged databases; otherwise 0
  record MembershipReport(
      Nonce nonce,
      GroupId group,
      int groupCount,
      boolean isLeader,
      boolean hasQuorum,
      String problem,
      long index,
      Membership membership,
      FoundingId bootstrapId,
      boolean isPlaced,
      long healingIndex)
      implements Replacement {}

  /// Asks a leader to replace the sender's lost replica with the one that the sender now runs.
  record ReplaceReplica(Nonce nonce, GroupId group, Incarnation lost) implements Replacement {}

  /// The report that a host under autopilot sends to the others once a second.
  ///
  /// @param address the address that its transport advertises
  /// @param digest identifies its list of hosts
  /// @param pauseCount how often autopilot was paused or resumed
  /// @param acceptsReplicas whether it would follow an [Invitation] now
  /// @param leaders the addresses of the leaders of its root groups, which a new host may not list
  record HostReport(
      String address,
      long digest,
      long pauseCount,
      boolean acceptsReplicas,
      Map<NodeId, String> leaders,
      List<Applicant> applicants)
      implements HostMessage {
    public static final int MAX_APPLICANTS = 64;

    /// Returns the host's application to the group, or null if it makes none.
    public @Nullable Applicant applicant(GroupId group) {
      return applicants.stream().filter(one -> one.group().equals(group)).findFirst().orElse(null);
    }
  }

  /// Says once a second which group a host's root replica belongs to, so that the other hosts
  /// notice a separate group of the same name (autopilot.md rule 16).
  ///
  /// @param isActive whether the sender leads, or has known a leader beside a separate group
  record RootReport(GroupId group, FoundingId bootstrapId, boolean isActive)
      implements HostMessage {}

  /// A replica that knows no leader, and asks to be made a member in case it is none.
  record Applicant(GroupId group, Incarnation incarnation, @Nullable FoundingId bootstrapId) {}

  /// The report on placed groups that a host under autopilot sends to each reporting host once a
  /// second. The receiver believes it only if `echo` is recent.
  ///
  /// @param echo the latest nonce that the sender has from the receiver, or null if it has none
  /// @param neededHosts the members of the sender's placed replicas; null if the sender cannot
  ///   tell, because a replica is closed or its root replica has not joined
  /// @param missed the receiver's replicas that are not able to serve, in groups that the sender
  ///   leads. If there are more than [#MAX_MISSED], successive reports name them in turn
  record PlacementReport(
      Nonce nonce,
      @Nullable Nonce echo,
      PlacementState state,
      @Nullable Set<NodeId> neededHosts,
      List<MissedReplica> missed)
      implements HostMessage {
    public static final int MAX_MISSED = 128;
  }

  /// A host's progress toward readiness.
  enum PlacementState {
    /// The host is starting, and a stored replica has not served yet.
    OPENING,
    /// The host is starting, and waits only for the leaders' reports.
    STARTING,
    /// A leader misses a replica that the host stores.
    MISSING_REPLICA,
    /// A leader misses a replica that the host has lost.
    LOST_REPLICA,
    READY
  }

  /// The replica of a group that its leader's committed membership names on a host.
  record MissedReplica(GroupId group, Incarnation incarnation) {}

  /// A leader's request to create an empty replica of a placed group, which then applies.
  record Invitation(GroupId group) implements HostMessage {}
}
