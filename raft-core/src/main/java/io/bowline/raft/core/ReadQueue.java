package io.bowline.raft.core;

import io.bowline.raft.model.Message;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Reads that wait for a heartbeat round which began after they came (thesis §6.4).
 *
 * <p>Without the rule: a majority answers round 7, then elects another leader, which commits a
 * write. A read that comes now and counts the answers to round 7 would miss that write.
 */
final class ReadQueue {
  private record Waiting(long ticket, int count, long round, long index) {}

  /** A member that answers the reads itself (protocol 33). */
  private record Asker(Peer member, long question) {}

  /** More questions than that are dropped: their members ask again. */
  private static final int MOST_ASKERS = 1024;

  private final CoreState state;
  private final ArrayDeque<Waiting> asked = new ArrayDeque<>();
  private final ArrayDeque<Input.Read> unasked = new ArrayDeque<>();

  /** Their tickets are made here, and are below 0. */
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

  /** Whether somebody waits and no round is under way that would serve the next ones, too. */
  boolean wantsRound() {
    return asked.isEmpty() && !unasked.isEmpty();
  }

  /** That round begins now; all reads that wait must see what is committed now. */
  void roundBegins(long round) {
    Invariant.ROUNDS_GROW.require(round > newestRound, round, newestRound);
    newestRound = round;
    for (Input.Read read = unasked.poll(); read != null; read = unasked.poll()) {
      asked.add(new Waiting(read.ticket(), read.count(), round, state.commitIndex()));
    }
  }

  /** A quorum has answered that round or a later one. */
  void confirmed(long round) {
    for (Waiting next = asked.peek(); next != null && next.round() <= round; next = asked.peek()) {
      asked.remove();
      count -= next.count();
      ready(next.ticket(), next.index());
    }
  }

  /** The only voter is its own quorum: a round would cost its learners a message for each read. */
  void needNoRound() {
    confirmed(newestRound);
    for (Input.Read read = unasked.poll(); read != null; read = unasked.poll()) {
      count -= read.count();
      ready(read.ticket(), state.commitIndex());
    }
  }

  /** Members are told nothing: they ask whoever leads next. */
  void refuseAll() {
    asked.removeIf(read -> askers.containsKey(read.ticket()));
    unasked.removeIf(read -> askers.containsKey(read.ticket()));
    asked.forEach(read -> state.refuse(read.ticket(), new Refusal.NotLeader()));
    unasked.forEach(read -> state.refuse(read.ticket(), new Refusal.NotLeader()));
    asked.clear();
    unasked.clear();
  }
}
