package io.bowline.raft.runtime.request;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Buffers replies to one client connection, so that each batch is sent as one message. Shared by
/// the stages, under this object's lock.
public final class ReplyBuffer {
  private static final GuardedLogger LOG = GuardedLogger.of(ReplyBuffer.class);

  private final ReplySink sink;
  private int expectedReplies;

  /// Null while no reply waits, because most buffers are flushed only once.
  private @Nullable List<ClientReply> waiting;

  /// Creates a buffer that flushes to the sink.
  public ReplyBuffer(ReplySink sink) {
    this(sink, 0);
  }

  /// Creates a buffer with initial space for this many replies.
  public ReplyBuffer(ReplySink sink, int expectedReplies) {
    this.sink = sink;
    this.expectedReplies = expectedReplies;
  }

  /// Buffers a reply until the next [#flush].
  public synchronized void add(ClientReply reply) {
    if (waiting == null) {
      waiting = new ArrayList<>(expectedReplies);
      expectedReplies = 0;
    }
    waiting.add(reply);
  }

  /// Returns a refusal if the connection cannot accept another reply now, otherwise null.
  public @Nullable Refusal checkCapacity() {
    return sink.checkCapacity();
  }

  /// Returns a refusal if the client cannot receive a reply of this size, otherwise null.
  public @Nullable Refusal checkReplySize(int bytes) {
    return sink.checkReplySize(bytes);
  }

  /// The connection's handshake state, which is identical for all of its buffers.
  public ClientHandshakes connection() {
    return sink.handshakes();
  }

  /// Sends the buffered replies. If the sink throws, they are dropped and only a fatal error
  /// propagates, because the calling thread also serves other connections.
  public void flush() {
    List<ClientReply> batch;
    synchronized (this) {
      if (waiting == null) {
        return;
      }
      batch = waiting;
      waiting = null;
    }
    try {
      sink.reply(batch);
    } catch (Throwable e) {
      if (UserCodeGuard.isFatal(e)) {
        throw e;
      }
      LOG.warn(e, "dropping replies because the client connection failed");
    }
  }
}
