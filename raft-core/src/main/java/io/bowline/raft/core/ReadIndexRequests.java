package io.bowline.raft.core;

import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Obtains a read index from the leader for reads that this replica serves itself (protocol 33). One
 * ReadIndex request covers all reads that were waiting when it was sent. Reads survive a leader
 * change, and fail after one election timeout.
 *
 * <p>Requests are numbered so that a late or duplicate reply cannot serve a newer read. Its index
 * could precede a write that was acknowledged before that read arrived.
 */
final class ReadIndexRequests {

  /** A batch of reads, with the ID of the first request whose reply may serve it. */
  private record Waiting(long ticket, int count, long question, long since) {}

  private final CoreState state;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private int count;

  /**
   * ID of the latest request. It starts at a random value so that IDs from before a restart do not
   * recur.
   */
  private long asked = -1;

  private long askedIn;
  private long askAgainAt = Long.MIN_VALUE;

  ReadIndexRequests(CoreState state) {
    this.state = state;
  }

  void add(Input.MemberRead read) {
    int allowed = state.config.maxWaitingReads();
    if (count + read.count() > allowed) {
      state.refuse(read.ticket(), new Refusal.Overloaded("maxWaitingReads", allowed, count));
      return;
    }
    if (asked < 0) {
      asked = state.draw(1L << 60);
    }
    count += read.count();
    waiting.add(new Waiting(read.ticket(), read.count(), asked + 1, state.now()));
  }

  /** Handles a reply from the current term's leader. */
  void answered(Message.ReadIndexReply reply) {
    if (reply.question() > asked) {
      return; // the request was sent before a restart
    }
    while (!waiting.isEmpty() && waiting.element().question() <= reply.question()) {
      state.ask(new Effect.ReadsReady(remove().ticket(), reply.index()));
    }
    if (reply.question() == asked) {
      askAgainAt = Long.MIN_VALUE;
    }
  }

  private Waiting remove() {
    Waiting first = waiting.remove();
    count -= first.count();
    return first;
  }

  /**
   * Passes reads to the local leader, expires them, or sends a request as needed. Called after
   * every step.
   */
  void goOn(Role role) {
    while (!waiting.isEmpty() && role instanceof Leader leader && leader.answersReads()) {
      Waiting first = remove();
      leader.read(new Input.Read(first.ticket(), first.count()));
    }
    while (!waiting.isEmpty() && state.now() >= givesUpAt()) {
      state.refuse(remove().ticket(), unconfirmed(role.leader()));
    }
    Peer leader = whomToAsk(role);
    if (leader != null && (state.now() >= askAgainAt || askedIn != state.term())) {
      asked++;
      askedIn = state.term();
      askAgainAt = state.now() + state.config.heartbeatNanos();
      state.sendWhenBallotDurable(leader, new Message.ReadIndex(state.self(), askedIn, asked));
    }
  }

  private @Nullable Peer whomToAsk(Role role) {
    return waiting.isEmpty() || role instanceof Leader ? null : state.current().leader();
  }

  private long givesUpAt() {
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
    return whomToAsk(role) == null ? givesUpAt() : Math.min(givesUpAt(), askAgainAt);
  }
}
