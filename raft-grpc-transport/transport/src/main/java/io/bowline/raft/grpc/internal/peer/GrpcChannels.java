package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.net.AddressResolverProvider;
import io.bowline.raft.grpc.internal.net.NettyClientLoops;
import io.bowline.raft.grpc.internal.net.NettyEventLoops;
import io.bowline.raft.grpc.internal.net.NettySocketErrors;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.DecompressorRegistry;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.TimeUnit;

/// Creates outgoing gRPC channels for peers and clients, and classifies their failures.
public final class GrpcChannels {
  /// Interval between keepalive pings, the shortest that gRPC allows. gRPC also uses the keepalive
  /// timeout below as the socket's TCP_USER_TIMEOUT.
  public static final long KEEPALIVE_SECONDS = 10;

  public static final long KEEPALIVE_TIMEOUT_SECONDS = 5;

  public static final CallOptions OPTIONS =
      CallOptions.DEFAULT.withOnReadyThreshold(StreamSendBuffer.READY_THRESHOLD_BYTES);

  /// Disables decompression, to prevent decompression bombs.
  public static final DecompressorRegistry NO_DECOMPRESSORS =
      DecompressorRegistry.emptyInstance().with(io.grpc.Codec.Identity.NONE, false);

  /// Keeps at least 16 MiB of a backup in flight, and bounds what a slow reader buffers.
  private static final int DOWNLOAD_WINDOW_BYTES = 32 << 20;

  private GrpcChannels() {}

  /// Opens a client's channel with its own connection. Callbacks run on that connection's event
  /// loop. The caller must have retained [NettyClientLoops#SHARED].
  public static ManagedChannel forClient(
      String address, int maxMessageBytes, AccessControl accessControl) {
    return open(
        NettyClientLoops.SHARED.newChannelBuilder(
            AddressResolverProvider.target(address), accessControl.channelCredentials()),
        maxMessageBytes);
  }

  /// Opens an operator's channel, whose receive window suits downloads over a long distance.
  public static ManagedChannel forOperator(String address, AccessControl accessControl) {
    return open(
        NettyEventLoops.newChannelBuilder(
            AddressResolverProvider.target(address),
            accessControl.channelCredentials(),
            DOWNLOAD_WINDOW_BYTES),
        NetworkInputChecks.MAX_INBOUND_BYTES);
  }

  /// Opens a channel to a peer, using the host's event loops.
  static ManagedChannel toPeer(String address, NettyEventLoops loops, AccessControl accessControl) {
    return open(
        loops.newChannelBuilder(
            AddressResolverProvider.target(address), accessControl.channelCredentials()),
        NetworkInputChecks.MAX_INBOUND_BYTES);
  }

  private static ManagedChannel open(ManagedChannelBuilder<?> builder, int maxMessageBytes) {
    return builder
        .decompressorRegistry(NO_DECOMPRESSORS)
        .directExecutor()
        .proxyDetector(_ -> null) // Connect directly, ignoring proxy settings.
        .disableServiceConfigLookUp()
        .disableRetry()
        .maxInboundMessageSize(maxMessageBytes)
        .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .build();
  }

  /// Creates a long-lived call that many callers share. It does not belong to the current gRPC
  /// context, which may be that of an application's request: the call would inherit that request's
  /// deadline, and be cancelled when the request ends.
  public static ClientCall<OutgoingMessage, byte[]> newStream(
      Channel channel, String service, String rpc) {
    return newStream(channel, service, rpc, OPTIONS);
  }

  /// Like [#newStream(Channel, String, String)], with other options.
  public static ClientCall<OutgoingMessage, byte[]> newStream(
      Channel channel, String service, String rpc, CallOptions options) {
    Context caller = Context.ROOT.attach();
    try {
      return channel.newCall(RpcMethods.clientMethod(service, rpc), options);
    } finally {
      Context.ROOT.detach(caller);
    }
  }

  /// Returns whether one side closed the stream deliberately.
  static boolean isGracefulClose(Status status) {
    return status.isOk()
        || (status.getCode() == Status.Code.CANCELLED && status.getCause() == null)
        || status.getCode() == Status.Code.FAILED_PRECONDITION;
  }

  /// Returns whether the TCP connection was refused, which means that nothing listens on the port.
  public static boolean wasRefused(Status status) {
    return status.getCause() instanceof ConnectException cause
        && NettySocketErrors.isRefused(cause);
  }

  /// Returns whether the remote side reset or abruptly closed the stream. Timeouts and missing
  /// routes do not count.
  static boolean wasReset(Status status) {
    Throwable cause = status.getCause();
    if (cause != null) {
      return cause instanceof ClosedChannelException || NettySocketErrors.isReset(cause);
    }
    return status.getCode() == Status.Code.CANCELLED
        || (status.getCode() == Status.Code.UNAVAILABLE
            && !String.valueOf(status.getDescription()).startsWith("Keepalive failed"));
  }
}
