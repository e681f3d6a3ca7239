package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.wire.LaneCodec;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Joins the frames of all lanes of a shared stream into gRPC messages.
///
/// A lane submits its next batch only after the previous one is flushed. That bounds the queue and
/// makes busy lanes take turns. Thread-safe.
final class LaneWriter implements StreamSendBuffer.Sink<LaneCodec.Outgoing> {
  private final BooleanSupplier ready;
  private final Consumer<OutgoingMessage> send;
  private final Consumer<Throwable> fail;
  private final StreamSendBuffer<LaneCodec.Outgoing> buffer;

  /// The messages that gRPC has not reported as flushed. Guarded by this.
  private final Queue<List<LaneCodec.Outgoing>> unflushed = new ArrayDeque<>(2);

  LaneWriter(BooleanSupplier ready, Consumer<OutgoingMessage> send, Consumer<Throwable> fail) {
    this.ready = ready;
    this.send = send;
    this.fail = fail;
    this.buffer =
        new StreamSendBuffer<>(
            Long.MAX_VALUE,
            LaneCodec.MAX_JOINED_BYTES,
            frame -> (long) LaneCodec.HEADER_BYTES + frame.body().available(),
            this);
  }

  /// Queues a frame for the next [#drain].
  void enqueue(LaneCodec.Outgoing frame) {
    buffer.enqueue(frame);
  }

  void drain() {
    buffer.drain();
  }

  /// Keeps frames queued until [#release]. Only for the stream's gRPC callbacks.
  void hold() {
    buffer.hold();
  }

  void release() {
    buffer.release();
  }

  /// Notifies the lanes whose frames gRPC has flushed, and sends the next message.
  void onReady() {
    hold();
    try {
      for (var frames = nextFlushed(); frames != null; frames = nextFlushed()) {
        for (int i = 0; i < frames.size(); i++) {
          frames.get(i).onFlushed().run();
        }
      }
    } finally {
      release();
    }
  }

  private synchronized @Nullable List<LaneCodec.Outgoing> nextFlushed() {
    return unflushed.poll();
  }

  void close() {
    buffer.close();
    synchronized (this) {
      unflushed.clear();
    }
  }

  @Override
  public boolean isReady() {
    return ready.getAsBoolean();
  }

  @Override
  public void transmit(List<LaneCodec.Outgoing> frames) {
    synchronized (this) {
      unflushed.add(frames);
    }
    send.accept(LaneCodec.encode(frames));
  }

  @Override
  public void onFailure(Throwable why) {
    fail.accept(why);
  }
}
