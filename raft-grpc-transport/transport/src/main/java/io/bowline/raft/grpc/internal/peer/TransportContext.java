package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.limit.StreamAdmission;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.NettyEventLoops;
import io.bowline.raft.grpc.internal.net.Scheduler;
import io.bowline.raft.grpc.internal.net.ThrottledWarnings;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.logging.BuildVersion;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.TransportHandler;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The state and collaborators that all connections of one host share. Thread-safe.
public final class TransportContext {
  /// Routing key for outgoing messages. It includes the peer's incarnation (the ID of its data
  /// directory), so a message never reaches another replica with the same node ID.
  record Route(GroupId group, Peer peer, ConnectionKind kind, boolean outbound) {
    // Written out because the generated methods are slow until the JIT has optimized them.
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Route that
          && kind == that.kind
          && outbound == that.outbound
          && group.equals(that.group)
          && peer.equals(that.peer);
    }

    @Override
    public int hashCode() {
      return 31 * (31 * group.hashCode() + peer.hashCode()) + kind.hashCode() + (outbound ? 1 : 0);
    }
  }

  private static final long CALLBACK_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  public final LocalNode local;
  public final TransportHandler handler;
  public final TransportLimits limits;
  public final ThrottledWarnings warnings;
  public final AccessControl accessControl;
  public final StreamAdmission admission;
  public final NettyEventLoops loops;
  public final Set<GroupId> groups = ConcurrentHashMap.newKeySet();
  final Map<Route, GroupStreamBinding> routes = new ConcurrentHashMap<>();

  /// All inbound and outbound streams whose remote node has identified itself and been accepted.
  public final Set<PeerStream> streams = ConcurrentHashMap.newKeySet();

  final PeerExitDetector exitDetector = new PeerExitDetector(this);

  private final AtomicLong connections = new AtomicLong();
  private final Scheduler timer;
  private final Consumer<NodeId> onInboundConnection;
  private final Consumer<NodeId> ensureSnapshotConnection;
  private volatile boolean closed;

  public TransportContext(
      LocalNode local,
      TransportHandler handler,
      TransportLimits limits,
      ThrottledWarnings warnings,
      AccessControl accessControl,
      Scheduler timer,
      Consumer<NodeId> onInboundConnection,
      Consumer<NodeId> ensureSnapshotConnection) {
    this.local = local;
    this.handler = handler;
    this.limits = limits;
    this.warnings = warnings;
    this.accessControl = accessControl;
    this.admission = new StreamAdmission(limits, accessControl, warnings, timer);
    this.loops = new NettyEventLoops(warnings);
    this.timer = timer;
    this.onInboundConnection = onInboundConnection;
    this.ensureSnapshotConnection = ensureSnapshotConnection;
  }

  Packet.NodeHello hello(ConnectionKind kind) {
    return new Packet.NodeHello(HelloValidator.PROTOCOL, local, kind.code(), BuildVersion.NUMBER);
  }

  /// Returns an ID for a new outgoing connection. IDs increase from 1.
  long nextConnectionId() {
    return connections.incrementAndGet();
  }

  /// Reports that the peer has connected to this host, so it is probably reachable.
  void onInboundConnection(NodeId peer) {
    onInboundConnection.accept(peer);
  }

  public boolean send(GroupId group, Peer to, Message message) {
    boolean outbound = !message.isReply();
    ConnectionKind kind = ConnectionKind.of(message);
    GroupStreamBinding link = routes.get(new Route(group, to, kind, outbound));
    if (link == null && kind == ConnectionKind.SNAPSHOTS && outbound) {
      ensureSnapshotConnection.accept(to.id());
    }
    return link != null && link.send(message);
  }

  /// Closes every stream that carries this group's Raft messages to or from the given replica.
  public void reset(GroupId group, Peer peer, String reason) {
    for (ConnectionKind kind : ConnectionKind.values()) {
      for (boolean outbound : new boolean[] {true, false}) {
        GroupStreamBinding link = routes.get(new Route(group, peer, kind, outbound));
        if (link != null) {
          link.reset(reason);
        }
      }
    }
  }

  /// Runs a task on the timer thread after a delay. Does nothing once the transport is closed.
  public void after(long nanos, Runnable task) {
    timer.after(nanos, task);
  }

  public long nanoTime() {
    return timer.nanoTime();
  }

  boolean isClosed() {
    return closed;
  }

  /// Prevents further callbacks to the host's `TransportHandler`, and waits briefly for those in
  /// progress.
  public void close() {
    closed = true;
    streams.forEach(stream -> awaitCallback(stream.handlerLock));
    awaitCallback(exitDetector.handlerLock);
  }

  /// Waits up to one second for the callback that holds the lock to finish.
  private static void awaitCallback(ReentrantLock held) {
    try {
      if (held.tryLock(CALLBACK_TIMEOUT_NANOS, TimeUnit.NANOSECONDS)) {
        held.unlock();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
