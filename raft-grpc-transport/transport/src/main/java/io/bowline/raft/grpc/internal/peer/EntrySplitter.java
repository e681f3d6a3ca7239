package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.PeerBatchCodec;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Sends large entries in parts, at the pace of the link (protocol.md rule 35).
///
/// The leader's send window keeps batches small on a slow link, but it cannot divide an entry. Sent
/// whole, that entry would fill the link's queue and delay heartbeats for seconds. This class
/// encodes its message, and releases it in parts as a [PartWindow] allows. The peer's
/// [EntryAssembler] joins them.
///
/// A leader sends the entries that follow only if the large one fits into its send window. That
/// window then paces the link, so the remaining parts leave at once.
///
/// Later packets of the same group wait for the entry, because the follower would reject them.
/// Packets of other groups pass between the parts. Thread-safe.
final class EntrySplitter {
  static final int PART_BYTES = 32 << 10;

  private final StreamSendBuffer<Packet> sendBuffer;
  private final long limitBytes;
  private final LongSupplier clock;
  private final PartWindow window = new PartWindow();
  private final ArrayDeque<Packet.Raft> waiting = new ArrayDeque<>();
  private final Map<Integer, Integer> waitingPerGroup = new HashMap<>();

  /// The size of the waiting packets, excluding the one that is being sent.
  private long waitingBytes;

  /// The unsent rest of the first waiting packet, or null if no part of it has been sent.
  private @Nullable OutgoingMessage rest;

  EntrySplitter(StreamSendBuffer<Packet> sendBuffer, long limitBytes, LongSupplier clock) {
    this.sendBuffer = sendBuffer;
    this.limitBytes = limitBytes;
    this.clock = clock;
  }

  /// Queues a packet. Returns false if the queue is full.
  boolean offer(Packet.Raft packet) {
    boolean mustWait;
    synchronized (this) {
      mustWait = isLarge(packet) || waitingPerGroup.containsKey(packet.group());
      if (mustWait) {
        long bytes = PeerBatchCodec.byteLength(packet);
        if (waitingBytes > 0 && waitingBytes + bytes > limitBytes) {
          return false;
        }
        waiting.add(packet);
        waitingPerGroup.merge(packet.group(), 1, Integer::sum);
        waitingBytes += bytes;
        fillWindow();
      }
    }
    if (!mustWait) {
      return sendBuffer.offer(packet);
    }
    sendBuffer.drain();
    return true;
  }

  void onAcknowledged(long parts) {
    synchronized (this) {
      window.onAcknowledged(parts, clock.getAsLong());
      fillWindow();
    }
    sendBuffer.drain();
  }

  private static boolean isLarge(Packet.Raft packet) {
    return packet.message() instanceof Message.AppendEntries append
        && append.entries().count() == 1
        && append.entries().byteLength() > TransportLimits.BATCH_BYTES;
  }

  private boolean mustPause(Packet.Raft first) {
    return isLarge(first) && window.isFull() && !hasSuccessor(first);
  }

  /// Returns whether the group's next waiting packet continues the log after the first one.
  private boolean hasSuccessor(Packet.Raft first) {
    Message next =
        waiting.stream()
            .skip(1)
            .filter(packet -> packet.group() == first.group())
            .map(Packet.Raft::message)
            .findFirst()
            .orElse(null);
    return first.message() instanceof Message.AppendEntries large
        && next instanceof Message.AppendEntries later
        && !later.entries().isEmpty()
        && later.term() == large.term()
        && later.replication() == large.replication()
        && later.prev().index() == large.entries().lastIndex();
  }

  private void fillWindow() {
    while (!waiting.isEmpty() && !mustPause(waiting.element())) {
      Packet.Raft first = waiting.element();
      if (rest == null) {
        waitingBytes -= PeerBatchCodec.byteLength(first);
      }
      sendBuffer.enqueue(isLarge(first) ? nextPart(first) : first);
      if (rest == null) {
        waiting.remove();
        waitingPerGroup.computeIfPresent(
            first.group(), (_, count) -> count == 1 ? null : count - 1);
      }
    }
  }

  /// Returns a host message of a flag, which is 1 in the last part, and the next bytes.
  private Packet nextPart(Packet.Raft packet) {
    OutgoingMessage message = rest == null ? PeerBatchCodec.encode(List.of(packet)) : rest;
    byte[] part = new byte[1 + Math.min(PART_BYTES, message.available())];
    try {
      message.readNBytes(part, 1, part.length - 1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    boolean isLast = message.available() == 0;
    part[0] = (byte) (isLast ? 1 : 0);
    rest = isLast ? null : message;
    window.onSent(clock.getAsLong());
    return new Packet.HostMessage(Payload.of(part));
  }
}
