package io.bowline.raft.grpc.internal.net;

import static java.util.Objects.requireNonNull;

import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import org.jspecify.annotations.Nullable;

/// The network threads of clients, one per processor. They are reference-counted, and end after the
/// last release. Thread-safe.
public final class NettyClientLoops {
  /// The instance that all client transports of a process share.
  public static final NettyClientLoops SHARED = new NettyClientLoops("bowline-client-grpc");

  private final String name;
  private @Nullable EventLoopGroup loops;
  private int references;

  NettyClientLoops(String name) {
    this.name = name;
  }

  /// Keeps the threads until a matching [#release].
  public synchronized void retain() {
    if (references == 0) {
      loops = NettyEventLoops.newWorkers(NettyEventLoops.threads(name));
    }
    references++;
  }

  /// Returns a builder for a channel on these threads. The caller must have retained them.
  public synchronized ManagedChannelBuilder<?> newChannelBuilder(
      String target, ChannelCredentials credentials) {
    return NettyEventLoops.newChannelBuilder(requireNonNull(loops), target, credentials);
  }

  public synchronized void release() {
    if (--references == 0) {
      NettyEventLoops.shutDownWorkers(requireNonNull(loops));
      loops = null;
    }
  }
}
