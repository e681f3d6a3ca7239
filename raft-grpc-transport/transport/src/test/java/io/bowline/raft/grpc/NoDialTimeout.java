package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;

import io.bowline.raft.grpc.internal.client.GrpcClientConnection;
import io.bowline.raft.grpc.internal.net.DialTimeout;
import io.bowline.raft.grpc.internal.net.Scheduler;
import java.lang.reflect.Field;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// A scheduler that runs every task except the dial timeout, which it recognizes by its delay. A
/// handshake can outlast that timeout on a busy machine. A `RaftClient` or a node then dials again,
/// but a test that watches a single connection would see it fail. [#expire] runs the withheld
/// timeouts.
public final class NoDialTimeout implements Scheduler {
  private final Scheduler delegate;
  private final Queue<Runnable> withheld = new ConcurrentLinkedQueue<>();

  NoDialTimeout(Scheduler delegate) {
    this.delegate = delegate;
  }

  /// Returns a plaintext client transport without a dial timeout.
  static GrpcClientTransport clients() {
    return clients(GrpcClientTransport.builder().plaintext());
  }

  /// Builds a client transport without a dial timeout. Its builder has no setting for that.
  public static GrpcClientTransport clients(GrpcClientTransport.Builder builder) {
    return clients(builder, NoDialTimeout::new);
  }

  /// Builds a client transport, and replaces the scheduler of its connections.
  static GrpcClientTransport clients(
      GrpcClientTransport.Builder builder, Function<Scheduler, NoDialTimeout> replace) {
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
              replace.apply(context.timer()),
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
    } else {
      withheld.add(task);
    }
  }

  /// Waits until that many dials have set their timeouts, and runs those on this thread.
  void expire(int dials) {
    await().until(() -> withheld.size() >= dials);
    for (int i = 0; i < dials; i++) {
      withheld.remove().run();
    }
  }

  /// The retry of a group's refused handshake has the same delay as the dial timeout.
  private static boolean isHandshakeRetry() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames.anyMatch(frame -> frame.getMethodName().equals("scheduleHandshakeRetry")));
  }

  @Override
  public void close() {
    delegate.close();
  }
}
