package io.bowline.raft.client;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;

/** A call that the client makes for itself; nobody waits for its outcome. */
final class InternalCall extends PendingCall {
  InternalCall(Kind kind) {
    super(kind, ReadMode.linearizable(), Payload.EMPTY, 0, false);
  }

  @Override
  boolean isOwn() {
    return true;
  }

  @Override
  void deliver(Outcome<Payload> ending) {
    throw new AssertionError("a call of the client's own has no caller");
  }
}
