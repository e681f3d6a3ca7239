package io.bowline.raft.grpc;

import io.bowline.raft.RaftHost;
import io.bowline.raft.grpc.internal.admin.AdminService;
import io.bowline.raft.grpc.internal.limit.StreamAdmission;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.HostPort;
import io.bowline.raft.grpc.internal.net.InputBounds;
import io.bowline.raft.grpc.internal.net.LoopbackPolicy;
import io.bowline.raft.grpc.internal.net.Scheduler;
import io.bowline.raft.grpc.internal.net.SystemScheduler;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.grpc.internal.peer.InboundPeerStream;
import io.bowline.raft.grpc.internal.peer.OutboundPeerStream;
import io.bowline.raft.grpc.internal.peer.PeerDialerRegistry;
import io.bowline.raft.grpc.internal.peer.PeerStream;
import io.bowline.raft.grpc.internal.peer.TransportContext;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.CodecWarmup;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Problems;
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

/**
 * The transport of a host over gRPC: it listens, serves peers, clients and health, and dials each
 * peer with two connections, one for control and one for entries, and one for snapshots when it
 * needs them.
 *
 * <pre>{@code
 * GrpcTransport transport = GrpcTransport.builder().listen("10.0.0.7:4000").tls(tls).build();
 * }</pre>
 */
public final class GrpcTransport implements Transport {
  private static final GuardedLogger log = GuardedLogger.of(GrpcTransport.class);

  private final HostPort listen;
  private final @Nullable HostPort advertised;
  private final TransportLimits limits;
  private final AccessControl gate;

  private final Scheduler timer;

  private final AdminService admin = new AdminService();
  private volatile @Nullable TransportContext context;
  private volatile @Nullable PeerDialerRegistry links;
  private volatile @Nullable GrpcListener listener;
  private volatile @Nullable String address;
  private boolean closed;

  private GrpcTransport(
      HostPort listen,
      @Nullable HostPort advertised,
      TransportLimits limits,
      AccessControl gate,
      Scheduler timer) {
    this.timer = timer;
    this.gate = gate;
    this.listen = listen;
    this.advertised = advertised;
    this.limits = limits;
  }

  /**
   * Returns a builder, which requires a listen address. Without {@link Builder#tls} or {@link
   * Builder#plaintext}, the transport runs in plaintext with a warning, listens on and dials only
   * loopback addresses, and cannot serve the admin API.
   */
  public static Builder builder() {
    return new Builder();
  }

  @Override
  public synchronized void start(LocalNode local, TransportHandler handler) throws IOException {
    if (context != null || closed) {
      throw new IllegalStateException("a transport is started once; build another one");
    }
    GuardedLogger own = log.about(local.node(), null);
    ThrottledWarnings warnings = new ThrottledWarnings(own, timer::nanoTime);
    TransportContext started =
        new TransportContext(
            local, handler, limits, warnings, gate, timer, this::seen, this::getsSnapshots);
    CodecWarmup.once();
    GrpcListener open;
    try {
      open =
          GrpcListener.open(
              gate.isLoopbackOnly() ? LoopbackPolicy.toLiteral(listen) : listen, started, admin);
    } catch (IOException | RuntimeException e) {
      started.loops.close();
      throw e;
    }
    listener = open;
    address = reachable(open.port());
    links = new PeerDialerRegistry(started);
    context = started;
    gate.open();
    own.info("listening", "address", address());
    if (gate.isLoopbackOnly()) {
      own.warn(null, LoopbackPolicy.WARNING);
    } else if (gate.isPlaintext()) {
      own.warn(
          null,
          "listens without TLS: "
              + (open.isLoopback() ? "each user of this machine" : "whoever reaches " + address())
              + " can read and write all data, and speak as any member; see docs/operations/security.md");
    }
  }

  /**
   * From now on operators may see and change the groups of that host over this transport, by {@link
   * GrpcAdmin} (docs/operations/admin.md). With TLS they need a certificate of the role {@code
   * admin}; without it anybody may.
   *
   * @param host whose transport this is
   * @throws IllegalStateException if the builder chose neither TLS nor plaintext
   */
  public void serveAdmin(RaftHost host) {
    requireExplicitMode();
    admin.serve(Objects.requireNonNull(host, "host"));
  }

  /** The same, and they may send it a backup to make a group of. */
  public void serveAdmin(RaftHost host, Restorer restorer) {
    requireExplicitMode();
    admin.restores.restorer = Objects.requireNonNull(restorer, "restorer");
    serveAdmin(host);
  }

  private void requireExplicitMode() {
    if (gate.isLoopbackOnly()) {
      throw new IllegalStateException("cannot serve the admin API: " + LoopbackPolicy.REMEDY);
    }
  }

  @Override
  public synchronized void openGroup(GroupId group) {
    TransportContext started = started();
    if (!closed && started.groups.add(group)) {
      listening().health(group, false);
      dialled().refresh(group);
      // Not on the caller's thread: it may hold what the handler needs in order to judge a hello.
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
    TransportContext started = started();
    if (started.groups.remove(group)) {
      listening().health(group, false); // before its links go, so that nobody is sent here in vain
      started.streams.forEach(stream -> stream.groupClosed(group));
      dialled().forget(group);
      listening().health(group, null);
    }
  }

  @Override
  public synchronized void peers(GroupId group, Map<NodeId, List<String>> addresses) {
    started();
    if (!closed) {
      dialled().peers(group, addresses);
    }
  }

  private void seen(NodeId peer) {
    PeerDialerRegistry known = links;
    if (known != null) {
      known.seen(peer);
    }
  }

  private void getsSnapshots(NodeId peer) {
    PeerDialerRegistry known = links;
    if (known != null) {
      known.getsSnapshots(peer);
    }
  }

  @Override
  public boolean send(GroupId group, Peer to, Message message) {
    TransportContext started = context;
    return started != null && started.send(group, to, message);
  }

  @Override
  public boolean isAnsweredBy(NodeId peer) {
    return started().groups.size() > 1
        && dialled().control(peer).map(OutboundPeerStream::isAnswered).orElse(false);
  }

  @Override
  public boolean supportsHostMessages() {
    return true;
  }

  @Override
  public boolean sendHostMessage(NodeId to, Payload word) {
    PeerDialerRegistry known = links;
    return known != null
        && known
            .control(to)
            .map(stream -> stream.outbox.offer(new Packet.Word(word)))
            .orElse(false);
  }

  @Deprecated
  @Override
  @SuppressWarnings("InlineMeSuggester")
  public boolean carriesWords() {
    return supportsHostMessages();
  }

  @Deprecated
  @Override
  @SuppressWarnings("InlineMeSuggester")
  public boolean tell(NodeId to, Payload message) {
    return sendHostMessage(to, message);
  }

  @Override
  public void reset(GroupId group, Peer peer, String reason) {
    started().reset(group, peer, InputBounds.text(reason));
  }

  @Override
  public synchronized void health(GroupId group, boolean serving) {
    if (started().groups.contains(group)) {
      listening().health(group, serving);
    }
  }

  @Override
  public void leaving() {
    listening().leaving();
  }

  @Override
  public String address() {
    String known = address;
    if (known == null) {
      throw new IllegalStateException("the transport must be started first");
    }
    return known;
  }

  /** Once, for to ask for the machine's name may take its time. */
  private String reachable(int port) {
    HostPort base = advertised == null ? listen : advertised;
    HostPort reachable = base.port() == 0 ? base.withPort(port) : base;
    return (reachable.isWildcard() ? new HostPort(hostName(), reachable.port()) : reachable)
        .toString();
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException e) {
      return "localhost";
    }
  }

  StreamAdmission admission() {
    return started().admission;
  }

  private GrpcListener listening() {
    GrpcListener open = listener;
    if (open == null) {
      throw new IllegalStateException("the transport must be started first");
    }
    return open;
  }

  private PeerDialerRegistry dialled() {
    PeerDialerRegistry known = links;
    if (known == null) {
      throw new IllegalStateException("the transport must be started first");
    }
    return known;
  }

  private TransportContext started() {
    TransportContext started = context;
    if (started == null) {
      throw new IllegalStateException("the transport must be started first");
    }
    return started;
  }

  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    TransportContext started = context;
    if (started != null) {
      started.close();
      dialled().close();
    }
    timer.close();
    gate.close();
    GrpcListener open = listener;
    if (open != null) {
      open.close();
    }
    admin.close();
    if (started != null) {
      started.loops.close();
    }
  }

  /** The settings of a transport; {@link #build} says everything that is wrong with them. */
  public static final class Builder {
    private static final long MOST_WAITING = 16L << 30;

    private @Nullable String listen;
    private @Nullable String advertise;
    private @Nullable Tls tls;
    private @Nullable Authenticator authenticator;
    private @Nullable Authorizer authorizer;
    private long controlBytes = TransportLimits.defaults().controlQueueBytes();
    private long entriesBytes = TransportLimits.defaults().entriesQueueBytes();

    private TransportBudget budget = TransportBudget.defaults();
    private boolean plaintext;
    private @Nullable Scheduler scheduler;

    private Builder() {}

    /** Replaces the system clock, for tests. The transport closes the scheduler. */
    Builder scheduler(Scheduler scheduler) {
      this.scheduler = scheduler;
      return this;
    }

    /**
     * Where to listen; required.
     *
     * @param address {@code host:port}; {@code 0.0.0.0} is every address of the machine, port 0 any
     *     free port
     */
    public Builder listen(String address) {
      listen = address;
      return this;
    }

    /**
     * Where others reach this host, if not where it listens.
     *
     * @param address {@code host:port}; port 0 is the port on which it listens
     */
    public Builder advertise(String address) {
      advertise = address;
      return this;
    }

    /**
     * Mutual TLS for peers, clients and operators. Addresses other than loopback require this or
     * {@link #plaintext}.
     *
     * @param files whose certificate names this host's cluster and node
     */
    public Builder tls(Tls files) {
      tls = files;
      return this;
    }

    /** No TLS: whoever reaches the port may read and write all data, and speak as any member. */
    public Builder plaintext() {
      plaintext = true;
      return this;
    }

    /** Default: {@link TransportBudget#defaults}. */
    public Builder budget(TransportBudget ofClients) {
      budget = ofClients;
      return this;
    }

    /** With TLS: clients may bring a token in place of a certificate. Peers never may. */
    public Builder authenticator(Authenticator ofTokens) {
      authenticator = ofTokens;
      return this;
    }

    /** With TLS; default: {@link Authorizer#ALL_GROUPS}. */
    public Builder authorizer(Authorizer ofGroups) {
      authorizer = ofGroups;
      return this;
    }

    /**
     * How many bytes may wait for one peer before more is dropped; defaults: 256 KiB of control
     * messages, 16 MiB of entries; 1 byte to 16 GiB each.
     */
    public Builder peerQueueBytes(long control, long entries) {
      controlBytes = control;
      entriesBytes = entries;
      return this;
    }

    /**
     * The transport, not started.
     *
     * @throws io.bowline.raft.model.ConfigException naming every problem at once
     */
    public GrpcTransport build() {
      Problems problems = new Problems("GrpcTransport");
      problems.given("listen", listen, "give the address to listen on, such as 10.0.0.7:4000");
      HostPort own = HostPort.parse("listen", listen, problems);
      HostPort advertised = HostPort.parse("advertise", advertise, problems);
      problems.within("peerQueueBytes of control", controlBytes, 1, MOST_WAITING);
      problems.within("peerQueueBytes of entries", entriesBytes, 1, MOST_WAITING);
      problems.unless(
          tls != null || (authenticator == null && authorizer == null),
          "tls=null, and an authenticator or an authorizer is set: without TLS anybody may speak as a member, so set tls");
      problems.given("budget", budget, "give TransportBudget.defaults()");
      AccessControl.rejectConflictingModes(Tls.contextOrNull(tls), plaintext, problems);
      boolean loopbackOnly = tls == null && !plaintext;
      if (loopbackOnly) {
        LoopbackPolicy.check("listen", own, problems);
        LoopbackPolicy.check("advertise", advertised, problems);
      }
      problems.throwIfAny();
      AccessControl gate =
          loopbackOnly
              ? AccessControl.loopbackOnly()
              : new AccessControl(
                  Tls.contextOrNull(tls),
                  authenticator,
                  authorizer == null ? Authorizer.ALL_GROUPS : authorizer);
      TransportLimits limits = TransportLimits.defaults().with(controlBytes, entriesBytes, budget);
      Scheduler timer = scheduler == null ? new SystemScheduler("bowline-grpc-timer") : scheduler;
      return new GrpcTransport(Objects.requireNonNull(own), advertised, limits, gate, timer);
    }
  }
}
