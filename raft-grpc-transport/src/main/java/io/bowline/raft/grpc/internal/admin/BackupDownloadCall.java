package io.bowline.raft.grpc.internal.admin;

import io.bowline.raft.grpc.proto.AdminReply;
import io.bowline.raft.grpc.proto.AdminRequest;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A call that sends an empty message every few seconds while its replies are being read. Nodes
 * never read these messages. A node of an earlier release needs them on a slow link, because it
 * spreads no pings through its data, and closes a connection on which it receives nothing.
 */
public final class BackupDownloadCall
    extends ForwardingClientCall.SimpleForwardingClientCall<AdminRequest, AdminReply> {
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final LongSupplier nanoTime;

  /** When the last message was sent, or null before the request and after a cancellation. */
  private @Nullable Long sentNanos;

  /** Wraps a bidirectional call, for one thread that uses it as a server-streaming call. */
  public BackupDownloadCall(ClientCall<AdminRequest, AdminReply> call, LongSupplier nanoTime) {
    super(call);
    this.nanoTime = nanoTime;
  }

  /** Marks the end of the request, but keeps the stream open for the empty messages. */
  @Override
  public void halfClose() {
    sentNanos = nanoTime.getAsLong();
  }

  @Override
  public void cancel(@Nullable String message, @Nullable Throwable cause) {
    sentNanos = null; // gRPC throws if a cancelled call sends a message.
    super.cancel(message, cause);
  }

  @Override
  public void request(int replies) {
    super.request(replies);
    if (sentNanos != null && nanoTime.getAsLong() - sentNanos >= INTERVAL_NANOS) {
      sentNanos = nanoTime.getAsLong();
      sendMessage(AdminRequest.getDefaultInstance());
    }
  }
}
