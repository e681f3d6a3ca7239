package io.bowline.raft.grpc.internal.admin;

import com.google.protobuf.ByteString;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.OutgoingProtobuf;
import io.bowline.raft.grpc.proto.AdminOutcome;
import io.bowline.raft.grpc.proto.AdminReply;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The server side of one admin call. Sends its replies through a bounded queue. Thread-safe.
final class AdminReplyStream extends ServerCall.Listener<byte[]>
    implements StreamSendBuffer.Sink<AdminReply> {
  private static final int MAX_QUEUED_BYTES = 1 << 20;

  private final ServerCall<byte[], OutgoingMessage> call;
  private final BiConsumer<AdminReplyStream, byte[]> service;
  private final StreamSendBuffer<AdminReply> sendBuffer =
      new StreamSendBuffer<>(MAX_QUEUED_BYTES, 0, AdminReply::getSerializedSize, this);
  private final CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
  private final CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();

  /// Released when the send queue has space again or the stream ends. Wakes a blocked backup
  /// writer.
  private final Semaphore writable = new Semaphore(0);

  /// Backup data that the operator sends after a restore request.
  final UploadInputStream upload;

  private boolean requestReceived;

  AdminReplyStream(
      ServerCall<byte[], OutgoingMessage> call, BiConsumer<AdminReplyStream, byte[]> service) {
    this.call = call;
    this.service = service;
    this.upload = new UploadInputStream(() -> call.request(1));
    onEnd(writable::release);
    onEnd(() -> upload.end(false));
  }

  /// Registers a task to run when the stream ends for any reason.
  void onEnd(Runnable task) {
    var _ = ended.thenRun(task);
  }

  /// Completes once gRPC has written or discarded all replies, which is after the stream ends.
  CompletableFuture<@Nullable Void> closed() {
    return closed;
  }

  /// Queues a reply. Returns false and drops it if the queue is full or the stream has ended.
  boolean offer(AdminReply.Builder reply) {
    return sendBuffer.offer(reply.build());
  }

  Attributes attributes() {
    return call.getAttributes();
  }

  /// Sends the final reply and closes the call.
  void finish(AdminReply.Builder reply) {
    sendBuffer.add(List.of(reply.build()));
    sendBuffer.finish(() -> call.close(Status.OK, new Metadata()));
    ended.complete(null);
  }

  void finish(AdminOutcome.Builder outcome) {
    finish(AdminReply.newBuilder().setOutcome(outcome));
  }

  /// Closes the call with an error status and discards the queued replies.
  void abort(Status status, String reason) {
    sendBuffer.abandon(() -> call.close(status.withDescription(reason), new Metadata()));
    ended.complete(null);
  }

  /// Returns a stream that sends a backup from `start` on. A full queue blocks it.
  OutputStream backupOutput(long start) {
    return new OutputStream() {
      private long toSkip = Math.max(0, start);

      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one});
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        int skipped = (int) Math.min(toSkip, length);
        toSkip -= skipped;
        ByteString part = ByteString.copyFrom(bytes, offset + skipped, length - skipped);
        while (!part.isEmpty()
            && !ended.isDone()
            && !offer(AdminReply.newBuilder().setPart(part))) {
          writable.acquireUninterruptibly();
        }
        if (ended.isDone()) {
          throw new IOException("the operator's stream has ended");
        }
      }
    };
  }

  @Override
  public void onWritable() {
    writable.release();
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  public void transmit(List<AdminReply> replies) {
    replies.forEach(reply -> call.sendMessage(new OutgoingProtobuf(reply)));
  }

  @Override
  public void onFailure(Throwable why) {
    ended.complete(null);
    call.close(Status.INTERNAL.withDescription(NetworkInputChecks.sanitize(why)), new Metadata());
  }

  @Override
  public void onMessage(byte[] request) {
    if (requestReceived) {
      upload.onMessage(request);
    } else {
      requestReceived = true;
      service.accept(this, request);
    }
  }

  @Override
  public void onHalfClose() {
    upload.end(true);
  }

  @Override
  public void onReady() {
    sendBuffer.drain();
  }

  @Override
  public void onCancel() {
    sendBuffer.close();
    ended.complete(null);
    closed.complete(null);
  }

  @Override
  public void onComplete() {
    onCancel();
  }
}
