package io.bowline.raft.grpc.internal.net;

import io.bowline.raft.threads.DaemonThreadFactory;
import io.bowline.raft.threads.ThreadDeaths;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.DefaultSelectStrategyFactory;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.SelectStrategyFactory;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.channels.spi.SelectorProvider;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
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
    this.acceptor = group(1, watched(threads("bowline-grpc-acceptor", warnings)));
    this.workers = newWorkers(watched(threads("bowline-grpc", warnings)));
    this.handshakes = new TlsHandshakeThread(threads("bowline-grpc-handshakes", warnings));
  }

  private ThreadFactory watched(ThreadFactory threads) {
    return loop -> threads.newThread(() -> runLoop(loop));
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

  static EventLoopGroup newWorkers(ThreadFactory threads) {
    return group(Runtime.getRuntime().availableProcessors(), threads);
  }

  private static EventLoopGroup group(int size, ThreadFactory factory) {
    Executor threads = loop -> factory.newThread(loop).start();
    SelectStrategyFactory select = DefaultSelectStrategyFactory.INSTANCE;
    // A conditional expression would link to their common superclass, which Netty 4.1 lacks.
    if (EPOLL) {
      return new EpollEventLoopGroup(size, threads, NettyLoopChooser::new, select);
    }
    return new NioEventLoopGroup(
        size, threads, NettyLoopChooser::new, SelectorProvider.provider(), select);
  }

  private static ThreadFactory threads(String name, ThrottledWarnings warnings) {
    ThreadFactory threads = threads(name);
    return task -> threads.newThread(() -> GrpcLogBridge.runRedirected(warnings, task));
  }

  static ThreadFactory threads(String name) {
    ThreadFactory daemons = new DefaultThreadFactory(name, true);
    DaemonThreadFactory context = new DaemonThreadFactory(name);
    // Netty's threads always inherit the thread-local values of the thread that creates them, so a
    // thread without any creates them.
    return task ->
        CompletableFuture.supplyAsync(
                () -> daemons.newThread(task), create -> context.newThread(create).start())
            .thenApply(context::configure)
            .join();
  }

  public ServerChannel newServerChannel() {
    return EPOLL ? new EpollServerSocketChannel() : new NioServerSocketChannel();
  }

  public ManagedChannelBuilder<?> newChannelBuilder(String target, ChannelCredentials credentials) {
    return newChannelBuilder(workers, target, credentials);
  }

  static ManagedChannelBuilder<?> newChannelBuilder(
      EventLoopGroup loops, String target, ChannelCredentials credentials) {
    // A channel gets one loop, or each of its timers would take a turn of the chooser too.
    return NettyChannelBuilder.forTarget(target, credentials)
        .eventLoopGroup(loops.next())
        .channelType(EPOLL ? EpollSocketChannel.class : NioSocketChannel.class);
  }

  /// Returns a builder for a channel on gRPC's own threads, with a fixed HTTP/2 receive window.
  public static ManagedChannelBuilder<?> newChannelBuilder(
      String target, ChannelCredentials credentials, int windowBytes) {
    return NettyChannelBuilder.forTarget(target, credentials).flowControlWindow(windowBytes);
  }

  /// Starts shutdown without waiting.
  @SuppressWarnings("FutureReturnValueIgnored")
  public void close() {
    closed = true;
    acceptor.shutdownGracefully(0, 5, TimeUnit.SECONDS);
    shutDownWorkers(workers);
    handshakes.close();
  }

  /// Gives the workers a quiet period, so that closing channels can finish.
  static void shutDownWorkers(EventLoopGroup workers) {
    var _ = workers.shutdownGracefully(1, 5, TimeUnit.SECONDS);
  }
}
