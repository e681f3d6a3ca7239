package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Collects the outcomes of proposals and queries and delivers them together. Each local future
/// completes in its own callback task; remote replies go out as one message per connection. A
/// request stops counting against the node's limits once its caller has the outcome and the node
/// has no more work for it (see [PendingRequest]).
///
/// The Raft stage and the apply stage each own one instance, and a read on a view creates its own.
public final class CompletionBatch {

  /// Delivers one outcome as a separate task, so that a callback that throws or blocks affects no
  /// other.
  private record Callback(PendingRequest request, Runnable outcome, AdmissionControl admission)
      implements Runnable {
    @Override
    public void run() {
      try {
        outcome.run();
      } finally {
        if (request.markNotified()) {
          admission.release(request);
        }
      }
    }
  }

  private final AdmissionControl admission;
  private final List<Callback> callbacks = new ArrayList<>();
  private final List<ReplyBuffer> buffersToFlush = new ArrayList<>(2);
  private @Nullable ReplyBuffer lastBuffer;
  private int releasedProposals;
  private int releasedReads;
  private long releasedBytes;

  public CompletionBatch(AdmissionControl admission) {
    this.admission = admission;
  }

  public void committed(
      Proposal proposal, long index, @Nullable Object reply, @Nullable Payload encoded) {
    ReplyBuffer replies = proposal.replyBuffer;
    // For a remote client, buffer the reply directly, which avoids allocating a callback.
    if (replies != null && proposal.tryCompleteAndSettle()) {
      proposal.committed(index, reply, encoded);
      release(proposal);
      markForFlush(replies);
    } else if (proposal.tryComplete()) {
      add(proposal, () -> proposal.committed(index, reply, encoded));
    }
  }

  public void refused(Proposal proposal, Refusal refusal) {
    if (proposal.tryComplete()) {
      add(proposal, () -> proposal.refused(refusal));
    }
  }

  public void unknown(Proposal proposal, String reason) {
    if (proposal.tryComplete()) {
      add(proposal, () -> proposal.unknown(reason));
    }
  }

  public void replyLost(Proposal proposal, String reason) {
    if (proposal.tryComplete()) {
      add(proposal, () -> proposal.replyLost(reason));
    }
  }

  void refused(Query query, Refusal refusal) {
    if (query.tryComplete()) {
      add(query, () -> query.refused(refusal));
    }
  }

  /// Refuses a read that is no longer queued anywhere, and records that the node has no more work
  /// for it.
  void refuseAndSettle(Query query, Refusal refusal) {
    refused(query, refusal);
    settle(query);
  }

  /// Runs the query and queues its answer for delivery, unless the query has timed out.
  ///
  /// @return the size of the answer in bytes
  int answer(Query query, long lastApplied) {
    if (!query.tryStart()) {
      settle(query);
      return 0;
    }
    query.onStarted();
    Query.Answer answer = query.run(lastApplied);
    finish(query, answer.delivery());
    settle(query);
    return answer.bytes();
  }

  /// Queues the result of a started query, unless it was refused meanwhile. Call it only once.
  void finish(Query query, Runnable delivery) {
    if (query.replyBuffer != null || query.tryComplete()) {
      add(query, delivery);
    }
  }

  /// Records that the node has no more work for the request.
  void settle(PendingRequest request) {
    if (request.markSettled()) {
      release(request);
    }
  }

  /// Stops counting timed-out proposals against the node's request limits. Takes only their number
  /// and total size, because the proposal objects were already discarded.
  void settle(int proposals, long bytes) {
    releasedProposals += proposals;
    releasedBytes += bytes;
  }

  private void release(PendingRequest request) {
    if (request instanceof Proposal) {
      releasedProposals++;
    } else {
      releasedReads++;
    }
    releasedBytes += request.heldBytes();
  }

  private void add(PendingRequest request, Runnable outcome) {
    ReplyBuffer replies = request.replyBuffer;
    if (replies == null) {
      callbacks.add(new Callback(request, outcome, admission));
      return;
    }
    // For a remote client this only buffers a reply, so it is safe to run on this thread.
    outcome.run();
    onReplyBuffered(request, replies);
  }

  private void onReplyBuffered(PendingRequest request, ReplyBuffer replies) {
    if (request.markNotified()) {
      release(request);
    }
    markForFlush(replies);
  }

  /// Marks a buffer for flushing. It may be listed twice, because a second flush finds it empty,
  /// and costs less than a search among hundreds of connections.
  private void markForFlush(ReplyBuffer replies) {
    if (replies != lastBuffer) {
      buffersToFlush.add(replies);
    }
    lastBuffer = replies;
  }

  /// Delivers all collected outcomes and resets this batch for reuse.
  public void deliver(Executor callbackExecutor) {
    if (releasedProposals + releasedReads > 0) {
      admission.release(releasedProposals, releasedReads, releasedBytes);
      releasedProposals = 0;
      releasedReads = 0;
      releasedBytes = 0;
    }
    for (ReplyBuffer replies : buffersToFlush) {
      replies.flush();
    }
    buffersToFlush.clear();
    lastBuffer = null;
    if (!callbacks.isEmpty()) {
      List<Callback> batch = new ArrayList<>(callbacks);
      callbacks.clear();
      // Submit each callback as its own task, so that one that blocks does not hold up the rest.
      for (Callback callback : batch) {
        if (callback.request().isInternal) {
          callback.run();
        } else {
          callbackExecutor.execute(callback);
        }
      }
    }
  }
}
