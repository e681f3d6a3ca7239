package io.bowline.raft.examples.plugins.transport;

import io.bowline.raft.grpc.WireCodec;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// The node's end of a client's connection. It limits what one client can make the node hold.
final class ClientService implements TransportHandler.ReplySink {
  /// Further requests are refused, and the client retries them after a backoff.
  static final int MAX_UNANSWERED_REQUESTS = 16_384;

  /// Leaves room in a frame for the reply's other fields.
  private static final int MAX_REPLY_BYTES = WireCodec.MAX_BYTES - 1_024;

  private final Connection connection;
  private final ClientHandshakes handshakes = new ClientHandshakes();
  private final AtomicInteger unanswered = new AtomicInteger();

  ClientService(Connection connection) {
    this.connection = connection;
  }

  /// Answers the client's hello, and passes its requests to the handler until it disconnects.
  void serve(ClusterId cluster, TransportHandler handler) throws IOException {
    connection.add(new Frame(Frame.Type.CLIENT_HELLO, cluster.value()));
    try {
      while (true) {
        Frame frame = connection.read(WireCodec.MAX_BYTES).require(Frame.Type.REQUESTS);
        List<ClientRequest> batch = WireCodec.decodeRequests(frame.body);
        int before = unanswered.getAndAdd(batch.size());
        if (before < MAX_UNANSWERED_REQUESTS) {
          handler.requests(batch, this);
        } else {
          Refusal refusal =
              new Refusal.Overloaded(
                  "unanswered requests of this client", MAX_UNANSWERED_REQUESTS, before);
          for (ClientRequest request : batch) {
            reply(List.of(new ClientReply.Refused(request.id(), refusal, null, null)));
          }
        }
      }
    } finally {
      handshakes.end();
    }
  }

  @Override
  public void reply(List<ClientReply> replies) {
    for (ClientReply reply : replies) {
      if (!reply.isUnsolicited()) {
        unanswered.decrementAndGet();
      }
      // A frame for each reply keeps every batch within the codec's limits.
      connection.add(
          new Frame(Frame.Type.REPLIES, WireCodec.encodeReplies(List.of(replaceOversized(reply)))));
    }
  }

  /// The command has been applied, so the client must not retry it.
  private static ClientReply replaceOversized(ClientReply reply) {
    if (reply instanceof ClientReply.Done done && done.reply().length() > MAX_REPLY_BYTES) {
      return new ClientReply.Unknown(
          done.id(),
          ClientReply.Unknown.OVERSIZED_REPLY_PREFIX
              + done.index()
              + ", but "
              + describeOversized(done.reply().length()),
          true);
    }
    return reply;
  }

  private static String describeOversized(int bytes) {
    return "the reply of %d bytes is over the limit of %d: return less"
        .formatted(bytes, MAX_REPLY_BYTES);
  }

  @Override
  public @Nullable Refusal checkReplySize(int bytes) {
    return bytes > MAX_REPLY_BYTES ? new Refusal.Invalid(describeOversized(bytes)) : null;
  }

  @Override
  public @Nullable Refusal checkCapacity() {
    long queued = connection.queuedBytes();
    return queued < Connection.QUEUE_BYTES
        ? null
        : new Refusal.Overloaded("unread bytes of this client", Connection.QUEUE_BYTES, queued);
  }

  @Override
  public ClientHandshakes handshakes() {
    return handshakes;
  }
}
