package io.bowline.raft.client;

import org.jspecify.annotations.Nullable;

/**
 * An intrusive linked list of calls with O(1) removal. All calls have the same timeout, so arrival
 * order is also deadline order. Owned by the client loop.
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
