package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The outcomes of a batch of proposals and queries, gathered and then delivered at once: each
 * future by a task of its own on the callback executor, clients' replies as one message for each
 * connection. What they held is given back when they are told and settled. One thread.
 */
public final class CompletionBatch {

  /** One call's end: a callback that throws or waits keeps no other one from being told. */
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
    if (replies != null && owner.isOverAtOnce()) { // the way of nearly all: nothing is made for it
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

  /** Refuses a read for which nothing is to wait any more. */
  void dismiss(Query query, Refusal refusal) {
    refused(query, refusal);
    settled(query);
  }

  /**
   * Runs the query now, on the apply stage; its answer goes out with the rest. The deadline may end
   * it meanwhile.
   *
   * @return bytes of the answer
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

  /** Nothing of that call waits any more. */
  void settled(PendingRequest call) {
    if (call.settled()) {
      over(call);
    }
  }

  /** Proposals whose callers were told before they were settled: nobody remembers each of them. */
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

  /** Calls of one connection come in rows: most often it is the last one. */
  private void touch(ReplyBuffer replies) {
    if (replies != lastTouched && !touched.contains(replies)) {
      touched.add(replies);
    }
    lastTouched = replies;
  }

  /** Tells everybody; the collector is empty again. */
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
      batch.forEach(callbackExecutor::execute); // each by itself: one that waits holds up no other
    }
  }
}
