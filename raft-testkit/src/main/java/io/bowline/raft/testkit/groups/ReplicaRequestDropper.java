package io.bowline.raft.testkit.groups;

import io.bowline.raft.multigroup.HostMessage;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Drops every message of selected create and destroy requests while their senders keep retrying.
 * Other traffic passes, so later requests overtake them.
 */
final class ReplicaRequestDropper {
  private final Set<Long> requestIds = new TreeSet<>();
  private boolean capturing;

  /** Runs the call, and stalls the requests that it sends. */
  <T> T start(Supplier<T> call) {
    capturing = true;
    try {
      return call.get();
    } finally {
      capturing = false;
    }
  }

  /** Lets the next retry of each stalled request through. */
  void release() {
    requestIds.clear();
  }

  boolean drops(HostMessage message) {
    HostMessage content =
        message instanceof HostMessage.Guarded guarded ? guarded.request() : message;
    if (!(content instanceof HostMessage.Request request)) {
      return false;
    }
    if (capturing) {
      requestIds.add(request.requestId());
    }
    return requestIds.contains(request.requestId());
  }
}
