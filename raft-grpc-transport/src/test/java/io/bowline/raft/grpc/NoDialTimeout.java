package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.client.GrpcClientConnection;
import io.bowline.raft.grpc.internal.net.DialTimeout;
import io.bowline.raft.grpc.internal.net.Scheduler;
import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;

/**
 * A scheduler that runs every task except the dial timeout, which it recognizes by its delay. A
 * handshake can outlast that timeout on a busy machine. A {@code RaftClient} or a node then dials
 * again, but a test that watches a single connection would see it fail.
 */
public final class NoDialTimeout implements Scheduler {
  private final Scheduler delegate;

  NoDialTimeout(Scheduler delegate) {
    this.delegate = delegate;
  }

  /** Returns a plaintext client transport without a dial timeout. */
  static GrpcClientTransport clients() {
    return clients(GrpcClientTransport.builder().plaintext());
  }

  /** Builds a client transport without a dial timeout. Its builder has no setting for that. */
  public static GrpcClientTransport clients(GrpcClientTransport.Builder builder) {
    GrpcClientTransport transport = builder.build();
    try {
      Field field = GrpcClientTransport.class.getDeclaredField("context");
      field.setAccessible(true);
      var context = (GrpcClientConnection.Context) field.get(transport);
      field.set(
          transport,
          new GrpcClientConnection.Context(
              context.channels(),
              context.accessControl(),
              new NoDialTimeout(context.timer()),
              context.maxReplyBytes(),
              context.queueBytes(),
              context.onClosed()));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("GrpcClientTransport has no field 'context'", e);
    }
    return transport;
  }

  @Override
  public long nanoTime() {
    return delegate.nanoTime();
  }

  @Override
  public void after(long nanos, Runnable task) {
    // The timeout grows only after it has fired, so it always has its initial value here.
    if (nanos != TimeUnit.SECONDS.toNanos(DialTimeout.INITIAL_SECONDS) || isHandshakeRetry()) {
      delegate.after(nanos, task);
    }
  }

  /** The retry of a group's refused handshake has the same delay as the dial timeout. */
  private static boolean isHandshakeRetry() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames.anyMatch(frame -> frame.getMethodName().equals("scheduleHandshakeRetry")));
  }

  @Override
  public void close() {
    delegate.close();
  }
}
