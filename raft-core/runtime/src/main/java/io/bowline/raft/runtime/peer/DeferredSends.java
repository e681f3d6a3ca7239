package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.Effect;
import io.bowline.raft.protocol.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Holds messages such as votes and acknowledgements until the write that they depend on is durable
/// (durability.md rule O4).
///
/// Held messages from an earlier term are dropped. If one fsync releases several successful append
/// replies with the same peer, term and replication ID, only the last is sent, because it implies
/// the others.
///
/// Peers keep sending requests while the disk hangs, so only the newest few messages of each type
/// are held per peer and write. Raft tolerates the loss of the others.
///
/// Owned by the Raft stage.
final class DeferredSends {
  static final int MAX_SIMILAR_MESSAGES = 8;

  private final List<Effect.Send> held = new ArrayList<>();
  private final Consumer<Effect.Send> out;
  private long durableWrite;
  private long term;

  /// The highest write that any message has waited for.
  private long lastAwaitedWrite;

  DeferredSends(Consumer<Effect.Send> out) {
    this.out = out;
  }

  void send(Effect.Send send) {
    if (send.afterWrite() <= durableWrite) {
      out.accept(send);
    } else {
      if (send.afterWrite() <= lastAwaitedWrite) {
        dropOldestSimilar(send);
      }
      lastAwaitedWrite = Math.max(lastAwaitedWrite, send.afterWrite());
      held.add(send);
    }
  }

  private void dropOldestSimilar(Effect.Send send) {
    int similar = 0;
    for (int i = held.size() - 1; i >= 0; i--) {
      Effect.Send other = held.get(i);
      if (other.afterWrite() == send.afterWrite()
          && other.message().getClass() == send.message().getClass()
          && other.to().equals(send.to())
          && ++similar == MAX_SIMILAR_MESSAGES) {
        held.remove(i);
        return;
      }
    }
  }

  void setTerm(long current) {
    term = current;
  }

  /// Records that all log writes up to this sequence number are durable, and sends the messages
  /// that were waiting for them.
  void onDurable(long write) {
    durableWrite = Math.max(durableWrite, write);
    if (held.isEmpty()) {
      return;
    }
    List<Effect.Send> released = new ArrayList<>(held.size());
    held.removeIf(send -> {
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

  /// Discards all held messages.
  void clear() {
    held.clear();
  }
}
