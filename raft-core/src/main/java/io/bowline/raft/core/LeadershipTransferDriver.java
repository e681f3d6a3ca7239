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
 * A leader's part in a {@link LeadershipTransfer} (thesis §3.10): when one begins, by a call, for a
 * priority or for its disk, who succeeds, and when that one is told to campaign (protocol 28, 29).
 */
final class LeadershipTransferDriver {

  /** For so many election timeouts a preferred voter must have been well. */
  private static final int PROBATION = 10;

  /** Who has answered none of so many heartbeats is not in good contact. */
  private static final int MISSED_HEARTBEATS = 4;

  private final CoreState state;
  private final Replicator replicator;
  private final LeaderLease lease;
  private final LeadershipTransfer handOver;

  /** Who was told in this hand-over: they are the last to be told again. */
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

  // ---- beginnings

  void ask(Input.Transfer transfer) {
    Refused refused = refusal(transfer.to());
    if (refused == null) {
      begin(transfer.ticket(), transfer.to(), "it is asked to");
    } else {
      handOver.answer(transfer.ticket(), refused);
    }
  }

  private @Nullable Refused refusal(@Nullable NodeId to) {
    List<Member> members = state.members.effective().members();
    if (handOver.isUnderWay() || !state.members.selfVotes()) {
      return refused(
          Reason.RUNNING, state.self() + " hands over already: wait for the end of that");
    } else if (state.self().equals(to)) {
      return refused(Reason.SELF, "'" + to + "' leads already");
    } else if (to != null && members.stream().noneMatch(member -> member.id().equals(to))) {
      return refused(Reason.UNKNOWN_MEMBER, "there is no member '" + to + "'");
    } else if (voters(to).isEmpty()) {
      String what = to == null ? "there is no other voter" : "'" + to + "' is no voter";
      return refused(Reason.NOT_A_VOTER, what + ": promote one first");
    }
    return hindrance(to);
  }

  /** Why nobody who is meant could be elected, as things stand; null if somebody could. */
  private @Nullable Refused hindrance(@Nullable NodeId to) {
    String who = to == null ? "each other voter" : "'" + to + "'";
    List<FollowerProgress> there =
        voters(to).stream().filter(peer -> isThere(peer.peer())).toList();
    if (there.isEmpty()) {
      return refused(Reason.NOT_REACHED, who + " has not answered lately: start it");
    } else if (there.stream().noneMatch(peer -> peer.canLead(state.now()))) {
      return refused(Reason.NOT_CAUGHT_UP, who + " has a full disk, or waits for a snapshot");
    } else if (!Quorum.isReached(state.members.effective(), this::isThere)) {
      return refused(Reason.NOT_REACHED, "no majority has answered lately: it would elect nobody");
    }
    return null;
  }

  private Refused refused(Reason reason, String message) {
    return new Refused(reason, message, state.self());
  }

  private boolean isThere(Peer directory) {
    return replicator.isAlive(directory) && !state.streams.isLost(directory.id());
  }

  /** The others that vote and will go on to, in the order of the membership; of that id, or all. */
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

  /** With each heartbeat; {@code mayYield} unless somebody changes the members. */
  void timePassed(boolean mayYield) {
    Peer preferred = preferred();
    if (state.disk.isFailing(state.now()) && refusal(null) == null) {
      begin(LeadershipTransfer.OWN, null, "its disk stalls or is full");
    } else if (preferred != null && mayYield && refusal(preferred.id()) == null) {
      begin(
          LeadershipTransfer.OWN, preferred.id(), "'" + preferred.id() + "' has a higher priority");
    }
  }

  /**
   * protocol 29: of those that were well all through the probation the first of the highest
   * priority, if that is above the own one.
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

  // ---- steps

  /** Does what can be done now. */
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

  /** Those that are meant and have the whole log, the best one first. */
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

  /** The word may be lost, or its hearer die; two that campaign at once would split the votes. */
  private void tell(Peer successor) {
    told.add(successor);
    CoreConfig config = state.config;
    tellAgainAt =
        state.now() + Math.max(config.heartbeatNanos(), config.electionTimeoutNanos() / 4);
    handOver.tell(successor);
  }
}
