package io.bowline.raft.grpc;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.internal.client.ClientChannelPool;
import io.bowline.raft.grpc.internal.client.DeferredConnection;
import io.bowline.raft.grpc.internal.client.GrpcClientConnection;
import io.bowline.raft.grpc.internal.client.TokenFetcher;
import io.bowline.raft.grpc.internal.net.DependencyCheck;
import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.grpc.internal.net.NettyClientLoops;
import io.bowline.raft.grpc.internal.net.SystemScheduler;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.threads.DaemonThreadFactory;
import io.grpc.Metadata;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Connects `RaftClient`s to nodes over gRPC. The transport keeps one connection per address, and
/// its clients share one stream on it, with separate flow control.
///
/// Thread-safe. Share one instance among all clients of a process.
public final class GrpcClientTransport implements ClientTransport {
  private static final int REPLY_HEADER_BYTES = 64 << 10;

  private final ClientChannelPool channels;
  private final AccessControl accessControl;
  private final @Nullable TokenFetcher tokens;
  private final GrpcClientConnection.Context context;
  private final SystemScheduler timer = new SystemScheduler("bowline-grpc-client-timer");
  private final Set<GrpcClientConnection> connections = ConcurrentHashMap.newKeySet();

  /// Calls the token supplier. The thread starts on demand.
  private final ThreadPoolExecutor tokenThread =
      new ThreadPoolExecutor(
          0,
          1,
          10,
          TimeUnit.SECONDS,
          new DeferredConnection.DialQueue(),
          new DaemonThreadFactory("bowline-grpc-client-token"));

  private final AtomicBoolean closed = new AtomicBoolean();

  private GrpcClientTransport(Builder builder) {
    this.tokens = builder.token == null ? null : new TokenFetcher(builder.token, System::nanoTime);
    this.accessControl =
        new AccessControl(Tls.contextOrNull(builder.tls), null, Authorizer.ALL_GROUPS);
    this.channels =
        new ClientChannelPool(builder.maxReplyBytes + REPLY_HEADER_BYTES, accessControl, timer);
    this.context =
        new GrpcClientConnection.Context(
            channels,
            accessControl,
            timer,
            builder.maxReplyBytes,
            builder.queueBytes,
            connections::remove);
    accessControl.open();
    // Without this, the threads would end and start again between the dials of an outage.
    NettyClientLoops.SHARED.retain();
  }

  /// Returns a builder, which needs [Builder#tls] or [Builder#plaintext].
  public static Builder builder() {
    DependencyCheck.requireUsableGrpc(GrpcClientTransport.class.getClassLoader());
    return new Builder();
  }

  /// Returns a transport with default limits for nodes that run without TLS.
  public static GrpcClientTransport plaintext() {
    return builder().plaintext().build();
  }

  /// {@inheritDoc}
  ///
  /// @throws IllegalArgumentException if the address is not `host:port`
  @Override
  public Connection connect(String address, Listener listener) {
    HostPort.parse("node address", address);
    if (closed.get()) {
      throw new IllegalStateException("the client transport is closed");
    }
    return tokens == null
        ? dial(address, listener, _ -> {})
        : DeferredConnection.start(
            tokenThread, listener, beforeEvents -> dial(address, listener, beforeEvents));
  }

  private Connection dial(String address, Listener listener, Consumer<Connection> beforeEvents) {
    String backoff = channels.backoffReason(address);
    if (backoff != null) {
      return failDial(listener, "backing off before reconnecting to " + address + ": " + backoff);
    }
    Metadata headers = new Metadata();
    String tokenFailure = tokens == null ? null : tokens.addToken(headers);
    if (tokenFailure != null) {
      return failDial(listener, tokenFailure);
    }
    // The dial goes ahead even if a backoff has started meanwhile, because it has cost a token.
    GrpcClientConnection connection =
        new GrpcClientConnection(context, address, listener, channels.acquire(address));
    connections.add(connection);
    beforeEvents.accept(connection);
    connection.dial(headers);
    if (closed.get()) {
      connection.close();
    }
    return connection;
  }

  private Connection failDial(Listener listener, String reason) {
    timer.after(0, () -> listener.closed(reason));
    return new FailedConnection();
  }

  /// Stands in for a connection that failed before any network attempt was made.
  private static final class FailedConnection implements Connection {
    @Override
    public boolean send(List<ClientRequest> batch) {
      return false;
    }

    @Override
    public void close() {}
  }

  @Override
  public @Nullable String problem(String address) {
    try {
      HostPort parsed = HostPort.parse("address", address);
      if (parsed.host().chars().anyMatch(c -> c == '/' || Character.isWhitespace(c))) {
        return "address '" + address + "' has a slash or a space in its host: write host:port";
      }
      return parsed.port() == 0
          ? "address '" + address + "' has port 0: give the port that the node listens on"
          : null;
    } catch (IllegalArgumentException e) {
      return e.getMessage();
    }
  }

  @Override
  public boolean requiresCluster() {
    return accessControl.isPlaintext();
  }

  ClientChannelPool channels() {
    return channels;
  }

  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    connections.forEach(GrpcClientConnection::close);
    tokenThread.shutdown();
    timer.close();
    accessControl.close();
    NettyClientLoops.SHARED.release();
  }

  /// Configures a client transport. [#build] reports all invalid settings together.
  public static final class Builder {
    private int maxReplyBytes = 16 << 20;
    private long queueBytes = 4 << 20;

    private @Nullable Tls tls;
    private @Nullable Supplier<String> token;

    private boolean plaintext;

    private Builder() {}

    /// Disables TLS. Anyone on the network path can then read and modify all traffic.
    public Builder plaintext() {
      plaintext = true;
      return this;
    }

    /// Enables TLS. The transport then accepts only nodes whose certificate has the same cluster ID
    /// as `files`.
    public Builder tls(Tls files) {
      tls = files;
      return this;
    }

    /// Authenticates with a bearer token, for nodes that have an [Authenticator]. Requires TLS.
    ///
    /// @param current called on a thread of the transport whenever a client connects to a node.
    ///   While it blocks, no new connection opens, so cache the token: clients dial often during an
    ///   outage. An exception, or a token that is not printable ASCII, fails the connection
    ///   attempt, and repeated failures start a backoff. Such a token is neither sent nor logged
    public Builder token(Supplier<String> current) {
      token = current;
      return this;
    }

    /// Sets the maximum reply size, from 1 byte to 1 GiB. The default is 16 MiB. With a larger
    /// reply, a query ends at once as `NotCommitted(Invalid)`. A command has been applied, and ends
    /// at once as `Unknown`.
    public Builder maxReplyBytes(int bytes) {
      maxReplyBytes = bytes;
      return this;
    }

    /// Sets how many bytes a client may queue for one node before `send` returns false, from 1 byte
    /// to 16 GiB. The default is 4 MiB.
    public Builder queueBytes(long bytes) {
      queueBytes = bytes;
      return this;
    }

    /// Creates the transport.
    ///
    /// @throws io.bowline.raft.model.ConfigException if settings are invalid; it lists every
    ///   problem
    public GrpcClientTransport build() {
      Problems problems = new Problems("GrpcClientTransport");
      problems.within("maxReplyBytes", maxReplyBytes, 1, 1 << 30);
      problems.within("queueBytes", queueBytes, 1, 16L << 30);
      problems.unless(
          tls != null || token == null,
          "tls=null, and a token is set: it would be sent in plaintext, so set tls");
      AccessControl.requireOneMode(Tls.contextOrNull(tls), plaintext, problems);
      problems.throwIfAny();
      return new GrpcClientTransport(this);
    }
  }
}
