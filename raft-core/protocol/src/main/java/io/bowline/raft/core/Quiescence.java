package io.bowline.raft.core;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/// Decides when an idle group stops its heartbeats and election timers (protocol.md rule 36). The
/// leader offers to quiesce once all reachable members have applied the entire log, and stops its
/// own timer after they all accept.
///
/// Quiescence affects only timers, never safety: to Raft, a node that quiesces by mistake is merely
/// slow.
final class Quiescence {
  private final CoreState state;
  private final Replicator replicator;
  private final ServingMonitor serving;

  /// The followers that have not yet accepted the leader's offer to stop heartbeats while the group
  /// is idle.
  private final Set<Peer> awaitingReply = new LinkedHashSet<>();

  /// The heartbeat number that identifies the leader's current offer to stop heartbeats, or 0 if
  /// there is no offer.
  private long round;

  /// The heartbeat number of the leader's previous offer to stop heartbeats. It makes no new offer
  /// until the followers have acknowledged a later heartbeat.
  private long lastOfferRound;

  /// The earliest time at which the leader may offer its followers to stop heartbeats. Client
  /// requests and offers that were not accepted postpone this time; elections do not.
  private long notBefore = Long.MIN_VALUE;

  Quiescence(CoreState state, Replicator replicator, ServingMonitor serving) {
    this.state = state;
    this.replicator = replicator;
    this.serving = serving;
  }

  /// Returns whether an input wakes the group. All do, except timers, progress reports and the
  /// replies that an idle leader receives anyway.
  static boolean isEndedBy(Input input) {
    if (input instanceof Input.Receive in) {
      return !(in.message() instanceof Message.HeartbeatReply
          || in.message() instanceof Message.QuiesceReply);
    }
    return !(input instanceof Input.Wake
        || input instanceof Input.Applied
        || input instanceof Input.CoalescedHeartbeat
        || input instanceof Input.Compacted);
  }

  /// Returns whether an input comes from a client, which suggests that more will follow.
  static boolean isClientRequest(Input input) {
    return input instanceof Input.Propose
        || input instanceof Input.Read
        || input instanceof Input.LeaseRead
        || input instanceof Input.MemberRead
        || (input instanceof Input.Receive in && in.message() instanceof Message.ReadIndex);
  }

  /// Accepts the leader's offer to stop heartbeats and election timers, if this follower is healthy
  /// and has the entire log. Returns whether it accepted.
  static boolean tryAcceptOffer(CoreState state, Message.Quiesce offer, Peer leader) {
    boolean accepts =
        state.config.mayQuiesce()
            && state.willingness.isLastReportFinal()
            && isHealthyAndCommittedTo(state, offer.commit())
            && offer.replication() == state.termState().verifiedStreamId();
    if (accepts) {
      state.emit(new Effect.Quiesced(leader, state.term(), offer.round(), List.of(leader)));
      state.sendAfterTermAndVote(
          leader, new Message.QuiesceReply(state.self(), state.term(), offer.round()));
    }
    return accepts;
  }

  /// Returns whether this replica is healthy and its log ends at `last`, committed and durable.
  private static boolean isHealthyAndCommittedTo(CoreState state, long last) {
    return state.log.lastIndex() == last
        && state.commitIndex() == last
        && state.disk.durableIndex() == last
        && state.isTermAndVoteDurable()
        && state.disk.hasSpace()
        && !state.hasLostState()
        && !state.isDatabaseDamaged();
  }

  boolean isQuiescent() {
    return round != 0 && awaitingReply.isEmpty();
  }

  /// Offers to quiesce instead of sending a heartbeat, if the group is idle and all reachable
  /// members are up to date. Abandons an earlier offer that is still open.
  ///
  /// @param latestRound the latest heartbeat round
  /// @return whether an offer was made
  boolean tryOffer(long latestRound, boolean isIdle) {
    long last = state.log.lastIndex();
    if (round != 0) {
      end(true);
      return false;
    } else if (!state.config.mayQuiesce()
        || !isIdle
        || state.isOutvoted()
        || state.transfer.isInProgress()
        || state.now() < notBefore
        || !isHealthyAndCommittedTo(state, last)
        || state.applied() < last) {
      return false;
    }
    List<FollowerProgress> reachable =
        replicator.bySlot().stream().filter(Objects::nonNull).filter(this::isReachable).toList();
    List<Peer> participants = reachable.stream().map(FollowerProgress::peer).toList();
    if (!reachable.stream().allMatch(this::isReadyToQuiesce)
        || !Quorum.isReached(
            state.members.effective(),
            voter -> participants.contains(voter) || voter.equals(state.selfPeer()))) {
      return false;
    }
    round = latestRound;
    lastOfferRound = latestRound;
    awaitingReply.addAll(participants);
    state.emit(new Effect.Quiesced(state.selfPeer(), state.term(), round, participants));
    for (FollowerProgress peer : reachable) {
      state.sendAfterTermAndVote(
          peer.peer(),
          new Message.Quiesce(state.self(), state.term(), peer.streamId(), round, last));
    }
    return true;
  }

  /// Returns whether a follower is reachable. The group may stop its heartbeats without the consent
  /// of an unreachable follower, because they resume when that follower reconnects.
  private boolean isReachable(FollowerProgress peer) {
    return replicator.isAlive(peer.peer()) || state.connections.isConnected(peer.peer());
  }

  /// Returns whether heartbeats to a follower may stop. It must be healthy and up to date, and must
  /// not be due to receive the leadership because of a drain or a higher priority (protocol.md rule
  /// 29).
  private boolean isReadyToQuiesce(FollowerProgress peer) {
    Membership members = state.members.effective();
    Member other = members.member(peer.peer());
    Member self = members.member(state.selfPeer());
    boolean isPreferred =
        other != null
            && self != null
            && other.role().votes()
            && !peer.declinesLeadership()
            && (state.willingness.isDrained() || other.priority() > self.priority());
    return !isPreferred
        && peer.round() > lastOfferRound
        && serving.storesEntries(peer.peer())
        && peer.caughtUpIndex() >= state.log.lastIndex();
  }

  void onOfferAccepted(Peer member, Message.QuiesceReply reply) {
    if (reply.round() == round) {
      awaitingReply.remove(member);
    }
  }

  /// Records that a follower answered the heartbeat that its host exchanges with this one on behalf
  /// of all idle groups. This keeps the leader from stepping down for lack of a quorum, but does
  /// not confirm reads or extend a lease. The host counts from the time of the offer, which is a
  /// contact only if the follower has accepted it.
  void onCoalescedHeartbeat(Input.CoalescedHeartbeat heard) {
    for (FollowerProgress peer : replicator.bySlot()) {
      if (round != 0
          && peer != null
          && peer.peer().id().equals(heard.member())
          && !awaitingReply.contains(peer.peer())) {
        peer.onHeartbeatReply(0, peer.streamId(), heard.atNanos(), heard.atNanos());
      }
    }
  }

  /// Ends the idle state in which heartbeats are stopped, or withdraws the leader's pending offer
  /// to enter it. Returns false if the group was active and no offer was pending.
  boolean end(boolean postponeNextOffer) {
    boolean wasOffered = round != 0;
    if (wasOffered) {
      round = 0;
      awaitingReply.clear();
      state.emit(new Effect.Unquiesced());
    }
    notBefore = postponeNextOffer ? state.now() + state.config.restAfterNanos() : notBefore;
    return wasOffered;
  }

  /// Returns when to send the next heartbeat. If quiescence is enabled, the time is aligned to a
  /// multiple of the heartbeat interval, so that a host can send the heartbeats of many groups in
  /// one message.
  long nextHeartbeatAt() {
    long interval = state.config.heartbeatNanos();
    return state.now()
        + interval
        - (state.config.mayQuiesce() ? Math.floorMod(state.now(), interval) : 0);
  }
}
