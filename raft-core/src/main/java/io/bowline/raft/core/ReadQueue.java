package io.bowline.raft.core;

import io.bowline.raft.model.Message;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Holds reads on the leader until a quorum acknowledges a heartbeat round that started after they
 * arrived (thesis §6.4).
 *
 * <p>An earlier round is not enough. A majority could acknowledge round 7 and then elect another
 * leader, which commits a write. A later read that relied on round 7 would miss that write.
 */
final class ReadQueue {
  private record Waiting(long ticket, int count, long round, long index) {}

  /** A ReadIndex request from a follower that serves the reads itself (protocol 33). */
  private record Asker(Peer member, long question) {}

  /** ReadIndex requests beyond this limit are dropped, and their senders retry. */
  private static final int MOST_ASKERS = 1024;

  private final CoreState state;
  private final ArrayDeque<Waiting> asked = new ArrayDeque<>();
  private final ArrayDeque<Input.Read> unasked = new ArrayDeque<>();

  /** Follower requests by ticket. These tickets are negative, to avoid those of the runtime. */
  private final Map<Long, Asker> askers = new LinkedHashMap<>();

  private long lastAsker;
  private int count;
  private long newestRound;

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
    unasked.add(read);
  }

  void add(Peer member, Message.ReadIndex ask) {
    if (askers.size() < MOST_ASKERS) {
      askers.put(--lastAsker, new Asker(member, ask.question()));
      unasked.add(new Input.Read(lastAsker, 0));
    }
  }

  private void ready(long ticket, long index) {
    Asker asker = ticket < 0 ? askers.remove(ticket) : null;
    if (asker == null) {
      state.readsReady(ticket, index);
    } else {
      answer(asker.member(), asker.question(), index);
    }
  }

  void answer(Peer member, long question, long index) {
    state.sendWhenBallotDurable(
        member, new Message.ReadIndexReply(state.self(), state.term(), question, index));
  }

  boolean isEmpty() {
    return asked.isEmpty() && unasked.isEmpty();
  }

  /**
   * Returns whether reads need a new round. While earlier reads await theirs, new ones accumulate.
   */
  boolean wantsRound() {
    return asked.isEmpty() && !unasked.isEmpty();
  }

  /**
   * Assigns the new round to all reads that have none, with the commit index as their read index.
   */
  void roundBegins(long round) {
    Invariant.ROUNDS_GROW.require(round > newestRound, round, newestRound);
    newestRound = round;
    for (Input.Read read = unasked.poll(); read != null; read = unasked.poll()) {
      asked.add(new Waiting(read.ticket(), read.count(), round, state.commitIndex()));
    }
  }

  /** Releases the reads of all rounds up to the given one, which a quorum has acknowledged. */
  void confirmed(long round) {
    for (Waiting next = asked.peek(); next != null && next.round() <= round; next = asked.peek()) {
      asked.remove();
      count -= next.count();
      ready(next.ticket(), next.index());
    }
  }

  /**
   * Releases all reads on a sole voter. It is its own quorum, so a round would only burden its
   * learners.
   */
  void needNoRound() {
    confirmed(newestRound);
    for (Input.Read read = unasked.poll(); read != null; read = unasked.poll()) {
      count -= read.count();
      ready(read.ticket(), state.commitIndex());
    }
  }

  /**
   * Refuses all local reads. Follower requests are dropped, because followers retry with the next
   * leader.
   */
  void refuseAll() {
    asked.removeIf(read -> askers.containsKey(read.ticket()));
    unasked.removeIf(read -> askers.containsKey(read.ticket()));
    asked.forEach(read -> state.refuse(read.ticket(), new Refusal.NotLeader()));
    unasked.forEach(read -> state.refuse(read.ticket(), new Refusal.NotLeader()));
    asked.clear();
    unasked.clear();
  }
}
