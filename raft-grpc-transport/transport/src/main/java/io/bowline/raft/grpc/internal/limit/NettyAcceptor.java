package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.internal.net.NettyEventLoops;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;

/// Filters new connections before gRPC allocates anything for them. It either closes the connection
/// or installs TLS and a [NettyFrameInspector] ahead of gRPC. Runs on the acceptor thread.
@SuppressWarnings("FutureReturnValueIgnored")
public final class NettyAcceptor extends ChannelInboundHandlerAdapter {
  /// Accepting pauses briefly after this many refusals, because even closing a socket costs CPU.
  /// The kernel's accept queue absorbs a flood meanwhile.
  private static final int REFUSALS_PER_PAUSE = 16;

  private static final long PAUSE_MILLIS = 4;
  private static final long FAILED_PAUSE_MILLIS = 100;

  private final AccessControl accessControl;
  private final StreamAdmission admission;
  private final NettyEventLoops loops;
  private int refusals;

  public NettyAcceptor(
      AccessControl accessControl, StreamAdmission admission, NettyEventLoops loops) {
    this.accessControl = accessControl;
    this.admission = admission;
    this.loops = loops;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    Channel connection = (Channel) accepted;
    String address =
        connection.remoteAddress() instanceof InetSocketAddress at
            ? AddressRateLimiter.name(at.getAddress())
            : "nowhere";
    AddressRateLimiter.Token token = null;
    try {
      token = admission.addressLimiter.admit(address);
      SSLEngine engine = accessControl.newServerEngine();
      NettyFrameInspector inspector =
          new NettyFrameInspector(connection, accessControl, admission, token, engine);
      if (engine != null) {
        Executor steps = loops.handshakes.newExecutor(inspector::closeLater);
        SslHandler tls = new SslHandler(engine, steps);
        tls.setHandshakeTimeoutMillis(0); // The connection's hello timeout includes the handshake.
        connection.pipeline().addLast(inspector.newDecryptThrottle(), tls);
      }
      connection.pipeline().addLast(inspector, new NettyProgressPinger());
    } catch (AccessControl.RejectedException | RuntimeException refused) {
      if (token != null) {
        admission.addressLimiter.release(token);
      }
      // A normal close() needs an event loop, which this channel does not have yet.
      connection.unsafe().closeForcibly();
      admission.warnings.warnUntrusted(
          "refused a connection", address, NetworkInputChecks.sanitize(refused));
      if (++refusals % REFUSALS_PER_PAUSE == 0) {
        pause(context, PAUSE_MILLIS);
      }
      return;
    }
    context.fireChannelRead(connection);
  }

  /// Pauses after a failed accept, for example when file descriptors are exhausted.
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    admission.warnings.warnUntrusted(
        "failed to accept a connection", NetworkInputChecks.sanitize(cause));
    pause(context, FAILED_PAUSE_MILLIS);
  }

  private static void pause(ChannelHandlerContext context, long millis) {
    context.channel().config().setAutoRead(false);
    context
        .executor()
        .schedule(
            () -> context.channel().config().setAutoRead(true), millis, TimeUnit.MILLISECONDS);
  }
}
