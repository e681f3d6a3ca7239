package io.bowline.raft.runtime.request;

import io.bowline.raft.model.ClientReply;
import io.bowline.raft.transport.Greetings;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.util.ArrayList;
import java.util.List;

/** A fake client connection that records each batch of replies. */
final class RecordedReplies implements ReplySink {
  final List<List<ClientReply>> messages = new ArrayList<>();
  private final Greetings greetings = new Greetings();

  @Override
  public void reply(List<ClientReply> replies) {
    messages.add(replies);
  }

  @Override
  public Greetings greetings() {
    return greetings;
  }
}
