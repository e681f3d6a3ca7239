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
 * until a successor has its entire log, releases its lease, and sends TimeoutNow (protocol 28, 29).
 */
final class LeadershipTransferDriver {

  /** The number of election timeouts for which a higher-priority voter must stay healthy. */
  private static final int PROBATION = 10;

  /** A follower is unhealthy after this many heartbeat intervals without a reply. */
  private static final int MISSED_HEARTBEATS = 4;

  private final CoreState state;
  private final Replicator replicator;
  private final LeaderLease lease;
  private final LeadershipTransfer handOver;

  /** Voters that were already sent TimeoutNow in this transfer. A retry prefers the others. */
  private final Set<Peer> told = new LinkedHashSet<>();

  private long tellAgainAt;
  private long releaseAgainAt;
  private long yieldsAfter;

  LeadershipTransferDriver(CoreState state, Replicator replicator, LeaderLease lease) {
    this.state = state;
    this.replicator = replicator;
    this.lease = lease;
    this.handOver = state.handOver;
    this.yieldsAfter = state.now() + probation();
  }

  private long probation() {
    return PROBATION * state.config.electionTimeoutNanos();
  }

  // ---- starting a transfer

  void ask(Input.Transfer transfer) {
    Refused refused = refusal(transfer.to());
    if (refused == null) {
      begin(transfer.ticket(), transfer.to(), "requested");
    } else {
      handOver.answer(transfer.ticket(), refused);
    }
  }

  private @Nullable Refused refusal(@Nullable NodeId to) {
    List<Member> members = state.members.effective().members();
    if (handOver.isUnderWay() || !state.members.selfVotes()) {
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
    return hindrance(to);
  }

  /** Returns why the target (any voter, if null) cannot be elected now, or null if it can. */
  private @Nullable Refused hindrance(@Nullable NodeId to) {
    String who = to == null ? "every other voter" : "'" + to + "'";
    List<FollowerProgress> there =
        voters(to).stream().filter(peer -> isThere(peer.peer())).toList();
    if (there.isEmpty()) {
      return refused(Reason.NOT_REACHED, who + " is unresponsive: check that it is running");
    } else if (there.stream().noneMatch(peer -> peer.canLead(state.now()))) {
      return refused(Reason.NOT_CAUGHT_UP, who + " has a full disk or is waiting for a snapshot");
    } else if (!Quorum.isReached(state.members.effective(), this::isThere)) {
      return refused(
          Reason.NOT_REACHED, "no majority has responded recently, so an election would fail");
    }
    return null;
  }

  private Refused refused(Reason reason, String message) {
    return new Refused(reason, message, state.self());
  }

  private boolean isThere(Peer directory) {
    return replicator.isAlive(directory) && !state.streams.isLost(directory.id());
  }

  /**
   * Returns the other voters of the incoming configuration in membership order, filtered by ID if
   * one is given.
   */
  private List<FollowerProgress> voters(@Nullable NodeId of) {
    List<FollowerProgress> voters = new ArrayList<>();
    for (Member member : state.members.effective().members()) {
      Peer directory = member.peer();
      FollowerProgress peer = directory == null ? null : replicator.peer(directory);
      if (peer != null && member.role().votesIncoming() && (of == null || of.equals(member.id()))) {
        voters.add(peer);
      }
    }
    return voters;
  }

  private int priority(Peer directory) {
    Member member = state.members.effective().member(directory);
    return member == null ? 0 : member.priority();
  }

  private void begin(long ticket, @Nullable NodeId to, String why) {
    handOver.begin(ticket, to, why);
    told.clear();
    tellAgainAt = state.now();
    releaseAgainAt = state.now();
    yieldsAfter = state.now() + probation();
    goOn();
  }

  /**
   * Starts a transfer if the disk is failing or a stable voter has a higher priority. Called once
   * per heartbeat interval; {@code mayYield} is false during a membership change.
   */
  void timePassed(boolean mayYield) {
    Peer preferred = preferred();
    if (state.disk.isFailing(state.now()) && refusal(null) == null) {
      begin(LeadershipTransfer.OWN, null, "the leader's disk is stalled or full");
    } else if (preferred != null && mayYield && refusal(preferred.id()) == null) {
      begin(
          LeadershipTransfer.OWN, preferred.id(), "'" + preferred.id() + "' has a higher priority");
    }
  }

  /**
   * Returns the highest-priority voter that outranks this node and has stayed healthy throughout
   * the probation period, or null. The probation stops a node in a crash loop from disrupting the
   * group (protocol 29).
   */
  private @Nullable Peer preferred() {
    Peer preferred = null;
    int highest = priority(state.selfPeer());
    for (FollowerProgress peer : voters(null)) {
      long wellFor = peer.wellFor(isWell(peer), state.now());
      if (wellFor >= probation() && priority(peer.peer()) > highest) {
        preferred = peer.peer();
        highest = priority(preferred);
      }
    }
    return state.now() >= yieldsAfter ? preferred : null;
  }

  private boolean isWell(FollowerProgress peer) {
    return peer.isAlive(state.now(), MISSED_HEARTBEATS * state.config.heartbeatNanos())
        && peer.canLead(state.now())
        && replicator.isCaughtUp(peer.peer());
  }

  // ---- performing a transfer

  /** Takes the next possible step of the current transfer, if there is one. */
  void goOn() {
    if (!handOver.isUnderWay()) {
      return;
    }
    Refused hindrance = hindrance(handOver.named());
    if (hindrance != null && told.isEmpty()) {
      handOver.giveUp(hindrance.reason(), hindrance.message());
      return;
    }
    List<FollowerProgress> ready = ready();
    if (!ready.isEmpty() && state.now() >= releaseAgainAt) {
      releaseAgainAt = state.now() + state.config.heartbeatNanos() / 2;
      lease.release();
    }
    ready.removeIf(peer -> !lease.letsElect(peer.peer()));
    if (!ready.isEmpty() && state.now() >= tellAgainAt) {
      tell(ready.get(0).peer());
    }
  }

  /** Returns the eligible successors that have the entire log, best first. */
  private List<FollowerProgress> ready() {
    List<FollowerProgress> ready = voters(handOver.named());
    ready.removeIf(
        peer ->
            peer.matchIndex() < state.log.lastIndex()
                || !isThere(peer.peer())
                || !peer.canLead(state.now()));
    ready.sort(
        Comparator.comparing((FollowerProgress peer) -> told.contains(peer.peer()))
            .thenComparing(peer -> !isWell(peer))
            .thenComparing(peer -> priority(peer.peer()), Comparator.reverseOrder()));
    return ready;
  }

  /**
   * Sends TimeoutNow and schedules a retry, in case the message is lost or the successor crashes.
   * Retries are spaced out because two simultaneous candidates would split the vote.
   */
  private void tell(Peer successor) {
    told.add(successor);
    CoreConfig config = state.config;
    tellAgainAt =
        state.now() + Math.max(config.heartbeatNanos(), config.electionTimeoutNanos() / 4);
    handOver.tell(successor);
  }
}
