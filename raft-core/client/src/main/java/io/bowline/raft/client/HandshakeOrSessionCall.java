package io.bowline.raft.client;

import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import org.jspecify.annotations.Nullable;

/// A handshake or session request that the client issues itself. No caller waits for its outcome.
final class HandshakeOrSessionCall extends PendingCall {
  /// The key of the session to open. Every retry sends it, so that the group opens only one.
  final @Nullable SessionKey newSessionKey;

  final @Nullable SessionHeader sessionToClose;

  HandshakeOrSessionCall(
      Kind kind, @Nullable SessionKey newSessionKey, @Nullable SessionHeader sessionToClose) {
    super(kind, ReadMode.linearizable(), Payload.EMPTY, 0, false);
    this.newSessionKey = newSessionKey;
    this.sessionToClose = sessionToClose;
  }

  @Override
  void deliver(Outcome<Payload> ending) {
    throw new AssertionError(
        "cannot deliver the outcome of a handshake or session request: the client issued it"
            + " itself, so no caller is waiting");
  }
}
