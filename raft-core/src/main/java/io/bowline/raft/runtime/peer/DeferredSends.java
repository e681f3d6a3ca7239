package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.Effect;
import io.bowline.raft.model.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Holds messages such as votes and acknowledgements until the write that they depend on is durable
 * (durability.md rule O4).
 *
 * <p>Held messages from an earlier term are dropped. If one fsync releases several successful
 * append replies with the same peer, term and replication ID, only the last is sent, because it
 * implies the others.
 *
 * <p>Owned by the Raft stage.
 */
final class DeferredSends {
  private final List<Effect.Send> held = new ArrayList<>();
  private final Consumer<Effect.Send> out;
  private long durableWrite;
  private long term;

  DeferredSends(Consumer<Effect.Send> out) {
    this.out = out;
  }

  void send(Effect.Send send) {
    if (send.afterWrite() <= durableWrite) {
      out.accept(send);
    } else {
      held.add(send);
    }
  }

  void setTerm(long current) {
    term = current;
  }

  /**
   * Records that all log writes up to this sequence number are durable, and sends the messages that
   * were waiting for them.
   */
  void onDurable(long write) {
    durableWrite = Math.max(durableWrite, write);
    if (held.isEmpty()) {
      return;
    }
    List<Effect.Send> released = new ArrayList<>(held.size());
    held.removeIf(
        send -> {
          if (send.afterWrite() > durableWrite) {
            return false;
          }
          released.add(send);
          return true;
        });
    for (int i = 0; i < released.size(); i++) {
      Effect.Send send = released.get(i);
      if (send.message().term() >= term && !isSuperseded(send, released, i + 1)) {
        out.accept(send);
      }
    }
  }

  private static boolean isSuperseded(Effect.Send send, List<Effect.Send> released, int from) {
    if (!(send.message() instanceof Message.AppendReply reply) || !reply.matched()) {
      return false;
    }
    for (int i = from; i < released.size(); i++) {
      if (released.get(i).message() instanceof Message.AppendReply later
          && later.matched()
          && later.replication() == reply.replication()
          && later.term() == reply.term()
          && later.matchIndex() >= reply.matchIndex()
          && released.get(i).to().equals(send.to())) {
        return true;
      }
    }
    return false;
  }

  /** Discards all held messages. */
  void clear() {
    held.clear();
  }
}
