package io.bowline.raft.grpc;

import io.bowline.raft.grpc.internal.admin.AdminService;
import io.bowline.raft.grpc.internal.client.InboundClientStream;
import io.bowline.raft.grpc.internal.limit.HealthCheckLimiter;
import io.bowline.raft.grpc.internal.limit.NettyAcceptor;
import io.bowline.raft.grpc.internal.limit.NettyFrameInspector;
import io.bowline.raft.grpc.internal.limit.StreamAdmission;
import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.grpc.internal.net.NettySocketErrors;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.peer.GrpcChannels;
import io.bowline.raft.grpc.internal.peer.InboundPeerStream;
import io.bowline.raft.grpc.internal.peer.TransportContext;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.logging.CauseChain;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.threads.DaemonThreadFactory;
import io.bowline.raft.transport.TransportHandler;
import io.grpc.InsecureServerCredentials;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.protobuf.services.HealthStatusManager;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The gRPC server of a host, which serves peers, clients, operators and health checks on one port.
/// It uses Netty directly because the `io.grpc` API cannot bind to a specific address.
final class GrpcListener {
  private static final long CLOSE_SECONDS = 5;

  /// A connection that has no streams for this long is closed.
  private static final long IDLE_SECONDS = 60;

  /// Length of the kernel's accept queue. It is kept short so that, during a connection flood, a
  /// legitimate caller reaches the front of the queue before it times out.
  private static final int BACKLOG = 1_024;

  private final Server server;
  private final HealthStatusManager health;

  private GrpcListener(Server server, HealthStatusManager health) {
    this.server = server;
    this.health = health;
  }

  /// Starts the server. Throws a [BindException] that includes the remedy if binding fails.
  static GrpcListener open(HostPort listen, TransportContext context, AdminService admin)
      throws IOException {
    context.accessControl.checkLocalIdentity(context.local);
    StreamAdmission admission = context.admission;
    HealthStatusManager health = new HealthStatusManager();
    Server server =
        NettyServerBuilder.forAddress(
                // Despite these credentials, NettyAcceptor adds TLS if it is configured.
                resolve(listen), InsecureServerCredentials.create())
            .bossEventLoopGroup(context.loops.acceptor)
            .workerEventLoopGroup(context.loops.workers)
            .channelFactory(() -> newServerChannel(context))
            .withOption(ChannelOption.SO_BACKLOG, BACKLOG)
            .decompressorRegistry(GrpcChannels.NO_DECOMPRESSORS)
            .maxConnectionIdle(IDLE_SECONDS, TimeUnit.SECONDS)
            // Callbacks may run on Netty's event loop, because they only enqueue work.
            .directExecutor()
            .maxInboundMessageSize(NetworkInputChecks.MAX_INBOUND_BYTES)
            .permitKeepAliveTime(GrpcChannels.KEEPALIVE_SECONDS / 2, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .keepAliveTime(GrpcChannels.KEEPALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(GrpcChannels.KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .addTransportFilter(NettyFrameInspector.attributes())
            .addStreamTracerFactory(StreamAdmission.malformedStreamTracers())
            .addService(peerService(context, admission))
            .addService(InboundClientStream.define(context, admission))
            .addService(admin.define(context, admission))
            .addService(
                ServerInterceptors.intercept(
                    health.getHealthService(),
                    new LivenessUpdater(health, context.handler),
                    new HealthCheckLimiter(admission)))
            .build();
    try {
      server.start();
    } catch (IOException e) {
      server.shutdownNow();
      throw cannotListen(listen, e);
    }
    return new GrpcListener(server, health);
  }

  /// Asks the host before each health call whether it needs a restart.
  private record LivenessUpdater(HealthStatusManager health, TransportHandler host)
      implements ServerInterceptor {
    @Override
    public <A, B> ServerCall.Listener<A> interceptCall(
        ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
      if (host.needsRestart()) {
        health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.NOT_SERVING);
      }
      return next.startCall(call, headers);
    }
  }

  private static ServerChannel newServerChannel(TransportContext context) {
    ServerChannel channel = context.loops.newServerChannel();
    channel
        .pipeline()
        .addLast(new NettyAcceptor(context.accessControl, context.admission, context.loops));
    return channel;
  }

  private static InetSocketAddress resolve(HostPort listen) throws IOException {
    try {
      return listen.resolve();
    } catch (UnknownHostException e) {
      throw bindFailure(listen, "unknown host name: give an address of this machine", e);
    }
  }

  private static IOException cannotListen(HostPort listen, IOException e) {
    List<Throwable> chain = CauseChain.of(e);
    Throwable root = chain.getLast();
    String detail = String.valueOf(root.getMessage());
    String remedy =
        NettySocketErrors.isAddressInUse(root)
            ? "the port is in use: stop the process that holds it (ss -ltnp shows it), or listen"
                + " on another port; port 0 takes any free one"
            : detail + ": give an address of this machine and a port that this user may open";
    return bindFailure(listen, remedy, e);
  }

  private static BindException bindFailure(HostPort listen, String remedy, IOException cause) {
    BindException refused = new BindException("cannot listen on " + listen + ": " + remedy);
    refused.initCause(cause);
    return refused;
  }

  private static ServerServiceDefinition peerService(
      TransportContext context, StreamAdmission admission) {
    ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(RpcMethods.PEER);
    for (ConnectionKind kind : ConnectionKind.values()) {
      service.addMethod(
          RpcMethods.serverMethod(RpcMethods.PEER, kind.rpc()),
          admission.guard(
              AccessControl.Endpoint.PEER,
              (call, headers, inbound) ->
                  InboundPeerStream.serve(context, kind, call, headers, inbound)));
    }
    return service.build();
  }

  /// Reports the whole process as NOT_SERVING, because shutdown has begun.
  void markShuttingDown() {
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, ServingStatus.NOT_SERVING);
  }

  /// Returns whether the server listens only on loopback addresses.
  boolean isLoopback() {
    return server.getListenSockets().stream()
        .allMatch(socket ->
            socket instanceof InetSocketAddress at && at.getAddress().isLoopbackAddress());
  }

  int port() {
    return server.getPort();
  }

  /// Sets a group's status in the health service. `null` removes the group.
  void setHealth(GroupId group, @Nullable Boolean serving) {
    if (serving == null) {
      health.clearStatus(group.value());
    } else {
      health.setStatus(group.value(), serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
    }
  }

  void close() {
    health.enterTerminalState();
    // shutdownNow waits for the acceptor thread without a timeout, and that thread may have died.
    Thread closer = new DaemonThreadFactory("bowline-grpc-close").newThread(server::shutdownNow);
    closer.start();
    try {
      server.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    closer.interrupt();
  }
}
