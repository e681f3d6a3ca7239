package io.bowline.raft.grpc;

import io.bowline.raft.RaftHost;
import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.ClientTransportProvider;
import io.bowline.raft.grpc.internal.admin.AdminService;
import io.bowline.raft.grpc.internal.limit.StreamAdmission;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.DependencyCheck;
import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.Scheduler;
import io.bowline.raft.grpc.internal.net.SystemScheduler;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.grpc.internal.peer.InboundPeerStream;
import io.bowline.raft.grpc.internal.peer.OutboundPeerStream;
import io.bowline.raft.grpc.internal.peer.PeerDialerRegistry;
import io.bowline.raft.grpc.internal.peer.PeerStream;
import io.bowline.raft.grpc.internal.peer.TransportContext;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.tls.CipherWarmup;
import io.bowline.raft.grpc.internal.wire.CodecWarmup;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The gRPC transport of a host. It serves peers, clients and health checks on one port. It opens
/// two connections to each peer, one for control messages and one for log entries, and a third when
/// it first sends that peer a snapshot. Thread-safe.
///
/// ```java
/// GrpcTransport transport = GrpcTransport.builder().listen("10.0.0.7:4000").tls(tls).build();
/// ```
public final class GrpcTransport implements Transport, ClientTransportProvider {
  private static final GuardedLogger log = GuardedLogger.of(GrpcTransport.class);

  private final HostPort listen;
  private final @Nullable HostPort advertised;
  private final TransportLimits limits;
  private final AccessControl accessControl;

  private final Scheduler timer;

  private final AdminService admin = new AdminService();
  private volatile @Nullable TransportContext context;
  private volatile @Nullable PeerDialerRegistry dialers;
  private volatile @Nullable GrpcListener listener;
  private volatile @Nullable String address;
  private boolean closed;

  private final GrpcClientTransport.Builder clientSettings;

  /// Created on first use. Guarded by `this`.
  private @Nullable GrpcClientTransport clientTransport;

  private GrpcTransport(
      HostPort listen,
      @Nullable HostPort advertised,
      TransportLimits limits,
      AccessControl accessControl,
      GrpcClientTransport.Builder clientSettings,
      Scheduler timer) {
    this.clientSettings = clientSettings;
    this.timer = timer;
    this.accessControl = accessControl;
    this.listen = listen;
    this.advertised = advertised;
    this.limits = limits;
  }

  /// Returns a builder, which needs a listen address, and [Builder#tls] or [Builder#plaintext].
  public static Builder builder() {
    DependencyCheck.requireUsableGrpc(GrpcTransport.class.getClassLoader());
    return new Builder();
  }

  @Override
  public synchronized void start(LocalNode local, TransportHandler handler) throws IOException {
    if (context != null || closed) {
      throw new IllegalStateException("a transport can only be started once; build a new one");
    }
    GuardedLogger own = log.withContext(local.node(), null);
    ThrottledWarnings warnings = new ThrottledWarnings(own, timer::nanoTime);
    TransportContext started = null;
    GrpcListener open = null;
    try {
      started =
          new TransportContext(
              local,
              handler,
              limits,
              warnings,
              accessControl,
              timer,
              this::onInboundConnection,
              this::ensureSnapshotConnection);
      if (!accessControl.isPlaintext()) {
        CipherWarmup.start();
      }
      CodecWarmup.runOnce();
      open = GrpcListener.open(listen, started, admin);
      listener = open;
      address = advertisedAddress(open.port());
      dialers = new PeerDialerRegistry(started);
      accessControl.open(handler::onCredentialsReloaded);
      context = started;
    } catch (LinkageError e) {
      throw new IOException(DependencyCheck.describeIncompatibility(e), e);
    } finally {
      if (context == null && open != null) {
        open.close();
      }
      if (context == null && started != null) {
        started.loops.close();
      }
    }
    own.info("listening", "address", address());
    if (accessControl.isPlaintext()) {
      own.warn(
          null,
          "listening without TLS: "
              + (open.isLoopback() ? "any local user" : "anyone who can reach " + address())
              + " can read and write all data and impersonate any member; see "
              + "docs/operations/security.md");
    }
  }

  /// Enables the admin API, so that operators can inspect and change the host's groups with
  /// [GrpcAdmin] (docs/operations/admin.md). With TLS, operators need a certificate with the
  /// `admin` role. In plaintext mode, anyone has access.
  ///
  /// @param host the host that uses this transport
  public void serveAdmin(RaftHost host) {
    admin.serve(Objects.requireNonNull(host, "host"));
  }

  /// Like [#serveAdmin(RaftHost)], and also lets operators restore a group from an uploaded backup.
  public void serveAdmin(RaftHost host, Restorer restorer) {
    admin.restores.restorer = Objects.requireNonNull(restorer, "restorer");
    serveAdmin(host);
  }

  @Override
  public synchronized ClientTransport clientTransport() {
    if (closed) {
      throw new IllegalStateException("cannot open a client, because the host is closed");
    }
    if (clientTransport == null) {
      clientTransport = clientSettings.build();
    }
    return clientTransport;
  }

  @Override
  public synchronized void openGroup(GroupId group) {
    TransportContext started = requireStarted();
    if (!closed && started.groups.add(group)) {
      requireListener().setHealth(group, false);
      requireDialers().refresh(group);
      // Deliver the handshake messages that peers sent before the group opened. Do so on the timer
      // thread, because the caller may hold a lock that the host needs to process them.
      started.after(0, () -> groupOpened(started, group));
    }
  }

  private static void groupOpened(TransportContext started, GroupId group) {
    for (PeerStream stream : started.streams) {
      if (stream instanceof InboundPeerStream endpoint) {
        endpoint.groupOpened(group);
      }
    }
  }

  @Override
  public synchronized void closeGroup(GroupId group) {
    TransportContext started = requireStarted();
    if (started.groups.remove(group)) {
      // Report unhealthy first, so that load balancers stop routing here.
      requireListener().setHealth(group, false);
      started.streams.forEach(stream -> stream.groupClosed(group));
      requireDialers().removeGroup(group);
      requireListener().setHealth(group, null);
    }
  }

  @Override
  public synchronized void peers(GroupId group, Map<NodeId, List<String>> addresses) {
    requireStarted();
    if (!closed) {
      requireDialers().setPeers(group, addresses);
    }
  }

  private void onInboundConnection(NodeId peer) {
    PeerDialerRegistry known = dialers;
    if (known != null) {
      known.onInboundConnection(peer);
    }
  }

  private void ensureSnapshotConnection(NodeId peer) {
    PeerDialerRegistry known = dialers;
    if (known != null) {
      known.ensureSnapshotConnection(peer);
    }
  }

  @Override
  public boolean send(GroupId group, Peer to, Message message) {
    TransportContext started = context;
    return started != null && started.send(group, to, message);
  }

  @Override
  public boolean isAnsweredBy(NodeId peer) {
    return requireStarted().groups.size() > 1
        && requireDialers().controlStream(peer).map(OutboundPeerStream::isResponsive).orElse(false);
  }

  @Override
  public boolean supportsHostMessages() {
    return true;
  }

  @Override
  public boolean sendHostMessage(NodeId to, Payload message) {
    PeerDialerRegistry known = dialers;
    return known != null
        && known
            .controlStream(to)
            .map(stream -> stream.sendBuffer.offer(new Packet.HostMessage(message)))
            .orElse(false);
  }

  @Override
  public void reset(GroupId group, Peer peer, String reason) {
    requireStarted().reset(group, peer, NetworkInputChecks.sanitize(reason));
  }

  @Override
  public synchronized void health(GroupId group, boolean serving) {
    if (requireStarted().groups.contains(group)) {
      requireListener().setHealth(group, serving);
    }
  }

  @Override
  public void leaving() {
    requireListener().markShuttingDown();
  }

  @Override
  public String address() {
    String known = address;
    if (known == null) {
      throw new IllegalStateException("the transport must be started first");
    }
    return known;
  }

  /// Computes the advertised address. Called only once, because the host name lookup can be slow.
  private String advertisedAddress(int port) {
    HostPort base = advertised == null ? listen : advertised;
    HostPort reachable = base.port() == 0 ? base.withPort(port) : base;
    return (reachable.isWildcard() ? new HostPort(hostName(), reachable.port()) : reachable)
        .toString();
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException _) {
      return "localhost";
    }
  }

  StreamAdmission admission() {
    return requireStarted().admission;
  }

  private GrpcListener requireListener() {
    GrpcListener open = listener;
    if (open == null) {
      throw new IllegalStateException("the transport must be started first");
    }
    return open;
  }

  private PeerDialerRegistry requireDialers() {
    PeerDialerRegistry known = dialers;
    if (known == null) {
      throw new IllegalStateException("the transport must be started first");
    }
    return known;
  }

  private TransportContext requireStarted() {
    TransportContext started = context;
    if (started == null) {
      throw new IllegalStateException("the transport must be started first");
    }
    return started;
  }

  @Override
  public void close() {
    GrpcClientTransport clients;
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      clients = clientTransport;
    }
    if (clients != null) {
      clients.close();
    }
    TransportContext started = context;
    if (started != null) {
      started.close();
      requireDialers().close();
    }
    timer.close();
    accessControl.close();
    GrpcListener open = listener;
    if (open != null) {
      open.close();
    }
    admin.close();
    if (started != null) {
      started.loops.close();
    }
  }

  /// Configures a transport. [#build] reports all invalid settings together.
  public static final class Builder {
    private static final long MAX_QUEUE_BYTES = 16L << 30;

    private @Nullable String listen;
    private @Nullable String advertise;
    private @Nullable Tls tls;
    private @Nullable Authenticator authenticator;
    private @Nullable Authorizer authorizer;
    private long controlBytes = TransportLimits.defaults().controlQueueBytes();
    private long entriesBytes = TransportLimits.defaults().entriesQueueBytes();
    private int helloSeconds = TransportLimits.defaults().helloTimeoutSeconds();

    private TransportBudget budget = TransportBudget.defaults();
    private boolean plaintext;
    private @Nullable Scheduler scheduler;

    private Builder() {}

    /// Replaces the system clock, for tests. The transport closes the scheduler.
    Builder scheduler(Scheduler scheduler) {
      this.scheduler = scheduler;
      return this;
    }

    /// Replaces the time that a caller has for its handshake, for tests.
    Builder helloTimeoutSeconds(int seconds) {
      helloSeconds = seconds;
      return this;
    }

    /// Sets the address to listen on. Required.
    ///
    /// @param address `host:port`; `0.0.0.0` binds all interfaces, and port 0 picks a free port
    public Builder listen(String address) {
      listen = address;
      return this;
    }

    /// Sets the address at which others reach this host. Defaults to the listen address.
    ///
    /// @param address `host:port`; port 0 stands for the port that was bound
    public Builder advertise(String address) {
      advertise = address;
      return this;
    }

    /// Enables mutual TLS for peers, clients and operators. Call this or [#plaintext].
    ///
    /// @param files credentials whose certificate names this host's cluster and node ID
    public Builder tls(Tls files) {
      tls = files;
      return this;
    }

    /// Disables TLS. Anyone who can reach the port can then read and write all data and impersonate
    /// any member.
    public Builder plaintext() {
      plaintext = true;
      return this;
    }

    /// Sets the resource limits for incoming connections. The default is
    /// [TransportBudget#defaults].
    public Builder budget(TransportBudget limits) {
      budget = limits;
      return this;
    }

    /// Lets clients authenticate with a token instead of a certificate. Peers always need a
    /// certificate. Requires TLS.
    ///
    /// @throws IllegalStateException if an authenticator is already set
    public Builder authenticator(Authenticator tokenAuthenticator) {
      if (authenticator != null) {
        throw new IllegalStateException("authenticator is already set: check all tokens in one");
      }
      authenticator = tokenAuthenticator;
      return this;
    }

    /// Restricts which callers may use which groups. Each call adds an authorizer, and a caller
    /// must pass all of them. Requires TLS. The default is [Authorizer#ALL_GROUPS].
    public Builder authorizer(Authorizer groupAuthorizer) {
      Objects.requireNonNull(groupAuthorizer, "authorizer");
      Authorizer earlier = authorizer;
      authorizer =
          earlier == null
              ? groupAuthorizer
              : (caller, group) ->
                  earlier.allows(caller, group) && groupAuthorizer.allows(caller, group);
      return this;
    }

    /// Sets the size of each peer's send queues, from 1 byte to 16 GiB each. Messages that do not
    /// fit are dropped. The defaults are 256 KiB for control messages and 16 MiB for entries.
    public Builder peerQueueBytes(long control, long entries) {
      controlBytes = control;
      entriesBytes = entries;
      return this;
    }

    /// Creates the transport without starting it.
    ///
    /// @throws io.bowline.raft.model.ConfigException if settings are invalid; it lists every
    ///   problem
    public GrpcTransport build() {
      Problems problems = new Problems("GrpcTransport");
      problems.given("listen", listen, "give the address to listen on, such as 10.0.0.7:4000");
      HostPort own = HostPort.parse("listen", listen, problems);
      HostPort advertised = HostPort.parse("advertise", advertise, problems);
      problems.within("peerQueueBytes.control", controlBytes, 1, MAX_QUEUE_BYTES);
      problems.within("peerQueueBytes.entries", entriesBytes, 1, MAX_QUEUE_BYTES);
      problems.unless(
          tls != null || (authenticator == null && authorizer == null),
          "tls=null, but an authenticator or authorizer is set: without TLS anyone "
              + "can impersonate a member, so set tls");
      problems.given("budget", budget, "use TransportBudget.defaults()");
      AccessControl.requireOneMode(Tls.contextOrNull(tls), plaintext, problems);
      problems.throwIfAny();
      AccessControl accessControl =
          new AccessControl(
              Tls.contextOrNull(tls),
              authenticator,
              authorizer == null ? Authorizer.ALL_GROUPS : authorizer);
      TransportLimits limits =
          TransportLimits.defaults().with(controlBytes, entriesBytes, budget, helloSeconds);
      Scheduler timer = scheduler == null ? new SystemScheduler("bowline-grpc-timer") : scheduler;
      GrpcClientTransport.Builder clients = GrpcClientTransport.builder();
      if (tls != null) {
        clients.tls(tls);
      } else {
        clients.plaintext();
      }
      return new GrpcTransport(
          Objects.requireNonNull(own), advertised, limits, accessControl, clients, timer);
    }
  }
}
