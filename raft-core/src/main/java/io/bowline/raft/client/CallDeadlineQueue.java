package io.bowline.raft.client;

import org.jspecify.annotations.Nullable;

/** Calls in the order of their deadlines, which is the order they came in; O(1) to leave. */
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
