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

/**
 * Performs the leader's steps of a {@link LeadershipTransfer} (thesis §3.10). A transfer starts on
 * request, when a voter has a higher priority, or when the local disk is failing. The leader waits
 * until a successor has its entire log, releases its lease, and sends TimeoutNow (protocol.md rules
 * 28, 29).
 */
final class LeadershipTransferDriver {

  /**
   * The number of election timeouts for which a higher-priority voter must stay healthy before
   * leadership is transferred to it.
   */
  private static final int PROBATION_TIMEOUTS = 10;

  /** A follower is unhealthy after this many heartbeat intervals without a reply. */
  private static final int MISSED_HEARTBEATS = 4;

  private final CoreState state;
  private final Replicator replicator;
  private final LeaderLease lease;
  private final LeadershipTransfer currentTransfer;

  /** Voters that were already sent TimeoutNow in this transfer. A retry prefers the others. */
  private final Set<Peer> triedSuccessors = new LinkedHashSet<>();

  private long retryTimeoutNowAt;
  private long retryReleaseAt;
  private long nextPriorityTransferAt;

  LeadershipTransferDriver(CoreState state, Replicator replicator, LeaderLease lease) {
    this.state = state;
    this.replicator = replicator;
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

  /** Returns why the target (any voter, if null) cannot be elected now, or null if it can. */
  private @Nullable Refused checkElectable(@Nullable NodeId to) {
    String who = to == null ? "every other voter" : "'" + to + "'";
    List<FollowerProgress> reachable =
        voters(to).stream().filter(peer -> isReachable(peer.peer())).toList();
    if (reachable.isEmpty()) {
      return refused(Reason.NOT_REACHED, who + " is unresponsive: check that it is running");
    } else if (reachable.stream().noneMatch(peer -> peer.canLead(state.now()))) {
      return refused(Reason.NOT_CAUGHT_UP, who + " has a full disk or is waiting for a snapshot");
    } else if (!Quorum.isReached(state.members.effective(), this::isReachable)) {
      return refused(
          Reason.NOT_REACHED, "no majority has responded recently, so an election would fail");
    }
    return null;
  }

  private Refused refused(Reason reason, String message) {
    return new Refused(reason, message, state.self());
  }

  private boolean isReachable(Peer replica) {
    return replicator.isAlive(replica) && !state.connections.isLost(replica.id());
  }

  /**
   * Returns the voters other than this node, in membership order. In a joint configuration, only
   * the new voter set counts. If {@code onlyId} is not null, only voters with that ID are returned.
   */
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
    triedSuccessors.clear();
    retryTimeoutNowAt = state.now();
    retryReleaseAt = state.now();
    nextPriorityTransferAt = state.now() + probation();
    advance();
  }

  /**
   * Starts a leadership transfer if the local disk is failing, or if a voter with a higher priority
   * has been healthy for long enough. Called once per heartbeat interval. During a membership
   * change, {@code mayYield} is false, which rules out the second reason.
   */
  void maybeStartTransfer(boolean mayYield) {
    Peer preferred = preferredLeader();
    if (state.disk.isFailing(state.now()) && validate(null) == null) {
      begin(LeadershipTransfer.NO_TICKET, null, "the leader's disk is stalled or full");
    } else if (preferred != null && mayYield && validate(preferred.id()) == null) {
      begin(
          LeadershipTransfer.NO_TICKET,
          preferred.id(),
          "'" + preferred.id() + "' has a higher priority");
    }
  }

  /**
   * Returns the highest-priority voter that outranks this node and has been healthy for {@code
   * PROBATION_TIMEOUTS} election timeouts, or null. The wait keeps leadership from moving
   * repeatedly to a node that keeps crashing (protocol.md rule 29).
   */
  private @Nullable Peer preferredLeader() {
    Peer preferred = null;
    int highest = priority(state.selfPeer());
    for (FollowerProgress peer : voters(null)) {
      long healthyNanos = peer.trackHealthyNanos(isHealthy(peer), state.now());
      if (healthyNanos >= probation() && priority(peer.peer()) > highest) {
        preferred = peer.peer();
        highest = priority(preferred);
      }
    }
    return state.now() >= nextPriorityTransferAt ? preferred : null;
  }

  private boolean isHealthy(FollowerProgress peer) {
    return peer.isAlive(state.now(), MISSED_HEARTBEATS * state.config.heartbeatNanos())
        && peer.canLead(state.now())
        && replicator.isCaughtUp(peer.peer());
  }

  // ---- performing a transfer

  /** Takes the next possible step of the current transfer, if there is one. */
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
      sendTimeoutNow(ready.get(0).peer());
    }
  }

  /** Returns the eligible successors that have the entire log, best first. */
  private List<FollowerProgress> readySuccessors() {
    List<FollowerProgress> ready = voters(currentTransfer.target());
    ready.removeIf(
        peer ->
            peer.matchIndex() < state.log.lastIndex()
                || !isReachable(peer.peer())
                || !peer.canLead(state.now()));
    ready.sort(
        Comparator.comparing((FollowerProgress peer) -> triedSuccessors.contains(peer.peer()))
            .thenComparing(peer -> !isHealthy(peer))
            .thenComparing(peer -> priority(peer.peer()), Comparator.reverseOrder()));
    return ready;
  }

  /**
   * Sends TimeoutNow and schedules a retry, in case the message is lost or the successor crashes.
   * Retries are spaced out because two simultaneous candidates would split the vote.
   */
  private void sendTimeoutNow(Peer successor) {
    triedSuccessors.add(successor);
    CoreConfig config = state.config;
    retryTimeoutNowAt =
        state.now() + Math.max(config.heartbeatNanos(), config.electionTimeoutNanos() / 4);
    currentTransfer.sendTimeoutNow(successor);
  }
}
