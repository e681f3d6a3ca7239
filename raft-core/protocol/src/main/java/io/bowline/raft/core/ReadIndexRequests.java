package io.bowline.raft.core;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.Message;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Obtains a read index from the leader for reads that this replica serves itself (protocol.md rule
/// 33). One ReadIndex request covers all reads that were waiting when it was sent. Reads survive a
/// leader change, and fail after one election timeout.
///
/// Requests are numbered so that a late or duplicate reply cannot serve a newer read. Its index
/// could precede a write that was acknowledged before that read arrived.
final class ReadIndexRequests {

  /// A batch of reads that waits for a read index from the leader. Only the reply to request
  /// `minRequestId` or a later one may be used, because earlier requests were sent before these
  /// reads arrived.
  private record Waiting(long ticket, int count, long minRequestId, long since) {}

  private final CoreState state;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private int count;

  /// ID of the latest request. It starts at a random value so that IDs from before a restart do not
  /// recur.
  private long lastRequestId = -1;

  private long lastRequestTerm;
  private long lastRequestAt;
  private long retryAt = Long.MIN_VALUE;

  ReadIndexRequests(CoreState state) {
    this.state = state;
  }

  void add(Input.MemberRead read) {
    int allowed = state.config.maxWaitingReads();
    if (count + read.count() > allowed) {
      state.refuse(read.ticket(), new Refusal.Overloaded("maxWaitingReads", allowed, count));
      return;
    }
    if (lastRequestId < 0) {
      lastRequestId = state.randomBelow(1L << 60);
    }
    count += read.count();
    waiting.add(new Waiting(read.ticket(), read.count(), lastRequestId + 1, state.now()));
  }

  /// Handles a reply from the current term's leader.
  void onReply(Message.ReadIndexReply reply) {
    if (reply.question() > lastRequestId) {
      return; // ignore a reply to a request from before this node restarted
    }
    while (!waiting.isEmpty() && waiting.element().minRequestId() <= reply.question()) {
      state.emit(new Effect.ReadsReady(remove().ticket(), reply.index()));
    }
    if (reply.question() == lastRequestId) {
      retryAt = Long.MIN_VALUE;
    }
  }

  private Waiting remove() {
    Waiting first = waiting.remove();
    count -= first.count();
    return first;
  }

  /// Moves the waiting reads forward after each input to the core. If this node is now the leader,
  /// it takes them over. Otherwise expired reads fail, and a ReadIndex request goes to the leader
  /// if one is needed.
  void advance(Role role) {
    while (!waiting.isEmpty() && role instanceof Leader leader && leader.canServeReads()) {
      Waiting first = remove();
      leader.read(new Input.Read(first.ticket(), first.count()));
    }
    while (!waiting.isEmpty() && state.now() >= oldestDeadline()) {
      state.refuse(remove().ticket(), unconfirmed(role.leader()));
    }
    Peer leader = requestTarget(role);
    if (leader != null && (state.now() >= nextRequestAt() || lastRequestTerm != state.term())) {
      lastRequestId++;
      lastRequestTerm = state.term();
      lastRequestAt = state.now();
      retryAt = state.now() + state.config.heartbeatNanos();
      state.sendAfterTermAndVote(
          leader, new Message.ReadIndex(state.self(), lastRequestTerm, lastRequestId));
    }
  }

  /// Returns when to send the next request. Some read must be waiting.
  private long nextRequestAt() {
    boolean hasNewReads = waiting.getLast().minRequestId() > lastRequestId;
    long unanswered = lastRequestId - waiting.element().minRequestId() + 1;
    return hasNewReads && unanswered < ReadQueue.MAX_OVERLAPPING_ROUNDS
        ? Math.min(retryAt, lastRequestAt + state.config.readRoundSpacingNanos())
        : retryAt;
  }

  private @Nullable Peer requestTarget(Role role) {
    return waiting.isEmpty() || role instanceof Leader ? null : state.termState().leader();
  }

  private long oldestDeadline() {
    return waiting.element().since() + state.config.electionTimeoutNanos();
  }

  private Refusal unconfirmed(@Nullable NodeId leader) {
    return new Refusal.Unconfirmed(
        (leader == null
                ? state.self() + " has had no leader"
                : "'" + leader + "' has not answered " + state.self())
            + " for an election timeout: try another member");
  }

  long wakeAtNanos(Role role) {
    if (waiting.isEmpty()) {
      return Role.NEVER;
    }
    return requestTarget(role) == null
        ? oldestDeadline()
        : Math.min(oldestDeadline(), nextRequestAt());
  }
}
