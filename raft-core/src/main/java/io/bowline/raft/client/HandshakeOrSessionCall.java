package io.bowline.raft.client;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;

/**
 * A handshake or session request that the client issues itself. No caller waits for its outcome.
 */
final class HandshakeOrSessionCall extends PendingCall {
  HandshakeOrSessionCall(Kind kind) {
    super(kind, ReadMode.linearizable(), Payload.EMPTY, 0, false);
  }

  @Override
  boolean isInternal() {
    return true;
  }

  @Override
  void deliver(Outcome<Payload> ending) {
    throw new AssertionError(
        "cannot deliver the outcome of a handshake or session request: the client issued it"
            + " itself, so no caller is waiting");
  }
}
