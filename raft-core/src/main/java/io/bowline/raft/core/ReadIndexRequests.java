package io.bowline.raft.core;

import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Reads that this member answers by an index which its leader confirms (protocol 33). One question
 * is under way for all of them; they wait for whoever leads, an election timeout at most.
 *
 * <p>Without the numbers: the answer to an earlier question comes late, or twice. Its index is
 * older than a write that was acknowledged before the read came.
 */
final class ReadIndexRequests {

  /** The answer to {@code question}, or to a later one, serves it. */
  private record Waiting(long ticket, int count, long question, long since) {}

  private final CoreState state;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
  private int count;

  /** The number of the newest question; drawn at first, for an earlier process has had some too. */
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

  /** An answer of this term's leader. */
  void answered(Message.ReadIndexReply reply) {
    if (reply.question() > asked) {
      return; // to an earlier process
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

  /** Behind each step. */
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
                ? state.self() + " has known no leader"
                : "'" + leader + "' has not answered " + state.self())
            + " for an election timeout: ask another member");
  }

  long wakeAtNanos(Role role) {
    if (waiting.isEmpty()) {
      return Role.NEVER;
    }
    return whomToAsk(role) == null ? givesUpAt() : Math.min(givesUpAt(), askAgainAt);
  }
}
