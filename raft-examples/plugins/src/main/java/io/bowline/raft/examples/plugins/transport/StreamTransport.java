package io.bowline.raft.examples.plugins.transport;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.ClientTransportProvider;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/// A host's transport over the byte streams of a [Network]. One address serves peers and clients.
///
/// ```
/// RaftHost.builder().transport(new StreamTransport(new TcpNetwork(), "127.0.0.1:7001"))
/// ```
///
/// For each group, the host opens two connections to each peer: one for votes and heartbeats, and
/// one for entries and snapshots. Each connection has two threads, so the design suits a host with
/// few groups. It omits the host messages that many groups need, and the hint that a peer has died.
/// It accepts 512 connections at a time, from peers and clients together.
///
/// There is no TLS and no authentication, and the CLI cannot connect. Thread-safe.
public final class StreamTransport implements Transport, ClientTransportProvider {
  /// Further peers and clients wait in the listener's backlog.
  private static final int MAX_INBOUND_CONNECTIONS = 512;

  private static final long ACCEPT_RETRY_MILLIS = 100;

  private record Started(LocalNode local, TransportHandler handler, Network.Listener listener) {}

  private final Network network;
  private final String listenAddress;
  private final WarningLog warnings = new WarningLog();
  private final ConnectionRunner runner;
  private final RouteTable routes = new RouteTable();
  private final StreamClientTransport clients;
  private volatile @Nullable Started started;
  private volatile boolean closed;

  // Guarded by this.
  private final Map<GroupId, Map<NodeId, List<String>>> peersByGroup = new HashMap<>();
  private final Map<PeerHello, PeerDialer> dialers = new HashMap<>();

  /// Creates a transport, which the host starts and closes.
  ///
  /// @param listenAddress the `host:port` at which peers and clients reach this host
  public StreamTransport(Network network, String listenAddress) {
    this(network, listenAddress, ConnectionRunner::daemon);
  }

  StreamTransport(Network network, String listenAddress, ThreadFactory threadFactory) {
    this.runner = new ConnectionRunner(warnings, threadFactory);
    this.network = network;
    this.listenAddress = listenAddress;
    this.clients = new StreamClientTransport(network);
  }

  @Override
  public void start(LocalNode local, TransportHandler handler) throws IOException {
    Network.Listener listener = network.listen(listenAddress);
    started = new Started(local, handler, listener);
    runner.startTimer();
    runner.executeWithRetry(() -> acceptStreams(listener));
  }

  private Started requireStarted() {
    Started current = started;
    if (current == null) {
      throw new IllegalStateException("the transport has not been started");
    }
    return current;
  }

  private void acceptStreams(Network.Listener listener) {
    Semaphore slots = new Semaphore(MAX_INBOUND_CONNECTIONS);
    try {
      while (!closed) {
        slots.acquire();
        try {
          startServing(listener.accept(), slots);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
          slots.release();
          if (!closed) {
            // The cause may pass, as a lack of file descriptors or threads does.
            warnings.warn("cannot accept a connection", listener.address(), e.toString());
            Thread.sleep(ACCEPT_RETRY_MILLIS);
          }
        }
      }
    } catch (InterruptedException _) {
      // The transport is closed.
      Thread.currentThread().interrupt();
    }
  }

  private void startServing(Network.Stream stream, Semaphore slots) throws IOException {
    try {
      runner.execute(() -> serve(stream, slots));
    } catch (IOException e) {
      stream.close();
      throw e;
    }
  }

  private void serve(Network.Stream stream, Semaphore slots) {
    try {
      runner.run(stream, this::serve);
    } finally {
      slots.release();
    }
  }

  private void serve(Connection connection) throws IOException {
    Started host = requireStarted();
    Frame first = connection.read(Frame.MAX_TEXT_BYTES);
    if (first.type == Frame.Type.CLIENT_HELLO) {
      new ClientService(connection).serve(host.local().cluster(), host.handler());
    } else {
      PeerHello hello = PeerHello.decode(first);
      hello.checkReceiver(host.local());
      new PeerLink(connection, hello, false, routes).serve(host.handler());
    }
  }

  @Override
  public synchronized void openGroup(GroupId group) {
    routes.openGroup(group);
    updateDialers(group);
  }

  @Override
  public synchronized void closeGroup(GroupId group) {
    routes.closeGroup(group);
    peersByGroup.remove(group);
    updateDialers(group);
  }

  @Override
  public synchronized void peers(GroupId group, Map<NodeId, List<String>> addresses) {
    peersByGroup.put(group, Map.copyOf(addresses));
    updateDialers(group);
  }

  /// Starts and stops dialers, so that an open group has two for each peer with an address.
  private void updateDialers(GroupId group) {
    Map<NodeId, List<String>> peers =
        routes.isOpen(group) ? peersByGroup.getOrDefault(group, Map.of()) : Map.of();
    Map.copyOf(dialers)
        .forEach((hello, dialer) -> {
          if (hello.group().equals(group)
              && !dialer.updateAddresses(peers.getOrDefault(hello.to(), List.of()))) {
            dialer.stop();
            dialers.remove(hello);
          }
        });
    peers.forEach((peer, addresses) -> {
      startDialer(group, peer, addresses, /* bulk= */ false);
      startDialer(group, peer, addresses, /* bulk= */ true);
    });
  }

  private void startDialer(GroupId group, NodeId peer, List<String> addresses, boolean bulk) {
    Started host = requireStarted();
    PeerHello hello = new PeerHello(host.local().cluster(), host.local().node(), peer, group, bulk);
    if (!addresses.isEmpty() && !dialers.containsKey(hello)) {
      PeerDialer dialer = new PeerDialer(hello, addresses, network, runner, routes, host.handler());
      dialers.put(hello, dialer);
      runner.executeWithRetry(dialer);
    }
  }

  @Override
  public boolean send(GroupId group, Peer to, Message message) {
    PeerLink link = routes.linkFor(group, to, message);
    return link != null && link.send(message);
  }

  @Override
  public void reset(GroupId group, Peer peer, String reason) {
    routes.linksTo(group, peer).forEach(link -> link.connection.fail(reason));
  }

  @Override
  public String address() {
    return requireStarted().listener().address();
  }

  @Override
  public ClientTransport clientTransport() {
    if (closed) {
      throw new IllegalStateException("the transport is closed");
    }
    return clients;
  }

  @Override
  public void close() {
    closed = true;
    Started current = started;
    try {
      if (current != null) {
        current.listener().close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot stop listening on " + listenAddress, e);
    } finally {
      runner.close();
      clients.close();
    }
  }
}
