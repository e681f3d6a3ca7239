package io.bowline.raft.core;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.Peer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * The rest of a group (protocol 36): when a leader offers one, and to whom. Only timers depend on
 * it: a node that rests in error is a slow node, which Raft bears.
 */
final class Quiescence {
  private final CoreState state;
  private final Replicator replicator;

  /** Those who were offered the rest, and have not agreed yet. */
  private final Set<Peer> asked = new LinkedHashSet<>();

  /** The round of the offer; 0 while there is none. */
  private long round;

  /** That of the offer before: a member must have answered a later one. */
  private long offeredLast;

  /** Calls put it off, and an offer that was given up; an election does not. */
  private long notBefore = Long.MIN_VALUE;

  Quiescence(CoreState state, Replicator replicator) {
    this.state = state;
    this.replicator = replicator;
  }

  /** Everything is, but time, figures and the answers that a quiet leader gets anyway. */
  static boolean isEndedBy(Input input) {
    if (input instanceof Input.Receive in) {
      return !(in.message() instanceof Message.HeartbeatReply
          || in.message() instanceof Message.RestReply);
    }
    return !(input instanceof Input.Wake
        || input instanceof Input.Applied
        || input instanceof Input.Heard
        || input instanceof Input.Compacted);
  }

  /** More of these may follow soon. */
  static boolean isCall(Input input) {
    return input instanceof Input.Propose
        || input instanceof Input.Read
        || input instanceof Input.LeaseRead
        || input instanceof Input.MemberRead
        || (input instanceof Input.Receive in && in.message() instanceof Message.ReadIndex);
  }

  /**
   * A follower's part: only with all of the log, and nothing that a leader would have to hear of.
   */
  static boolean agrees(CoreState state, Message.Rest offer, Peer leader) {
    boolean agrees =
        state.config.mayRest()
            && isAllHere(state, offer.commit())
            && offer.replication() == state.current().followedReplication();
    if (agrees) {
      state.ask(new Effect.Rests(leader, state.term(), offer.round(), List.of(leader)));
      state.sendWhenBallotDurable(
          leader, new Message.RestReply(state.self(), state.term(), offer.round()));
    }
    return agrees;
  }

  /** Whether this node's log ends there, committed and durable, and nothing is amiss with it. */
  private static boolean isAllHere(CoreState state, long last) {
    return state.log.lastIndex() == last
        && state.commitIndex() == last
        && state.disk.durableIndex() == last
        && state.ballotIsDurable()
        && state.disk.hasRoom()
        && !state.hasLostState();
  }

  boolean isAgreed() {
    return round != 0 && asked.isEmpty();
  }

  /**
   * In place of a heartbeat, if it is time for it and all who are there have all; one that is not
   * agreed by now is given up.
   *
   * @param next the newest round
   */
  boolean offer(long next, boolean nothingWaits) {
    long last = state.log.lastIndex();
    if (round != 0) {
      end(true);
      return false;
    } else if (!state.config.mayRest()
        || !nothingWaits
        || state.handOver.isUnderWay()
        || state.now() < notBefore
        || !isAllHere(state, last)
        || state.applied() < last) {
      return false;
    }
    List<FollowerProgress> there =
        replicator.bySlot().stream().filter(Objects::nonNull).filter(this::isThere).toList();
    List<Peer> with = there.stream().map(FollowerProgress::peer).toList();
    if (!there.stream().allMatch(this::needsNothing)
        || !Quorum.isReached(
            state.members.effective(),
            voter -> with.contains(voter) || voter.equals(state.selfPeer()))) {
      return false;
    }
    round = next;
    offeredLast = next;
    asked.addAll(with);
    state.ask(new Effect.Rests(state.selfPeer(), state.term(), round, with));
    for (FollowerProgress peer : there) {
      state.sendWhenBallotDurable(
          peer.peer(),
          new Message.Rest(state.self(), state.term(), peer.replication(), round, last));
    }
    return true;
  }

  /** One that is not comes back on a new connection, which ends the rest. */
  private boolean isThere(FollowerProgress peer) {
    return replicator.isAlive(peer.peer())
        || (state.streams.isConnected(peer.peer()) && !state.streams.isLost(peer.peer().id()));
  }

  /** Not the leadership either (protocol 29). */
  private boolean needsNothing(FollowerProgress peer) {
    Membership members = state.members.effective();
    Member other = members.member(peer.peer());
    Member self = members.member(state.selfPeer());
    boolean isPreferred =
        other != null && self != null && other.role().votes() && other.priority() > self.priority();
    return !isPreferred
        && peer.round() > offeredLast
        && replicator.isAlive(peer.peer())
        && peer.canLead(state.now())
        && peer.reached() >= state.log.lastIndex();
  }

  void agreed(Peer member, Message.RestReply reply) {
    if (reply.round() == round) {
      asked.remove(member);
    }
  }

  /** It counts as an answered heartbeat does, but confirms no read and promises nothing. */
  void heard(Input.Heard heard) {
    for (FollowerProgress peer : replicator.bySlot()) {
      if (round != 0 && peer != null && peer.peer().id().equals(heard.member())) {
        peer.answeredRound(0, peer.replication(), heard.atNanos(), heard.atNanos());
      }
    }
  }

  /** Whether there was an offer; there is none now. */
  boolean end(boolean putsOff) {
    boolean wasOffered = round != 0;
    if (wasOffered) {
      round = 0;
      asked.clear();
      state.ask(new Effect.Stirs());
    }
    notBefore = putsOff ? state.now() + state.config.restAfterNanos() : notBefore;
    return wasOffered;
  }

  /** Heartbeats of the groups of one host are due together, and so leave in one message. */
  long nextBeatAt() {
    long interval = state.config.heartbeatNanos();
    return state.now()
        + interval
        - (state.config.mayRest() ? Math.floorMod(state.now(), interval) : 0);
  }
}
