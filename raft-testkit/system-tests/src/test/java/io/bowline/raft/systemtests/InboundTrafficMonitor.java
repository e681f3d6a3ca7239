package io.bowline.raft.systemtests;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.TransportHandler;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// Intercepts a node's inbound messages to measure heartbeat gaps and, on request, to reject
/// AppendEntries as corrupt. A background thread measures process stalls, so that tests can
/// distinguish them from late heartbeats. Thread-safe.
final class InboundTrafficMonitor {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final AtomicLong streams = new AtomicLong();
  private final AtomicLong corrupted = new AtomicLong();
  private long[] gaps = new long[64]; // this and the next three fields: guarded by this
  private int count;
  private long lastNanos = System.nanoTime();
  private long stallNanos;
  private volatile boolean corrupting;

  InboundTrafficMonitor() {
    Thread.ofPlatform().daemon().name("clock").start(this::measureStalls);
  }

  private void measureStalls() {
    while (true) {
      long begin = System.nanoTime();
      LockSupport.parkNanos(TICK_NANOS);
      recordStall(System.nanoTime() - begin - TICK_NANOS);
    }
  }

  private synchronized void recordStall(long nanos) {
    stallNanos = Math.max(stallNanos, nanos);
  }

  /// Sets whether inbound AppendEntries messages are rejected as corrupt.
  void setCorrupting(boolean on) {
    corrupting = on;
  }

  /// Resets the heartbeat and stall measurements.
  synchronized void clear() {
    count = 0;
    stallNanos = 0;
    lastNanos = System.nanoTime();
  }

  private synchronized void recordHeartbeat() {
    long now = System.nanoTime();
    if (count == gaps.length) {
      gaps = Arrays.copyOf(gaps, 2 * count);
    }
    gaps[count++] = now - lastNanos;
    lastNanos = now;
  }

  /// Returns the measurements as `name=value` pairs. The longest gap and stall are in ms.
  synchronized String report() {
    long[] sorted = Arrays.copyOf(gaps, count + 1);
    sorted[count] = System.nanoTime() - lastNanos;
    Arrays.sort(sorted);
    return " beats="
        + count
        + " gap="
        + sorted[count] / 1_000_000
        + " stall="
        + stallNanos / 1_000_000
        + " streams="
        + streams
        + " damaged="
        + corrupted;
  }

  /// Returns a handler that monitors messages and forwards them to `handler`.
  TransportHandler wrap(TransportHandler handler) {
    return new TransportHandler() {
      @Override
      public void opened(GroupLink link) {
        handler.opened(link);
      }

      @Override
      public void handshakeReceived(GroupLink link, HandshakeMessage word) {
        if (word instanceof HandshakeMessage.Hello) {
          streams.incrementAndGet();
        }
        handler.handshakeReceived(link, word);
      }

      @Override
      public void refused(GroupLink link, String reason) {
        handler.refused(link, reason);
      }

      @Override
      public void closed(GroupLink link) {
        handler.closed(link);
      }

      @Override
      public void received(GroupId group, Peer from, Message message) {
        if (message instanceof Message.Heartbeat) {
          recordHeartbeat();
        } else if (corrupting && message instanceof Message.AppendEntries) {
          corrupted.incrementAndGet();
          throw new IllegalStateException("injected frame corruption");
        }
        handler.received(group, from, message);
      }

      @Override
      public void gone(GroupId group, NodeId peer, long connection) {
        handler.gone(group, peer, connection);
      }

      @Override
      public void requests(List<ClientRequest> batch, ReplySink replies) {
        handler.requests(batch, replies);
      }
    };
  }
}
