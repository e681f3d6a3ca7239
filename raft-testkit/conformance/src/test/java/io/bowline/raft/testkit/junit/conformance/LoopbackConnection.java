package io.bowline.raft.testkit.junit.conformance;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// A connection between two loopback transports, with a bounded queue per direction and a link per
/// group at each end.
final class LoopbackConnection {
  /// A queued handshake message, host message, Raft message or rejection.
  private record Item(GroupId group, Object content, long bytes) {}

  /// Tells the other end that a group's handshake was rejected. `notServed` means that the group is
  /// not open here, so the connecting side should retry later.
  record Refusal(String reason, boolean notServed) {}

  /// A host message, which belongs to no group.
  record HostMessage(NodeId from, Payload bytes) {}

  private static final long HEADER_BYTES = 64;

  final LoopbackTransport dialer;
  final LoopbackTransport acceptor;
  final boolean forEntries;
  private final Map<GroupId, LoopbackLink> dialerLinks = new ConcurrentHashMap<>();
  private final Map<GroupId, LoopbackLink> acceptorLinks = new ConcurrentHashMap<>();
  private final LoopbackNet net;
  private final LoopbackNet.@Nullable LoopbackCable cable;
  private final DeliveryQueue out = new DeliveryQueue(true);
  private final DeliveryQueue back = new DeliveryQueue(false);
  private volatile boolean closed;
  private volatile boolean wasCut;

  LoopbackConnection(
      LoopbackNet net,
      LoopbackTransport dialer,
      LoopbackTransport acceptor,
      boolean forEntries,
      LoopbackNet.@Nullable LoopbackCable cable) {
    this.net = net;
    this.dialer = dialer;
    this.acceptor = acceptor;
    this.forEntries = forEntries;
    this.cable = cable;
    if (cable != null) {
      cable.connections.add(this);
    }
  }

  @SuppressWarnings("ReferenceEquality") // compares identities
  LoopbackTransport other(LoopbackTransport side) {
    return side == dialer ? acceptor : dialer;
  }

  private Map<GroupId, LoopbackLink> linksOf(boolean isDialled) {
    return isDialled ? dialerLinks : acceptorLinks;
  }

  @Nullable LoopbackLink link(boolean isDialled, GroupId group) {
    return linksOf(isDialled).get(group);
  }

  /// Returns the group's endpoint on the connecting side if `isDialled`, or else on the accepting
  /// side. Creates it if necessary.
  LoopbackLink getOrCreateLink(boolean isDialled, GroupId group) {
    return linksOf(isDialled).computeIfAbsent(group, g -> new LoopbackLink(this, isDialled, g));
  }

  @Nullable LoopbackLink removeLink(boolean isDialled, GroupId group) {
    return linksOf(isDialled).remove(group);
  }

  /// Removes and returns the endpoints of all groups on the connecting side if `isDialled`, or else
  /// on the accepting side.
  List<LoopbackLink> takeLinks(boolean isDialled) {
    List<LoopbackLink> links = new ArrayList<>(linksOf(isDialled).values());
    linksOf(isDialled).clear();
    return links;
  }

  void sendHandshake(boolean byDialer, HandshakeMessage message) {
    (byDialer ? out : back).addHandshake(new Item(message.group(), message, HEADER_BYTES));
  }

  void refuse(boolean byDialer, GroupId group, Refusal refusal) {
    (byDialer ? out : back).add(new Item(group, refusal, HEADER_BYTES));
  }

  void sendHostMessage(HostMessage message) {
    out.add(new Item(TransportTestHost.GROUP, message, HEADER_BYTES + message.bytes().length()));
  }

  /// Queues a message, or drops it if the queue is full. An empty queue accepts a message of any
  /// size.
  boolean offer(boolean byDialer, GroupId group, Message message) {
    return !closed && (byDialer ? out : back).offer(group, message);
  }

  /// Returns the bytes that the dialer has queued, including those that a close has dropped.
  long queuedBytes() {
    synchronized (out) {
      return out.queuedBytes;
    }
  }

  boolean isClosed() {
    return closed;
  }

  /// Returns whether the proxy broke the connection, as opposed to a transport closing it.
  boolean wasCut() {
    return wasCut;
  }

  void cut() {
    wasCut = true;
    close();
  }

  void close() {
    if (!closed) {
      closed = true;
      net.pool.execute(() -> dialer.onConnectionClosed(this));
      net.pool.execute(() -> acceptor.onConnectionClosed(this));
    }
  }

  /// Resumes delivering queued messages after the test has changed how many bytes its
  /// fault-injecting proxy lets through.
  void resumeDelivery() {
    out.run();
    back.run();
  }

  private final class DeliveryQueue {
    private final boolean outwards;
    private final ArrayDeque<Item> queue = new ArrayDeque<>();
    private long queuedBytes;
    private long deliveredBytes;
    private boolean running;

    DeliveryQueue(boolean outwards) {
      this.outwards = outwards;
    }

    private LoopbackTransport sender() {
      return outwards ? dialer : acceptor;
    }

    synchronized boolean offer(GroupId group, Message message) {
      EntryBatch entries =
          message instanceof Message.AppendEntries append ? append.entries() : EntryBatch.EMPTY;
      long bytes = HEADER_BYTES + entries.byteLength();
      if (!queue.isEmpty() && queuedBytes + bytes > sender().maxQueuedBytes()) {
        return sender().dropsSilently();
      }
      add(new Item(group, message, bytes));
      return true;
    }

    synchronized void addHandshake(Item item) {
      if (!sender().dropsHandshakesWhenFull() || queuedBytes < sender().maxQueuedBytes() / 2) {
        add(item);
      }
    }

    synchronized void add(Item item) {
      queue.add(item);
      queuedBytes += item.bytes();
      run();
    }

    synchronized void run() {
      if (!running && !queue.isEmpty()) {
        running = true;
        net.pool.execute(this::drain);
      }
    }

    private void drain() {
      LoopbackTransport receiver = outwards ? acceptor : dialer;
      for (Item item = next(); item != null; item = next()) {
        receiver.onReceived(LoopbackConnection.this, !outwards, item.group(), item.content());
      }
    }

    private synchronized @Nullable Item next() {
      Item item = queue.peek();
      if (item == null
          || closed
          || (cable != null && cable.isStalledAt(deliveredBytes + item.bytes()))) {
        running = false;
        return null;
      }
      queue.remove();
      queuedBytes -= item.bytes();
      deliveredBytes += item.bytes();
      return item;
    }
  }
}
