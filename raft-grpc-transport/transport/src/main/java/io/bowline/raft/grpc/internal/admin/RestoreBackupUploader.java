package io.bowline.raft.grpc.internal.admin;

import com.google.protobuf.ByteString;
import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;

/// Sends a restore request followed by the backup data, under gRPC flow control. Used for one call.
public final class RestoreBackupUploader extends ClientCall.Listener<AdminReply> {
  private static final int CHUNK_BYTES = 256 << 10;

  private final Semaphore stateChanged = new Semaphore(0);
  private final CompletableFuture<AdminReply> outcome = new CompletableFuture<>();

  /// Uploads the backup and blocks until the node replies. A refusal stops the upload early. Throws
  /// StatusRuntimeException if the call ends without a reply.
  public AdminReply send(
      ClientCall<AdminRequest, AdminReply> call, AdminRequest request, InputStream backup)
      throws IOException {
    call.start(this, new Metadata());
    call.request(1);
    call.sendMessage(request);
    for (byte[] part = backup.readNBytes(CHUNK_BYTES);
        part.length > 0 && !outcome.isDone();
        part = backup.readNBytes(CHUNK_BYTES)) {
      while (!call.isReady() && !outcome.isDone()) {
        stateChanged.acquireUninterruptibly();
      }
      call.sendMessage(AdminRequest.newBuilder().setPart(ByteString.copyFrom(part)).build());
    }
    call.halfClose();
    try {
      return outcome.join();
    } catch (CompletionException e) {
      throw Status.fromThrowable(e).asRuntimeException();
    }
  }

  @Override
  public void onReady() {
    stateChanged.release();
  }

  @Override
  public void onMessage(AdminReply reply) {
    outcome.complete(reply);
    stateChanged.release();
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    outcome.completeExceptionally(status.asRuntimeException());
    stateChanged.release();
  }
}
