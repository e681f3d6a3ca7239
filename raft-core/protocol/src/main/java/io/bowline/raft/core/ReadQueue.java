package io.bowline.raft.core;

import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.Message;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;

/// Holds reads on the leader until a quorum acknowledges a heartbeat round that started after they
/// arrived (thesis §6.4).
///
/// An earlier round is not enough. A majority could acknowledge round 7 and then elect another
/// leader, which commits a write. A later read that relied on round 7 would miss that write.
final class ReadQueue {
  private record Waiting(long ticket, int count, long round, long index) {}

  /// A ReadIndex request from a follower that serves the reads itself (protocol.md rule 33).
  private record FollowerRequest(Peer member, long requestId) {}

  /// ReadIndex requests beyond this limit are dropped, and their senders retry.
  private static final int MAX_FOLLOWER_REQUESTS = 1024;

  /// Limits the rounds or ReadIndex requests that reads add to a congested or dead link.
  static final int MAX_OVERLAPPING_ROUNDS = 16;

  private final CoreState state;
  private final ArrayDeque<Waiting> awaitingQuorum = new ArrayDeque<>();
  private final ArrayDeque<Input.Read> awaitingRound = new ArrayDeque<>();

  /// Followers' ReadIndex requests by ticket (request ID). These tickets are negative, so that they
  /// cannot collide with those of local reads.
  private final Map<Long, FollowerRequest> followerRequests = new LinkedHashMap<>();

  /// The request that was last answered for each follower that serves reads in this term.
  private final Map<Peer, Long> lastAnswered = new LinkedHashMap<>();

  private long lastFollowerTicket;
  private int count;
  private long newestRound;
  private long newestRoundAt;

  ReadQueue(CoreState state) {
    this.state = state;
  }

  void add(Input.Read read) {
    int allowed = state.config.maxWaitingReads();
    if (count + read.count() > allowed) {
      state.refuse(read.ticket(), new Refusal.Overloaded("maxWaitingReads", allowed, count));
      return;
    }
    count += read.count();
    awaitingRound.add(read);
  }

  void add(Peer member, Message.ReadIndex request) {
    if (followerRequests.size() < MAX_FOLLOWER_REQUESTS) {
      followerRequests.put(--lastFollowerTicket, new FollowerRequest(member, request.question()));
      awaitingRound.add(new Input.Read(lastFollowerTicket, 0));
    }
  }

  private void release(long ticket, long index) {
    FollowerRequest followerRequest = ticket < 0 ? followerRequests.remove(ticket) : null;
    if (followerRequest == null) {
      state.readsReady(ticket, index);
    } else {
      sendReadIndexReply(followerRequest.member(), followerRequest.requestId(), index);
    }
  }

  void sendReadIndexReply(Peer member, long requestId, long index) {
    lastAnswered.put(member, requestId);
    state.sendAfterTermAndVote(
        member, new Message.ReadIndexReply(state.self(), state.term(), requestId, index));
  }

  /// Sends the commit index to the followers that serve reads, so that their watches need not wait
  /// for a heartbeat. Repeating an answer with a higher index is safe (protocol.md rule 33).
  void announceCommit() {
    // A dropped learner that still heard from this leader would never ask to be added again.
    lastAnswered.keySet().removeIf(peer -> !state.members.effective().names(peer));
    lastAnswered.forEach(
        (member, request) -> sendReadIndexReply(member, request, state.commitIndex()));
  }

  boolean isEmpty() {
    return awaitingQuorum.isEmpty() && awaitingRound.isEmpty();
  }

  /// Returns whether the leader should send a round of heartbeats to confirm its leadership for
  /// waiting reads. While a recent round is unanswered, newer reads wait so that they can share the
  /// next one.
  boolean needsRound() {
    if (awaitingRound.isEmpty()) {
      return false;
    }
    Waiting oldest = awaitingQuorum.peek();
    return oldest == null
        || (state.now() - newestRoundAt >= state.config.readRoundSpacingNanos()
            && newestRound - oldest.round() + 1 < MAX_OVERLAPPING_ROUNDS);
  }

  /// Records the start of a heartbeat round. Reads that were not yet waiting for a round now wait
  /// for this one, and will be served at the current commit index.
  void onRoundStarted(long round) {
    Invariant.ROUNDS_GROW.require(round > newestRound, round, newestRound);
    newestRound = round;
    newestRoundAt = state.now();
    for (Input.Read read = awaitingRound.poll(); read != null; read = awaitingRound.poll()) {
      awaitingQuorum.add(new Waiting(read.ticket(), read.count(), round, state.commitIndex()));
    }
  }

  /// Lets all reads proceed that were waiting for the given heartbeat round or an earlier one.
  /// Called when a quorum has acknowledged that round.
  void onRoundConfirmed(long round) {
    for (Waiting next = awaitingQuorum.peek();
        next != null && next.round() <= round;
        next = awaitingQuorum.peek()) {
      awaitingQuorum.remove();
      count -= next.count();
      release(next.ticket(), next.index());
    }
  }

  /// Lets all waiting reads proceed without a heartbeat round. Used when the leader is the only
  /// voter, and so needs no other node to confirm its leadership.
  void releaseAll() {
    onRoundConfirmed(newestRound);
    for (Input.Read read = awaitingRound.poll(); read != null; read = awaitingRound.poll()) {
      count -= read.count();
      release(read.ticket(), state.commitIndex());
    }
  }

  /// Refuses all local reads. Follower requests are dropped, because followers retry with the next
  /// leader.
  void refuseAll() {
    awaitingQuorum.removeIf(read -> followerRequests.containsKey(read.ticket()));
    awaitingRound.removeIf(read -> followerRequests.containsKey(read.ticket()));
    awaitingQuorum.forEach(read -> state.refuse(read.ticket(), new Refusal.NotLeader()));
    awaitingRound.forEach(read -> state.refuse(read.ticket(), new Refusal.NotLeader()));
    awaitingQuorum.clear();
    awaitingRound.clear();
  }
}
