package io.bowline.raft.grpc;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.TransportHandler;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/** The parts that all connections of one host share. */
final class PeerContext {
  /** Finds the stream that was admitted for a directory; no other directory's is in its place. */
  record Route(GroupId group, Peer peer, ConnectionKind kind, boolean dialled) {}

  private static final long CALLBACK_NANOS = TimeUnit.SECONDS.toNanos(1);

  final LocalNode local;
  final TransportHandler handler;
  final TransportLimits limits;
  final RepeatedWarnings warnings;
  final Gate gate;
  final StreamAdmission admission;
  final NettyLoops loops;
  final Set<GroupId> groups = ConcurrentHashMap.newKeySet();
  final Map<Route, StreamLink> routes = new ConcurrentHashMap<>();

  /** All streams on which a node has said its name, from either side. */
  final Set<PeerStream> streams = ConcurrentHashMap.newKeySet();

  final Departures departures = new Departures(this);

  private final AtomicLong connections = new AtomicLong();
  private final Scheduler timer;
  private final Consumer<NodeId> seen;
  private final Consumer<NodeId> getsSnapshots;
  private volatile boolean closed;

  PeerContext(
      LocalNode local,
      TransportHandler handler,
      TransportLimits limits,
      RepeatedWarnings warnings,
      Gate gate,
      Scheduler timer,
      Consumer<NodeId> seen,
      Consumer<NodeId> getsSnapshots) {
    this.local = local;
    this.handler = handler;
    this.limits = limits;
    this.warnings = warnings;
    this.gate = gate;
    this.admission = new StreamAdmission(limits.budget(), gate, warnings, timer);
    this.loops = new NettyLoops(warnings);
    this.timer = timer;
    this.seen = seen;
    this.getsSnapshots = getsSnapshots;
  }

  Packet.NodeHello hello(ConnectionKind kind) {
    return new Packet.NodeHello(Handshake.PROTOCOL, local, kind.code());
  }

  /** A number for a connection that is being dialled; they grow, from 1. */
  long nextConnection() {
    return connections.incrementAndGet();
  }

  /** That peer dialled us, so it can be dialled. */
  void seen(NodeId peer) {
    seen.accept(peer);
  }

  boolean send(GroupId group, Peer to, Message message) {
    boolean dialled = !ConnectionKind.isReply(message);
    ConnectionKind kind = ConnectionKind.of(message);
    StreamLink link = routes.get(new Route(group, to, kind, dialled));
    if (link == null && kind == ConnectionKind.SNAPSHOTS && dialled) {
      getsSnapshots.accept(to.id());
    }
    return link != null && link.send(message);
  }

  /** Ends each stream that was admitted for that directory. */
  void reset(GroupId group, Peer peer, String reason) {
    for (ConnectionKind kind : ConnectionKind.values()) {
      for (boolean dialled : new boolean[] {true, false}) {
        StreamLink link = routes.get(new Route(group, peer, kind, dialled));
        if (link != null) {
          link.reset(reason);
        }
      }
    }
  }

  /** Runs a task later on the timer's thread; never, if the transport is closed. */
  void after(long nanos, Runnable task) {
    timer.after(nanos, task);
  }

  long nanoTime() {
    return timer.nanoTime();
  }

  boolean isClosed() {
    return closed;
  }

  /** The handler is told nothing more once this has returned. */
  void close() {
    closed = true;
    streams.forEach(stream -> awaitCallback(stream.order));
    awaitCallback(departures.telling);
  }

  /** Returns when the handler is not being called under that lock, or after a second. */
  private static void awaitCallback(ReentrantLock held) {
    try {
      if (held.tryLock(CALLBACK_NANOS, TimeUnit.NANOSECONDS)) {
        held.unlock();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
