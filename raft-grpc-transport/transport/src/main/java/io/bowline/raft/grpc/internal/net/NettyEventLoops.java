package io.bowline.raft.grpc.internal.net;

import io.bowline.raft.threads.DaemonThreadFactory;
import io.bowline.raft.threads.ThreadDeaths;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/// The network threads of a host. Incoming and outgoing connections share one worker per processor.
/// Accepting and TLS handshakes each have a separate thread, so that a connection flood cannot
/// delay heartbeats.
///
/// Uses Netty's deprecated event loop groups, because every supported gRPC version has them.
@SuppressWarnings("deprecation")
public final class NettyEventLoops {
  private static final boolean EPOLL = Epoll.isAvailable();

  public final EventLoopGroup acceptor;
  public final EventLoopGroup workers;
  public final TlsHandshakeThread handshakes;
  private volatile boolean closed;

  public NettyEventLoops(ThrottledWarnings warnings) {
    this.acceptor = group(1, threads("bowline-grpc-acceptor", warnings));
    this.workers =
        group(Runtime.getRuntime().availableProcessors(), threads("bowline-grpc", warnings));
    this.handshakes = new TlsHandshakeThread(threads("bowline-grpc-handshakes", warnings));
  }

  /// Netty logs the error that ends an event loop, and never restarts the loop.
  private void runLoop(Runnable loop) {
    try {
      loop.run();
    } finally {
      if (!closed) {
        ThreadDeaths.record();
      }
    }
  }

  private EventLoopGroup group(int size, ThreadFactory factory) {
    ThreadFactory threads = loop -> factory.newThread(() -> runLoop(loop));
    // A conditional expression would link to their common superclass, which Netty 4.1 lacks.
    if (EPOLL) {
      return new EpollEventLoopGroup(size, threads);
    }
    return new NioEventLoopGroup(size, threads);
  }

  private static ThreadFactory threads(String name, ThrottledWarnings warnings) {
    ThreadFactory daemons = new DefaultThreadFactory(name, true);
    DaemonThreadFactory context = new DaemonThreadFactory(name);
    return task -> {
      Runnable body = () -> GrpcLogBridge.runRedirected(warnings, task);
      // Netty's threads always inherit the thread-local values of the thread that creates them, so
      // a thread without any creates them.
      return CompletableFuture.supplyAsync(
              () -> daemons.newThread(body), create -> context.newThread(create).start())
          .thenApply(context::configure)
          .join();
    };
  }

  public ServerChannel newServerChannel() {
    return EPOLL ? new EpollServerSocketChannel() : new NioServerSocketChannel();
  }

  public ManagedChannelBuilder<?> newChannelBuilder(String target, ChannelCredentials credentials) {
    return NettyChannelBuilder.forTarget(target, credentials)
        .eventLoopGroup(workers)
        .channelType(EPOLL ? EpollSocketChannel.class : NioSocketChannel.class);
  }

  /// Returns a builder for a channel on gRPC's own threads, with a fixed HTTP/2 receive window.
  public static ManagedChannelBuilder<?> newChannelBuilder(
      String target, ChannelCredentials credentials, int windowBytes) {
    return NettyChannelBuilder.forTarget(target, credentials).flowControlWindow(windowBytes);
  }

  /// Starts shutdown without waiting. The workers get a quiet period so that closing channels can
  /// finish.
  @SuppressWarnings("FutureReturnValueIgnored")
  public void close() {
    closed = true;
    acceptor.shutdownGracefully(0, 5, TimeUnit.SECONDS);
    workers.shutdownGracefully(1, 5, TimeUnit.SECONDS);
    handshakes.close();
  }
}
