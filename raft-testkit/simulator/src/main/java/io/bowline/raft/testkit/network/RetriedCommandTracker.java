package io.bowline.raft.testkit.network;

import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.testkit.engine.Marks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Detects a rare case that simulations must reach: in one batch of client commands, one times out
/// and another succeeds. This can happen when retries put commands with different deadlines into
/// the same batch.
public final class RetriedCommandTracker {
  /// Records whether any command of a batch had an unknown outcome.
  private static final class Batch {
    private boolean hasUnknownOutcome;
  }

  private final Marks marks;
  private final Map<Long, Batch> batches = new HashMap<>();

  public RetriedCommandTracker(Marks marks) {
    this.marks = marks;
  }

  public void onRequests(List<ClientRequest> requests) {
    long minTimeout = Long.MAX_VALUE;
    long maxTimeout = 0;
    for (ClientRequest request : requests) {
      if (request instanceof ClientRequest.Command) {
        minTimeout = Math.min(minTimeout, request.timeoutNanos());
        maxTimeout = Math.max(maxTimeout, request.timeoutNanos());
      }
    }
    if (minTimeout < maxTimeout) {
      Batch batch = new Batch();
      for (ClientRequest request : requests) {
        if (request instanceof ClientRequest.Command) {
          batches.put(request.id(), batch);
        }
      }
    }
  }

  public void onReply(ClientReply reply) {
    Batch batch = batches.isEmpty() ? null : batches.remove(reply.id());
    if (batch != null && reply instanceof ClientReply.Unknown) {
      batch.hasUnknownOutcome = true;
    } else if (batch != null && reply instanceof ClientReply.Done) {
      marks.hitIf(batch.hasUnknownOutcome, NetworkCoverage.CALLS_OF_APART_DEADLINES);
    }
  }
}
