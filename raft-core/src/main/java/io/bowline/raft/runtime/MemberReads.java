package io.bowline.raft.runtime;

import io.bowline.raft.core.Input;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The reads that every member answers, from their arrival until their index can be applied here
 * (protocol 33, 34). Only then does the apply stage get them: it answers in order, and one read of
 * an index that never comes would hold up all others. Raft stage.
 */
final class MemberReads {
  private record Ahead(Query query, long index) {}

  private final PendingReads reads;
  private final Outcomes outcomes;
  private final PriorityQueue<Ahead> ahead =
      new PriorityQueue<>(Comparator.comparingLong(Ahead::index));

  /** When each ticket that the core has not answered was given to it. */
  private final Map<Long, Long> askedAt = new LinkedHashMap<>();

  private List<Query> unconfirmed = new ArrayList<>();
  private List<Query> due = new ArrayList<>();
  private long dueIndex;
  private long applicable;
  private @Nullable FoundingId founding;

  /** All that was acknowledged before that time stands at or below that index; 0: none is known. */
  private long freshAt;

  private long freshIndex;

  /** The leader is to be asked for its commit index, although no read needs the answer. */
  private boolean wantsNews;

  MemberReads(PendingReads reads, Outcomes outcomes) {
    this.reads = reads;
    this.outcomes = outcomes;
  }

  /** Before the first step. */
  void founded(FoundingId id) {
    founding = id;
  }

  /** {@code now} is not before the read came. */
  void add(Query query, long now) {
    if (query.mode instanceof ReadMode.AtLeast least) {
      add(query, least);
    } else if (query.mode instanceof ReadMode.AtMostOld old && isYounger(old.ageNanos(), now)) {
      await(query, freshIndex);
      wantsNews |= askedAt.isEmpty() && !isYounger(old.ageNanos() / 2, now); // before anybody waits
    } else {
      unconfirmed.add(query);
    }
  }

  private void add(Query query, ReadMode.AtLeast least) {
    FoundingId here = Objects.requireNonNull(founding);
    if (least.founding().equals(here)) {
      await(query, least.index());
      wantsNews |= least.index() > applicable; // in a quiet group only a heartbeat would tell
    } else {
      outcomes.dismiss(query, new Refusal.OtherFounding(least.founding(), here));
    }
  }

  private boolean isYounger(long ageNanos, long now) {
    return freshIndex > 0 && now - freshAt <= ageNanos;
  }

  private void await(Query query, long index) {
    if (index > applicable) {
      ahead.add(new Ahead(query, index));
    } else {
      due.add(query);
      dueIndex = Math.max(dueIndex, index);
    }
  }

  // ---- the leader's word

  boolean wantsQuestion() {
    return !unconfirmed.isEmpty() || (wantsNews && askedAt.isEmpty());
  }

  Input question(long ticket, long now) {
    List<Query> asking = unconfirmed;
    unconfirmed = new ArrayList<>();
    wantsNews = false;
    askedAt.put(ticket, now);
    if (!asking.isEmpty()) {
      reads.add(ticket, asking);
    }
    return new Input.MemberRead(ticket, asking.size());
  }

  /** Whether that ticket is one of these. */
  boolean confirmed(long ticket, long index) {
    Long asked = askedAt.isEmpty() ? null : askedAt.remove(ticket);
    if (asked == null) {
      return false;
    }
    if (freshIndex == 0 || asked - freshAt > 0) {
      freshAt = asked; // not now: the answer may have been long on its way
      freshIndex = index;
    }
    reads.take(ticket).forEach(query -> await(query, index));
    return true;
  }

  void refused(long ticket) {
    askedAt.remove(ticket);
  }

  // ---- the end of a turn, and of each read

  /** The log can be applied up to there: the apply stage gets who has waited for that. */
  void applicable(long index, ApplyPipeline apply) {
    applicable = index;
    while (!ahead.isEmpty() && ahead.element().index() <= index) {
      Ahead next = ahead.remove();
      await(next.query(), next.index());
    }
    if (!due.isEmpty()) {
      reads.awaitApply(due);
      apply.read(new WaitingReads.Ready(due, dueIndex));
      due = new ArrayList<>();
      dueIndex = 0;
    }
  }

  /** Ends what is past its deadline; the next deadline, or Long.MAX_VALUE. */
  long expire(long now, long lastApplied) {
    long next = Long.MAX_VALUE;
    for (Ahead one : ahead) {
      long deadline = one.query().deadlineNanos;
      if (deadline - now <= 0) {
        outcomes.dismiss(one.query(), new Refusal.NotYet(one.index(), lastApplied));
      } else {
        next = Math.min(next, deadline);
      }
    }
    ahead.removeIf(one -> one.query().deadlineNanos - now <= 0);
    for (Query query : due) { // the apply stage has them before the next look
      next = Math.min(next, query.deadlineNanos);
    }
    return next;
  }

  void refuseAll(Refusal refusal) {
    ahead.forEach(one -> outcomes.dismiss(one.query(), refusal));
    due.forEach(query -> outcomes.dismiss(query, refusal));
    unconfirmed.forEach(query -> outcomes.dismiss(query, refusal));
    ahead.clear();
    due.clear();
    unconfirmed.clear();
    wantsNews = false;
  }
}
