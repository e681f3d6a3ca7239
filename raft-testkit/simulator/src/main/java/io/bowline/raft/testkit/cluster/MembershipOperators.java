package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftConfig;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.checks.leader.LeaderStepDownChecks;
import io.bowline.raft.testkit.checks.leader.MembershipChangeChecks;
import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.checks.model.RequestedMembershipChange;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The simulated operators that change the membership. They may request any change at any time,
/// except one that would leave no majority of intact disks, because only disaster recovery could
/// repair that.
public final class MembershipOperators {
  private static final int MAX_CONCURRENT_REQUESTS = 3;

  private final Cluster cluster;
  private final ProtocolChecks protocol;
  private final List<OperatorRequest> requests = new ArrayList<>();
  private final LeaderStepDownChecks stepDownChecks;
  private final MembershipChangeChecks checks;
  private final LeadershipTransferOperator transfers;
  private boolean hasRequestedChange;
  private boolean suspended;
  private boolean preVote = true;
  private boolean checkQuorum = true;

  MembershipOperators(
      Cluster cluster, LeaderStepDownChecks stepDownChecks, ConfiguredNodeLimits[] bounds) {
    this.checks =
        new MembershipChangeChecks(
            cluster.simulation(), cluster.protocol(), stepDownChecks, bounds);
    this.stepDownChecks = stepDownChecks;
    this.transfers = new LeadershipTransferOperator(cluster, bounds);
    cluster.network().observe(transfers);
    this.cluster = cluster;
    this.protocol = cluster.protocol();
    protocol
        .corruptionBudget()
        .setPlannedMemberships(() ->
            unresolvedRequests().stream()
                .map(request -> request.change().plannedVoters())
                .toList());
  }

  /// Returns whether the node in `slot` may have appended, but not yet written to disk, an entry
  /// that removes `id` from the voters.
  boolean mayHaveRemovedVoter(int slot, NodeId id) {
    return cluster.hosts().autopilot()
        || unresolvedRequests().stream()
            .anyMatch(request -> request.change().revokesVote(slot, id));
  }

  private List<OperatorRequest> unresolvedRequests() {
    requests.removeIf(request -> !request.mayTakeEffect());
    return requests;
  }

  /// Returns the checks on membership changes.
  public MembershipChangeChecks checks() {
    return checks;
  }

  /// Returns the operator that requests leadership transfers.
  public LeadershipTransferOperator transfers() {
    return transfers;
  }

  /// Schedules an immediate lease read on a node.
  public void readByLease(int slot) {
    cluster.node(slot).read(ReadMode.lease());
  }

  /// Sets the election options that nodes use from their next start.
  public void configure(boolean withPreVote, boolean withCheckQuorum) {
    preVote = withPreVote;
    checkQuorum = withCheckQuorum;
    if (!withCheckQuorum) {
      stepDownChecks.disableStepDownCheck();
    }
  }

  RaftConfig.Builder config() {
    return RaftConfig.builder().preVote(preVote).checkQuorum(checkQuorum);
  }

  /// Stops all retries and new requests until the run's faults are repaired, so that the group must
  /// finish pending membership changes without an operator's help.
  public void suspend() {
    suspended = true;
    requests.forEach(OperatorRequest::disableRetries);
  }

  /// Returns whether any membership change has been requested in this run.
  public boolean hasRequestedChange() {
    return hasRequestedChange;
  }

  /// Returns whether no request, membership change or leadership transfer is in progress.
  public boolean isIdle() {
    return requests.stream().allMatch(OperatorRequest::isEnded)
        && protocol.members().isStable()
        && transfers.isIdle();
  }

  /// Returns whether the operators are idle and no request with an unknown outcome can still take
  /// effect.
  public boolean areDone() {
    return unresolvedRequests().isEmpty() && isIdle();
  }

  /// Returns the latest committed membership, or null if no new request is allowed now.
  public ReferenceMembershipHistory.@Nullable Committed readMembership() {
    List<ReferenceMembershipHistory.Committed> history = protocol.members().history();
    boolean isBusy =
        requests.stream().filter(request -> !request.isEnded()).count() >= MAX_CONCURRENT_REQUESTS;
    return history.isEmpty()
            || isBusy
            || cluster.hosts().rebuilds()
            || cluster.hosts().autopilot()
            || (suspended && !cluster.isHealed())
        ? null
        : history.getLast();
  }

  /// Returns whether a machine can be wiped and reused, because its node ID is neither in the
  /// current membership nor in any that a pending change may produce.
  public boolean isFree(int slot) {
    NodeId id = cluster.id(slot);
    return mayBeWiped(slot)
        && protocol.corruptionBudget().possibleMemberships().stream()
            .allMatch(membership -> membership.member(id) == null);
  }

  /// Returns whether a machine's data directory can be erased because the group does not need it.
  /// This can be true while the machine's node ID is still a member, if that member refers to an
  /// earlier data directory.
  boolean mayBeWiped(int slot) {
    Peer directory = protocol.bootstrap().replica(slot);
    boolean isNamed =
        directory != null
            && !protocol.isCorrupted(slot)
            && protocol.corruptionBudget().possibleMemberships().stream()
                .anyMatch(membership -> ReferenceQuorum.contains(membership, directory));
    return !isNamed
        && (cluster.neighbour() == null
            || slot >= cluster.protocol().bootstrap().initialMemberCount())
        && unresolvedRequests().stream()
            .noneMatch(request -> request.change().adds(cluster.id(slot)));
  }

  /// Returns whether the change is safe to request, meaning that a majority of the resulting voters
  /// would have intact disks. If the request does not say which membership it is based on, its
  /// result can be predicted only while no other request is running.
  public boolean maySubmit(RequestedMembershipChange change) {
    boolean isUnknown =
        unresolvedRequests().stream()
                .map(OperatorRequest::change)
                .anyMatch(other -> other.readIndex() < 0 && other.concernsVoters())
            || (change.readIndex() < 0 && !areDone());
    return !change.concernsVoters()
        || (!isUnknown
            && ReferenceQuorum.hasMajority(change.plannedVoters(), voter -> isIntact(voter)));
  }

  /// Returns whether the voter's data is undamaged. Corrupt snapshots count as damage, because the
  /// voter may then need a leader to restore its state.
  private boolean isIntact(Member voter) {
    return !protocol.corruptionBudget().isLost(voter)
        && cluster.node(Names.slot(voter.id())).disk().counts().snapshotsCorrupted == 0;
  }

  /// Schedules the membership request as a new simulator event, without advancing the simulated
  /// time.
  public OperatorRequest submit(RequestedMembershipChange change, Duration within) {
    OperatorRequest request = new OperatorRequest(cluster, change, within);
    hasRequestedChange = true;
    requests.add(request);
    checks.onRequested(change);
    request.schedulePoll(0);
    return request;
  }

  /// Requests changes to the latest committed membership. Returns null if they are not allowed now.
  public @Nullable OperatorRequest submit(List<MemberChange> changes, Duration within) {
    return submit(changes, within, /* force= */ false);
  }

  /// Submits a generated change that has to succeed. A move is forced, because the leader refuses
  /// to move a voter that the quorum needs, and generated addresses are known to be right.
  public @Nullable OperatorRequest submitValid(List<MemberChange> changes, Duration within) {
    return submit(changes, within, changes.stream().anyMatch(MemberChange.Move.class::isInstance));
  }

  private @Nullable OperatorRequest submit(
      List<MemberChange> changes, Duration within, boolean force) {
    ReferenceMembershipHistory.Committed read = readMembership();
    RequestedMembershipChange change =
        read == null || changes.isEmpty()
            ? null
            : new RequestedMembershipChange(
                changes, read.membership(), read.index(), force, cluster.simulation().now());
    return change != null && maySubmit(change) ? submit(change, within) : null;
  }

  /// Requests a random valid change, retrying while nodes are not ready. Returns null if the drawn
  /// change is not applicable.
  public @Nullable OperatorRequest submitRandomChange(Prng random) {
    ReferenceMembershipHistory.Committed read = readMembership();
    List<MembershipChangeKind> kinds =
        Stream.of(MembershipChangeKind.values()).filter(MembershipChangeKind::isValid).toList();
    if (read == null) {
      return null;
    }
    MembershipChangeGenerator draw =
        new MembershipChangeGenerator(cluster, read.membership(), random)
            .draw(kinds.get(random.nextInt(kinds.size())));
    draw.newcomers().forEach(cluster::restart);
    OperatorRequest request = submitValid(draw.changes(), Duration.ofSeconds(5));
    if (request == null) {
      return null;
    }
    if (!draw.newcomers().isEmpty()) {
      // A simulated machine is wiped and restarted in no time. The leader rightly sees its former
      // replica until it has handled the end of their connection, and may refuse that replica.
      request.waitFor(cluster.faultFreePhases().maxElectionTimeoutNanos());
    }
    return request.retryUntilReady();
  }
}
