package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.LocalNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Faulty transports that each violate a rule about message delivery, ordering or queueing.
final class FaultyDeliveryTransports {
  private FaultyDeliveryTransports() {}

  static final class ClearsRequestVoteFlag extends LoopbackTransport {
    ClearsRequestVoteFlag(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void deliver(GroupId group, Peer from, Message message) {
      Message delivered = message;
      if (message instanceof Message.RequestVote ask) {
        delivered = new Message.RequestVote(ask.from(), ask.term(), ask.last(), false);
      }
      super.deliver(group, from, delivered);
    }
  }

  static final class CannotSendSnapshots extends LoopbackTransport {
    CannotSendSnapshots(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      if (message instanceof Message.SnapshotChunk) {
        throw new IllegalArgumentException("cannot encode " + message);
      }
      return super.send(group, to, message);
    }
  }

  static final class CorruptsLargePayloads extends LoopbackTransport {
    CorruptsLargePayloads(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void deliver(GroupId group, Peer from, Message message) {
      Message delivered = message;
      if (message instanceof Message.AppendEntries append
          && append.entries().byteLength() == 140_080) {
        EntryBatch entries = append.entries();
        EntryBatch cut =
            EntryBatch.join(
                List.of(
                    entries.range(entries.firstIndex(), entries.firstIndex()),
                    TestEntries.one(
                        entries.lastIndex(),
                        entries.last().term(),
                        EntryType.COMMAND,
                        new byte[70_000])));
        delivered =
            new Message.AppendEntries(
                append.from(),
                append.term(),
                append.replication(),
                append.prev(),
                cut,
                append.commit());
      }
      super.deliver(group, from, delivered);
    }
  }

  static final class DropsLargeFrames extends LoopbackTransport {
    DropsLargeFrames(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean isTooLarge(Message message, LocalNode peer) {
      return message instanceof Message.AppendEntries append
          && append.entries().byteLength() > peer.maxMessageBytes();
    }
  }

  static final class ReordersHeartbeats extends LoopbackTransport {
    private @Nullable Message held;

    ReordersHeartbeats(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void deliver(GroupId group, Peer from, Message message) {
      if (message instanceof Message.Heartbeat beat && beat.round() == 1_000) {
        held = message;
        return;
      }
      super.deliver(group, from, message);
      Message late = held;
      if (late != null && message instanceof Message.Heartbeat) {
        held = null;
        super.deliver(group, from, late);
      }
    }
  }

  static final class LosesConcurrentSends extends LoopbackTransport {
    LosesConcurrentSends(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      boolean isSenderThread = Thread.currentThread().getName().equals("conformance-sender");
      boolean shouldDrop =
          isSenderThread && message instanceof Message.Heartbeat beat && beat.round() % 100 == 7;
      return shouldDrop || super.send(group, to, message);
    }
  }

  static final class DropsInCallbacks extends LoopbackTransport {
    private static final ThreadLocal<Boolean> IS_CALLING = ThreadLocal.withInitial(() -> false);

    DropsInCallbacks(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void deliver(GroupId group, Peer from, Message message) {
      IS_CALLING.set(true);
      super.deliver(group, from, message);
      IS_CALLING.set(false);
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      return !IS_CALLING.get() && super.send(group, to, message);
    }
  }

  static final class RepliesByAddress extends LoopbackTransport {
    private final Map<NodeId, List<String>> known = new ConcurrentHashMap<>();

    RepliesByAddress(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
      known.putAll(addresses);
      super.peers(group, addresses);
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      return known.containsKey(to.id()) && super.send(group, to, message);
    }
  }

  static final class KeepsRemovedPeers extends LoopbackTransport {
    private final Map<GroupId, Map<NodeId, List<String>>> known = new ConcurrentHashMap<>();

    KeepsRemovedPeers(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
      Map<NodeId, List<String>> all = new HashMap<>(known.getOrDefault(group, Map.of()));
      all.putAll(addresses);
      known.put(group, all);
      super.peers(group, all);
    }
  }

  static final class MixesGroups extends LoopbackTransport {
    private final Map<NodeId, GroupId> first = new ConcurrentHashMap<>();

    MixesGroups(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void deliver(GroupId group, Peer from, Message message) {
      first.putIfAbsent(from.id(), group);
      super.deliver(first.getOrDefault(from.id(), group), from, message);
    }
  }

  /// Delivers on the sender's thread, so that the defect shows however threads are scheduled.
  static final class DeliversAfterClose extends LoopbackTransport {
    private final Set<LoopbackTransport> reached = ConcurrentHashMap.newKeySet();

    DeliversAfterClose(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      dialed.forEach(one -> reached.add(one.acceptor));
      for (LoopbackTransport peer : reached) {
        if (net.resolve(peer.address()) == null) {
          peer.handler().received(group, new Peer(node(), new Incarnation(1, 1)), message);
        }
      }
      return super.send(group, to, message);
    }
  }

  static final class SingleConnection extends LoopbackTransport {
    SingleConnection(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean usesReplicationStream(Message message) {
      return true;
    }
  }

  static final class UnboundedQueue extends LoopbackTransport {
    UnboundedQueue(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    long maxQueuedBytes() {
      return Long.MAX_VALUE;
    }
  }

  static final class StaysFullAfterCut extends LoopbackTransport {
    private volatile @Nullable LoopbackConnection full;

    StaysFullAfterCut(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      LoopbackConnection last = full;
      if (last != null && last.wasCut()) {
        return false;
      }
      boolean sent = super.send(group, to, message);
      if (!sent && message instanceof Message.AppendEntries append && !append.entries().isEmpty()) {
        full = dialed.stream().filter(one -> one.forEntries).findFirst().orElse(null);
      }
      return sent;
    }
  }

  static final class SharesQueueBudget extends LoopbackTransport {
    SharesQueueBudget(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      long queued =
          dialed.stream()
              .filter(one -> one.forEntries && !one.isClosed())
              .mapToLong(LoopbackConnection::queuedBytes)
              .sum();
      return fits(message, queued, maxQueuedBytes()) && super.send(group, to, message);
    }
  }

  static final class StaysFullAfterReset extends LoopbackTransport {
    private volatile long leakedBytes;

    StaysFullAfterReset(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    public void reset(GroupId group, Peer peer, String reason) {
      leakedBytes = dialed.stream().mapToLong(LoopbackConnection::queuedBytes).sum();
      super.reset(group, peer, reason);
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      return fits(message, leakedBytes, maxQueuedBytes()) && super.send(group, to, message);
    }
  }

  private static boolean fits(Message message, long queuedBytes, long maxBytes) {
    return !message.isBulk() || queuedBytes == 0 || queuedBytes + entryBytes(message) <= maxBytes;
  }

  private static long entryBytes(Message message) {
    return message instanceof Message.AppendEntries append ? append.entries().byteLength() : 0;
  }

  /// Only a cluster's load exhausts the budget, with its first burst and thus for every seed.
  static final class LeaksReceiveBudget extends LoopbackTransport {
    private final AtomicLong budget = new AtomicLong(6 << 20);

    LeaksReceiveBudget(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    void deliver(GroupId group, Peer from, Message message) {
      if (!message.isBulk() || budget.getAndAdd(-entryBytes(message)) > 0) {
        super.deliver(group, from, message);
      }
    }
  }

  static final class DropsSilently extends LoopbackTransport {
    DropsSilently(LoopbackNet net, @Nullable String address) {
      super(net, address);
    }

    @Override
    boolean dropsSilently() {
      return true;
    }
  }
}
