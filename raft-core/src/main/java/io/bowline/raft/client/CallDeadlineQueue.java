package io.bowline.raft.client;

import org.jspecify.annotations.Nullable;

/**
 * Keeps a client's pending calls in deadline order, so that the next one to time out is first. All
 * calls have the same timeout, so new calls are simply appended. The list pointers are stored in
 * the calls, which makes removal O(1). Accessed only from the client's event loop.
 */
final class CallDeadlineQueue {
  private @Nullable PendingCall first;
  private @Nullable PendingCall last;

  @Nullable PendingCall first() {
    return first;
  }

  boolean isEmpty() {
    return first == null;
  }

  void add(PendingCall call) {
    PendingCall before = last;
    call.previous = before;
    if (before == null) {
      first = call;
    } else {
      before.next = call;
    }
    last = call;
  }

  void remove(PendingCall call) {
    PendingCall before = call.previous;
    PendingCall after = call.next;
    if (before == null) {
      first = after;
    } else {
      before.next = after;
    }
    if (after == null) {
      last = before;
    } else {
      after.previous = before;
    }
    call.previous = null;
    call.next = null;
  }
}
