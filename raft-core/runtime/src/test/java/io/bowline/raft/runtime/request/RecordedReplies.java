package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.util.ArrayList;
import java.util.List;

/// A fake client connection that records each batch of replies.
final class RecordedReplies implements ReplySink {
  final List<List<ClientReply>> messages = new ArrayList<>();
  private final ClientHandshakes handshakes = new ClientHandshakes();

  @Override
  public void reply(List<ClientReply> replies) {
    messages.add(replies);
  }

  @Override
  public Refusal checkCapacity() {
    return null;
  }

  @Override
  public ClientHandshakes handshakes() {
    return handshakes;
  }
}
