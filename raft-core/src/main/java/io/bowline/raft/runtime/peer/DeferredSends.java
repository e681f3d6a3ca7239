package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.Effect;
import io.bowline.raft.model.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Holds messages such as votes and acknowledgements until the write that they depend on is durable
 * (durability O4).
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

  void term(long current) {
    term = current;
  }

  /** Sends the messages that depend on writes up to this number, which are now durable. */
  void durable(long write) {
    durableWrite = Math.max(durableWrite, write);
    if (held.isEmpty()) {
      return;
    }
    List<Effect.Send> free = new ArrayList<>(held.size());
    held.removeIf(
        send -> {
          if (send.afterWrite() > durableWrite) {
            return false;
          }
          free.add(send);
          return true;
        });
    for (int i = 0; i < free.size(); i++) {
      Effect.Send send = free.get(i);
      if (send.message().term() >= term && !isSaidBetter(send, free, i + 1)) {
        out.accept(send);
      }
    }
  }

  private static boolean isSaidBetter(Effect.Send send, List<Effect.Send> free, int from) {
    if (!(send.message() instanceof Message.AppendReply reply) || !reply.matched()) {
      return false;
    }
    for (int i = from; i < free.size(); i++) {
      if (free.get(i).message() instanceof Message.AppendReply later
          && later.matched()
          && later.replication() == reply.replication()
          && later.term() == reply.term()
          && later.matchIndex() >= reply.matchIndex()
          && free.get(i).to().equals(send.to())) {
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
