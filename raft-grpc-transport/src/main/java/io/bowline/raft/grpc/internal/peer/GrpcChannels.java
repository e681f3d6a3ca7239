package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.net.AddressResolverProvider;
import io.bowline.raft.grpc.internal.net.InputBounds;
import io.bowline.raft.grpc.internal.net.NettyEventLoops;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.grpc.CallOptions;
import io.grpc.DecompressorRegistry;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status;
import java.net.ConnectException;
import java.nio.channels.ClosedChannelException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Opens the channels of both kinds of callers, peers and clients. */
public final class GrpcChannels {
  /** gRPC raises anything less to it; the kernel gives up after the timeout too. */
  public static final long KEEPALIVE_SECONDS = 10;

  public static final long KEEPALIVE_TIMEOUT_SECONDS = 5;

  public static final CallOptions OPTIONS =
      CallOptions.DEFAULT.withOnReadyThreshold(StreamSendBuffer.READY_BYTES);

  /** A few bytes must not become many. */
  public static final DecompressorRegistry NO_DECOMPRESSORS =
      DecompressorRegistry.emptyInstance().with(io.grpc.Codec.Identity.NONE, false);

  private GrpcChannels() {}

  /** A channel with one connection of its own; callbacks run on that connection's thread. */
  public static ManagedChannel open(String address, int maxMessageBytes, AccessControl gate) {
    return open(
        Grpc.newChannelBuilder(
            AddressResolverProvider.target(address, gate.isLoopbackOnly()), gate.dialling()),
        maxMessageBytes);
  }

  /** The same on the threads of a host. */
  static ManagedChannel toPeer(String address, NettyEventLoops loops, AccessControl gate) {
    return open(
        loops.dialling(
            AddressResolverProvider.target(address, gate.isLoopbackOnly()), gate.dialling()),
        InputBounds.INBOUND_BYTES);
  }

  private static ManagedChannel open(ManagedChannelBuilder<?> builder, int maxMessageBytes) {
    return builder
        .decompressorRegistry(NO_DECOMPRESSORS)
        .directExecutor()
        .proxyDetector(target -> null) // nodes are neighbours, whatever the environment says
        .disableServiceConfigLookUp()
        .disableRetry()
        .maxInboundMessageSize(maxMessageBytes)
        .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .build();
  }

  /** Whether a stream ended because one side wanted it to, and has said why. */
  static boolean isOrderly(Status status) {
    return status.isOk()
        || (status.getCode() == Status.Code.CANCELLED && status.getCause() == null)
        || status.getCode() == Status.Code.FAILED_PRECONDITION;
  }

  /** Whether the machine that was dialled has answered that nobody listens there. */
  public static boolean wasRefused(Status status) {
    return status.getCause() instanceof ConnectException cause && says(cause, "refused");
  }

  /**
   * Whether the other side has reset or closed a stream without a word. Silence is not that: a ping
   * or bytes that were not acknowledged in time, a route that is gone. gRPC and the JDK tell these
   * apart by their texts alone.
   */
  static boolean wasReset(Status status) {
    Throwable cause = status.getCause();
    if (cause != null) {
      return cause instanceof ClosedChannelException
          || says(cause, "reset")
          || says(cause, "broken pipe");
    }
    return status.getCode() == Status.Code.CANCELLED
        || (status.getCode() == Status.Code.UNAVAILABLE
            && !String.valueOf(status.getDescription()).startsWith("Keepalive failed"));
  }

  private static boolean says(Throwable cause, String word) {
    return String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT).contains(word);
  }
}
