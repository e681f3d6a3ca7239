package io.bowline.raft.core;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.TransferOutcome.Reason;
import io.bowline.raft.model.TransferOutcome.Refused;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Performs the leader's steps of a [LeadershipTransfer] (thesis §3.10). A transfer starts on
/// request, when the host is drained, when a voter has a higher priority, or when the local disk or
/// state machine is failing. The leader waits until a successor has its entire log, releases its
/// lease, and sends TimeoutNow (protocol.md rules 28, 29).
final class LeadershipTransferDriver {

  /// The number of election timeouts for which a higher-priority voter must stay able to serve
  /// before leadership is transferred to it.
  private static final int PROBATION_TIMEOUTS = 10;

  /// The election timeouts for which a voter must be able to serve before it relieves a slow
  /// leader. A shorter time than the leader has lagged would prove nothing.
  private static final int MIN_RELIEF_TIMEOUTS = ServingMonitor.GIVE_WAY_TIMEOUTS;

  private static final int MAX_RELIEF_TIMEOUTS = 30;

  /// The election timeouts between the attempts of a leader that can still serve, because each
  /// attempt delays proposals.
  private static final int DRAIN_RETRY_TIMEOUTS = 4;

  private final CoreState state;
  private final Replicator replicator;
  private final ServingMonitor serving;
  private final LeaderLease lease;
  private final LeadershipTransfer currentTransfer;

  /// Voters that were already sent TimeoutNow in this transfer. A retry prefers the others.
  private final Set<Peer> triedSuccessors = new LinkedHashSet<>();

  private long retryTimeoutNowAt;
  private long retryReleaseAt;
  private long nextPriorityTransferAt;
  private long nextDrainTransferAt = Long.MIN_VALUE;
  private int drainAttempts;
  private long nextGiveWayAt = Long.MIN_VALUE;

  /// If this leader's term ends before this time, the replica gets a penalty.
  private long declinesIfReplacedBefore = Long.MIN_VALUE;

  /// Whether this leader is failing or closing, so that the current transfer may fall back on a
  /// voter that declines leadership.
  private boolean isUrgent;

  LeadershipTransferDriver(
      CoreState state, Replicator replicator, ServingMonitor serving, LeaderLease lease) {
    this.state = state;
    this.replicator = replicator;
    this.serving = serving;
    this.lease = lease;
    this.currentTransfer = state.transfer;
    this.nextPriorityTransferAt = state.now() + probation();
  }

  private long probation() {
    return PROBATION_TIMEOUTS * state.config.electionTimeoutNanos();
  }

  // ---- starting a transfer

  void request(Input.Transfer transfer) {
    Refused refused = validate(transfer.to());
    if (refused == null && !isUrgent(transfer.ticket(), transfer.to())) {
      refused = checkWilling(transfer.to());
    }
    if (refused == null) {
      begin(transfer.ticket(), transfer.to(), "requested");
    } else {
      currentTransfer.reportOutcome(transfer.ticket(), refused);
    }
  }

  private @Nullable Refused validate(@Nullable NodeId to) {
    List<Member> members = state.members.effective().members();
    if (currentTransfer.isInProgress() || !state.members.selfIsVoter()) {
      return refused(
          Reason.RUNNING,
          state.self() + " is already transferring leadership: wait for the transfer to finish");
    } else if (state.self().equals(to)) {
      return refused(Reason.SELF, "'" + to + "' is already the leader");
    } else if (to != null && members.stream().noneMatch(member -> member.id().equals(to))) {
      return refused(Reason.UNKNOWN_MEMBER, "there is no member '" + to + "'");
    } else if (voters(to).isEmpty()) {
      String what = to == null ? "there is no other voter" : "'" + to + "' is not a voter";
      return refused(Reason.NOT_A_VOTER, what + ": promote a learner first");
    }
    return checkElectable(to);
  }

  /// Returns why the target (any voter, if null) cannot be elected now, or null if it can.
  private @Nullable Refused checkElectable(@Nullable NodeId to) {
    String who = to == null ? "every other voter" : "'" + to + "'";
    List<FollowerProgress> reachable =
        voters(to).stream().filter(peer -> serving.isReachable(peer.peer())).toList();
    if (reachable.isEmpty()) {
      return refused(Reason.NOT_REACHED, who + " is unresponsive: check that it is running");
    } else if (reachable.stream().noneMatch(peer -> serving.mayTakeOver(peer.peer()))) {
      return refused(Reason.NOT_CAUGHT_UP, serving.describe(reachable.getFirst().peer()));
    } else if (!Quorum.isReached(state.members.effective(), serving::isReachable)) {
      return refused(
          Reason.NOT_REACHED, "no majority has responded recently, so an election would fail");
    }
    return null;
  }

  /// Only a failing or closing leader starts a transfer with neither a caller nor a target.
  private static boolean isUrgent(long ticket, @Nullable NodeId to) {
    return ticket == LeadershipTransfer.NO_TICKET && to == null;
  }

  /// Returns a refusal if the target (each possible successor, if null) declines leadership.
  private @Nullable Refused checkWilling(@Nullable NodeId to) {
    if (voters(to).stream()
        .anyMatch(peer -> !peer.declinesLeadership() && serving.mayTakeOver(peer.peer()))) {
      return null;
    }
    String who = to == null ? "every available voter " : "'" + to + "' ";
    return refused(
        Reason.NOT_CAUGHT_UP,
        who
            + ServingProblem.DECLINES_LEADERSHIP.description()
            + ": undrain its host, or run bowline doctor");
  }

  private Refused refused(Reason reason, String message) {
    return new Refused(reason, message, state.self());
  }

  /// Returns the voters other than this node, in membership order. In a joint configuration, only
  /// the new voter set counts. If `onlyId` is not null, only voters with that ID are returned.
  private List<FollowerProgress> voters(@Nullable NodeId onlyId) {
    List<FollowerProgress> voters = new ArrayList<>();
    for (Member member : state.members.effective().members()) {
      Peer replica = member.peer();
      FollowerProgress peer = replica == null ? null : replicator.peer(replica);
      if (peer != null
          && member.role().votesIncoming()
          && (onlyId == null || onlyId.equals(member.id()))) {
        voters.add(peer);
      }
    }
    return voters;
  }

  private int priority(Peer replica) {
    Member member = state.members.effective().member(replica);
    return member == null ? 0 : member.priority();
  }

  private void begin(long ticket, @Nullable NodeId to, String why) {
    currentTransfer.begin(ticket, to, why);
    isUrgent = isUrgent(ticket, to);
    triedSuccessors.clear();
    retryTimeoutNowAt = state.now();
    retryReleaseAt = state.now();
    nextPriorityTransferAt = state.now() + probation();
    advance();
  }

  /// Starts a leadership transfer if this replica is outvoted, if the local disk or state machine
  /// is failing and another voter can do better, if the host is drained, or if a voter has a higher
  /// priority. Called once per heartbeat interval. During a membership change, `mayYield` is false,
  /// which rules out the last two reasons.
  void maybeStartTransfer(boolean mayYield) {
    Peer preferred = preferredLeader();
    if (state.isOutvoted() && validate(null) == null) {
      // This leader serves nobody, so even a voter that declines leadership is better.
      begin(LeadershipTransfer.NO_TICKET, null, "the leader is outvoted");
    } else if (state.disk.isFailing(state.now())
        && (state.disk.hasSpace() || serving.othersMightServe())
        && validate(null) == null) {
      begin(LeadershipTransfer.NO_TICKET, null, "the leader's disk is stalled or full");
    } else if (serving.hasSlowerDiskThanQuorum() && mayGiveWay()) {
      declineIfReplaced();
      giveWay("the leader's disk is slower than its followers' disks");
    } else if (serving.cannotApply() && hasFasterVoter() && canCommit() && validate(null) == null) {
      if (!serving.hasApplyBacklog()) {
        declineIfReplaced();
      }
      begin(LeadershipTransfer.NO_TICKET, null, "the leader's state machine is not keeping up");
    } else if (state.isDatabaseDamaged() && mayGiveWay()) {
      giveWay("the leader's database is damaged");
    } else if (preferred != null && mayYield && canCommit() && validate(preferred.id()) == null) {
      begin(
          LeadershipTransfer.NO_TICKET,
          preferred.id(),
          "'" + preferred.id() + "' has a higher priority");
    } else if (state.willingness.isDrained() && mayYield && state.now() >= nextDrainTransferAt) {
      maybeTransferForDrain();
    }
  }

  /// Gives way because a reachable member waits for a snapshot that this leader failed to write.
  /// Each voter gets one try, because this one then declines for a while. The member repeats its
  /// request, so an attempt that is impossible now is made after the next failure.
  void onPeerSnapshotFailed() {
    boolean isAwaited =
        replicator.bySlot().stream()
            .anyMatch(peer ->
                peer != null
                    && !peer.snapshot().isServed()
                    && serving.problem(peer.peer()) == ServingProblem.NEEDS_SNAPSHOT);
    if (isAwaited && mayGiveWay()) {
      declineIfReplaced();
      giveWay("the leader cannot write a snapshot for a member");
    }
  }

  /// Makes this replica decline leadership if the transfer that is about to start ends its term. An
  /// attempt that fails costs no penalty. The period is longer than a transfer, because a successor
  /// may still campaign after the transfer has timed out.
  private void declineIfReplaced() {
    declinesIfReplacedBefore =
        state.now() + DRAIN_RETRY_TIMEOUTS * state.config.electionTimeoutNanos();
  }

  /// Returns whether a recent transfer for a failure makes the end of this term cost a penalty.
  boolean isGivingWayAfterFailure() {
    return state.now() < declinesIfReplacedBefore;
  }

  /// A voter that declines leadership is no better than this leader.
  private boolean mayGiveWay() {
    return state.now() >= nextGiveWayAt
        && hasWillingSuccessor()
        && canCommit()
        && validate(null) == null;
  }

  private void giveWay(String why) {
    nextGiveWayAt = state.now() + DRAIN_RETRY_TIMEOUTS * state.config.electionTimeoutNanos();
    begin(LeadershipTransfer.NO_TICKET, null, why);
  }

  /// Transfers to an able and willing voter of the highest priority. The replica's random
  /// incarnation breaks ties, which spreads a host's groups over the other hosts. A retry takes the
  /// next voter.
  private void maybeTransferForDrain() {
    List<FollowerProgress> best = voters(null);
    best.removeIf(peer -> peer.declinesLeadership() || !serving.isAble(peer.peer()));
    if (best.isEmpty() || !canCommit() || validate(null) != null) {
      return;
    }
    int highest = best.stream().mapToInt(peer -> priority(peer.peer())).max().orElseThrow();
    best.removeIf(peer -> priority(peer.peer()) < highest);
    int turn = Long.hashCode(state.selfPeer().incarnation().low()) + drainAttempts++;
    Peer successor = best.get(Math.floorMod(turn, best.size())).peer();
    nextDrainTransferAt = state.now() + DRAIN_RETRY_TIMEOUTS * state.config.electionTimeoutNanos();
    begin(LeadershipTransfer.NO_TICKET, successor.id(), "the host is drained");
  }

  /// Returns the highest-priority voter that outranks this node and has been able to serve for
  /// `PROBATION_TIMEOUTS` election timeouts, or null. The wait keeps leadership from moving
  /// repeatedly to a node that keeps crashing (protocol.md rule 29).
  private @Nullable Peer preferredLeader() {
    Peer preferred = null;
    int highest = priority(state.selfPeer());
    for (FollowerProgress peer : voters(null)) {
      if (peer.declinesLeadership()) {
        continue;
      }
      if (state.now() - peer.serving().ableSince() >= probation()
          && priority(peer.peer()) > highest) {
        preferred = peer.peer();
        highest = priority(preferred);
      }
    }
    return state.now() >= nextPriorityTransferAt ? preferred : null;
  }

  /// Returns whether a successor could commit the first entry of its term, which reads wait for.
  private boolean canCommit() {
    return Quorum.isReached(state.members.effective(), serving::storesEntries)
        && (state.disk.hasSpace() || serving.othersMightServe());
  }

  /// Returns whether some voter applies entries promptly. Equally slow replicas finish their
  /// batches at different times, so each looks caught up now and then. A voter that has lagged must
  /// therefore keep up for twice as long as it lagged.
  ///
  /// A leader without a backlog of entries, such as one that is busy with queries, cannot tell
  /// whether another voter would do better. Each voter then gets one try: a leader that steps down
  /// declines leadership for a while, and the last one that is willing stays.
  private boolean hasFasterVoter() {
    long timeout = state.config.electionTimeoutNanos();
    for (FollowerProgress peer : voters(null)) {
      long required = MIN_RELIEF_TIMEOUTS * timeout + 2 * peer.serving().lastApplyLagNanos();
      if (state.now() - peer.serving().ableSince()
              >= Math.min(required, MAX_RELIEF_TIMEOUTS * timeout)
          && (serving.hasApplyBacklog() || !peer.declinesLeadership())) {
        return true;
      }
    }
    return false;
  }

  // ---- performing a transfer

  /// Takes the next possible step of the current transfer, if there is one.
  void advance() {
    if (!currentTransfer.isInProgress()) {
      return;
    }
    Refused obstacle = checkElectable(currentTransfer.target());
    if (obstacle != null && triedSuccessors.isEmpty()) {
      currentTransfer.abort(obstacle.reason(), obstacle.message());
      return;
    }
    List<FollowerProgress> ready = readySuccessors();
    if (!ready.isEmpty() && state.now() >= retryReleaseAt) {
      retryReleaseAt = state.now() + state.config.heartbeatNanos() / 2;
      lease.release();
    }
    ready.removeIf(peer -> !lease.allowsElectionOf(peer.peer()));
    if (!ready.isEmpty() && state.now() >= retryTimeoutNowAt) {
      sendTimeoutNow(ready.getFirst().peer());
    }
  }

  /// Returns the eligible successors that have the entire log, best first.
  private List<FollowerProgress> readySuccessors() {
    List<FollowerProgress> ready = voters(currentTransfer.target());
    ready.removeIf(peer -> peer.matchIndex() < state.log.lastIndex() || !isEligible(peer.peer()));
    ready.sort(
        Comparator.comparing((FollowerProgress peer) -> triedSuccessors.contains(peer.peer()))
            .thenComparing(peer -> !serving.isAble(peer.peer()))
            .thenComparing(peer -> priority(peer.peer()), Comparator.reverseOrder()));
    return ready;
  }

  /// Returns whether a voter may succeed this leader. A voter with an apply backlog may do so only
  /// if the alternative is no better: this leader if the transfer names its target, and otherwise
  /// the other voters. A voter that declines leadership is the last resort of an urgent transfer.
  private boolean isEligible(Peer voter) {
    if (serving.declinesLeadership(voter) && (!isUrgent || hasWillingSuccessor())) {
      return false;
    }
    if (serving.problem(voter) != ServingProblem.APPLY_LAGGING) {
      return serving.mayTakeOver(voter);
    }
    return currentTransfer.target() == null
        ? voters(null).stream()
            .noneMatch(
                other -> serving.isAble(other.peer()) && (isUrgent || !other.declinesLeadership()))
        : !serving.isAble(state.selfPeer());
  }

  private boolean hasWillingSuccessor() {
    return voters(null).stream()
        .filter(peer -> !peer.declinesLeadership())
        .map(FollowerProgress::peer)
        .anyMatch(
            peer -> serving.isAble(peer) || serving.problem(peer) == ServingProblem.CATCHING_UP);
  }

  /// Returns the best successor for a leader that cannot wait for one, or null if there is no
  /// voter.
  @Nullable Peer immediateSuccessor() {
    return voters(null).stream()
        .max(
            Comparator.comparing((FollowerProgress peer) -> serving.mayTakeOver(peer.peer()))
                .thenComparing(peer -> serving.isAble(peer.peer()))
                .thenComparing(peer -> !peer.declinesLeadership())
                .thenComparingLong(FollowerProgress::matchIndex)
                .thenComparingInt(peer -> priority(peer.peer())))
        .map(FollowerProgress::peer)
        .orElse(null);
  }

  /// Sends TimeoutNow and schedules a retry, in case the message is lost or the successor crashes.
  /// Retries are spaced out because two simultaneous candidates would split the vote.
  private void sendTimeoutNow(Peer successor) {
    triedSuccessors.add(successor);
    CoreConfig config = state.config;
    retryTimeoutNowAt =
        state.now() + Math.max(config.heartbeatNanos(), config.electionTimeoutNanos() / 4);
    currentTransfer.sendTimeoutNow(successor);
  }
}
