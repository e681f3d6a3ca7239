package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.wire.LaneCodec;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Joins the frames of all lanes of a shared stream into gRPC messages.
///
/// A lane submits its next batch only after the previous one is flushed. That bounds the queue and
/// makes busy lanes take turns. Thread-safe.
final class LaneWriter implements StreamSendBuffer.Sink<LaneCodec.Outgoing> {
  private final BooleanSupplier ready;
  private final Consumer<OutgoingMessage> send;
  private final Consumer<Throwable> fail;
  private final StreamSendBuffer<LaneCodec.Outgoing> buffer;
  private final Queue<List<LaneCodec.Outgoing>> unflushed = new ConcurrentLinkedQueue<>();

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
    buffer.enqueue(List.of(frame));
  }

  void drain() {
    buffer.drain();
  }

  /// Runs the work and then sends its frames together. Only for the stream's gRPC callbacks.
  void batch(Runnable work) {
    buffer.hold();
    try {
      work.run();
    } finally {
      buffer.release();
    }
  }

  /// Notifies the lanes whose frames gRPC has flushed, and sends the next message.
  void onReady() {
    batch(() -> {
      for (var frames = unflushed.poll(); frames != null; frames = unflushed.poll()) {
        frames.forEach(frame -> frame.onFlushed().run());
      }
    });
  }

  void close() {
    buffer.close();
    unflushed.clear();
  }

  @Override
  public boolean isReady() {
    return ready.getAsBoolean();
  }

  @Override
  public void transmit(List<LaneCodec.Outgoing> frames) {
    unflushed.add(frames);
    send.accept(LaneCodec.encode(frames));
  }

  @Override
  public void onFailure(Throwable why) {
    fail.accept(why);
  }
}
