package io.bowline.raft.harness.groups;

import io.bowline.raft.host.common.HostMessage;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Drops every message of selected create and destroy requests while their senders keep retrying.
/// Other traffic passes, so later requests overtake them.
final class ReplicaRequestDropper {
  private final Set<Long> requestIds = new TreeSet<>();
  private boolean capturing;

  /// Runs the call, and keeps dropping the create or destroy requests that it sends until they are
  /// released.
  <T> T start(Supplier<T> call) {
    capturing = true;
    try {
      return call.get();
    } finally {
      capturing = false;
    }
  }

  /// Stops dropping the selected requests, so that the next retry of each one is delivered.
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
