package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Collects the outcomes of proposals and queries and delivers them together. Each local future
 * completes in its own callback task; remote replies go out as one message per connection. A
 * request's admission capacity is released once it is both notified and settled (see {@link
 * PendingRequest}).
 *
 * <p>The Raft stage and the apply stage each own one instance.
 */
public final class CompletionBatch {

  /**
   * Delivers one outcome as a separate task, so that a callback that throws or blocks affects no
   * other.
   */
  private record Callback(PendingRequest call, Runnable outcome, AdmissionControl admission)
      implements Runnable {
    @Override
    public void run() {
      try {
        outcome.run();
      } finally {
        if (call.told()) {
          admission.giveBack(call);
        }
      }
    }
  }

  private final AdmissionControl admission;
  private final List<Callback> callbacks = new ArrayList<>();
  private final List<ReplyBuffer> touched = new ArrayList<>(2);
  private @Nullable ReplyBuffer lastTouched;
  private int overProposals;
  private int overReads;
  private long overBytes;

  public CompletionBatch(AdmissionControl admission) {
    this.admission = admission;
  }

  public void committed(
      Proposal owner, long index, @Nullable Object reply, @Nullable Payload encoded) {
    ReplyBuffer replies = owner.replyBuffer;
    if (replies != null && owner.isOverAtOnce()) { // fast path without allocation
      owner.committed(index, reply, encoded);
      over(owner);
      touch(replies);
    } else if (owner.end()) {
      add(owner, () -> owner.committed(index, reply, encoded));
    }
  }

  public void refused(Proposal owner, Refusal refusal) {
    if (owner.end()) {
      add(owner, () -> owner.refused(refusal));
    }
  }

  public void unknown(Proposal owner, String reason) {
    if (owner.end()) {
      add(owner, () -> owner.unknown(reason));
    }
  }

  void refused(Query query, Refusal refusal) {
    if (query.end()) {
      add(query, () -> query.refused(refusal));
    }
  }

  /** Refuses a read that is no longer queued anywhere, and marks it as settled. */
  void dismiss(Query query, Refusal refusal) {
    refused(query, refusal);
    settled(query);
  }

  /**
   * Runs the query and queues its answer for delivery, unless its deadline completes it first.
   *
   * @return the size of the answer in bytes
   */
  int answer(Query query, long lastApplied) {
    if (query.isEnded()) {
      settled(query);
      return 0;
    }
    Query.Answer answer = query.run(lastApplied);
    ReplyBuffer replies = query.replyBuffer;
    if (replies != null && query.isOverAtOnce()) {
      answer.tell().run();
      over(query);
      touch(replies);
      return answer.bytes();
    }
    if (query.end()) {
      add(query, answer.tell());
    }
    settled(query);
    return answer.bytes();
  }

  /** Records that the node has no more work for the request. */
  void settled(PendingRequest call) {
    if (call.settled()) {
      over(call);
    }
  }

  /** Releases the capacity of expired proposals, of which only the count and size were kept. */
  void settled(int proposals, long bytes) {
    overProposals += proposals;
    overBytes += bytes;
  }

  private void over(PendingRequest call) {
    if (call instanceof Proposal) {
      overProposals++;
    } else {
      overReads++;
    }
    overBytes += call.heldBytes();
  }

  private void add(PendingRequest call, Runnable outcome) {
    ReplyBuffer replies = call.replyBuffer;
    if (replies == null) {
      callbacks.add(new Callback(call, outcome, admission));
      return;
    }
    outcome.run(); // only puts a reply into the buffer
    told(call, replies);
  }

  private void told(PendingRequest call, ReplyBuffer replies) {
    if (call.told()) {
      over(call);
    }
    touch(replies);
  }

  /**
   * Marks a buffer for flushing. Consecutive requests usually share a buffer, so the last one is
   * checked first.
   */
  private void touch(ReplyBuffer replies) {
    if (replies != lastTouched && !touched.contains(replies)) {
      touched.add(replies);
    }
    lastTouched = replies;
  }

  /** Delivers all collected outcomes and resets this batch for reuse. */
  public void deliver(Executor callbackExecutor) {
    if (overProposals + overReads > 0) {
      admission.giveBack(overProposals, overReads, overBytes);
      overProposals = 0;
      overReads = 0;
      overBytes = 0;
    }
    for (ReplyBuffer replies : touched) {
      replies.flush();
    }
    touched.clear();
    lastTouched = null;
    if (!callbacks.isEmpty()) {
      List<Callback> batch = new ArrayList<>(callbacks);
      callbacks.clear();
      batch.forEach(callbackExecutor::execute); // separate tasks, in case one blocks
    }
  }
}
