package io.bowline.raft.runtime.request;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.transport.TransportHandler.ReplySink;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Replies to one client's connection: what a stage produced in a batch leaves as one message. */
public final class ReplyBuffer {
  private static final GuardedLogger LOG = GuardedLogger.of(ReplyBuffer.class);

  private final ReplySink sink;
  private List<ClientReply> waiting = new ArrayList<>();

  /** For that connection. */
  public ReplyBuffer(ReplySink sink) {
    this.sink = sink;
  }

  /** Adds a reply; somebody flushes afterwards. */
  public synchronized void add(ClientReply reply) {
    waiting.add(reply);
  }

  /** Why no answer is to be made for it now; null if one is. */
  public @Nullable Refusal noRoom() {
    return sink.noRoom();
  }

  /** The same object for all buffers of one connection. */
  Object connection() {
    return sink.greetings();
  }

  /**
   * Sends the buffered replies. If the sink throws, they are dropped and only a fatal error
   * propagates, because the calling thread also serves other connections.
   */
  public void flush() {
    List<ClientReply> batch;
    synchronized (this) {
      if (waiting.isEmpty()) {
        return;
      }
      batch = waiting;
      waiting = new ArrayList<>();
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
