package io.bowline.raft;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import io.bowline.raft.transport.LocalNode;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// An in-process network for tests that can isolate nodes. Each address is an endpoint with its own
/// delivery thread, and any node may listen at any address.
final class LoopbackNetwork implements AutoCloseable {
  private static final long HANDSHAKE_RETRY_MILLIS = 100;

  private final Map<String, Endpoint> endpoints = new ConcurrentHashMap<>();
  private final Set<NodeId> isolated = ConcurrentHashMap.newKeySet();
  private final List<NodeEnvironment> environments = new CopyOnWriteArrayList<>();

  Transport transport(String address) {
    return new Endpoint(address, () -> {});
  }

  /// Returns a transport that closes the environment after itself, as a host does with its own.
  Transport transport(String address, NodeEnvironment environment) {
    environments.add(environment);
    return new Endpoint(address, environment::close);
  }

  /// Describes a host of the cluster "test" in which node nX listens at local:X.
  RaftHost.Builder host(NodeId node, PauseSkippingEnvironment environment) {
    return RaftHost.builder()
        .cluster(ClusterId.of("test"))
        .node(node)
        .environment(environment)
        .transport(transport("local:" + node.value().substring(1), environment));
  }

  RaftHost.Builder host(NodeId node) {
    return host(node, new PauseSkippingEnvironment(node.value()));
  }

  void isolate(NodeId node) {
    isolated.add(node);
  }

  /// Ends all isolation and reopens every connection.
  void heal() {
    isolated.clear();
    endpoints.values().forEach(Endpoint::disconnectAll);
    connectAll();
  }

  private void connectAll() {
    endpoints.values().forEach(Endpoint::connect);
  }

  boolean isCut(Endpoint one, Endpoint other) {
    return isolated.contains(one.node()) || isolated.contains(other.node());
  }

  @Override
  public void close() {
    endpoints.values().forEach(Endpoint::close);
    environments.forEach(NodeEnvironment::close);
  }

  /// The transport of one host.
  final class Endpoint implements Transport {
    private record Route(GroupId group, Peer peer, boolean dialled, boolean forEntries) {}

    private final String address;
    private final Runnable afterClose;
    private final ScheduledExecutorService inbox =
        new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name("loopback").factory());
    private final Set<GroupId> open = ConcurrentHashMap.newKeySet();
    private final Map<GroupId, Map<NodeId, List<String>>> peers = new ConcurrentHashMap<>();
    private final Set<LoopbackLink> links = ConcurrentHashMap.newKeySet();
    private final Map<Route, LoopbackLink> routes = new ConcurrentHashMap<>();
    private @Nullable LocalNode local;
    private @Nullable TransportHandler handler;

    Endpoint(String address, Runnable afterClose) {
      this.address = address;
      this.afterClose = afterClose;
    }

    NodeId node() {
      return local().node();
    }

    private LocalNode local() {
      if (local == null) {
        throw new IllegalStateException("not started");
      }
      return local;
    }

    TransportHandler handler() {
      if (handler == null) {
        throw new IllegalStateException("not started");
      }
      return handler;
    }

    @Override
    public void start(LocalNode own, TransportHandler receiver) {
      local = own;
      handler = receiver;
      endpoints.put(address, this);
    }

    @Override
    public void openGroup(GroupId group) {
      open.add(group);
      connectAll();
    }

    @Override
    public void closeGroup(GroupId group) {
      open.remove(group);
      peers.remove(group);
      links.stream().filter(link -> link.group().equals(group)).toList().forEach(this::disconnect);
    }

    @Override
    public void peers(GroupId group, Map<NodeId, List<String>> addresses) {
      peers.put(group, Map.copyOf(addresses));
      connect();
    }

    /// Opens any missing connections to the peers that have the same group open. Each peer gets two
    /// per group: one for log entries and one for all other messages.
    private synchronized void connect() {
      for (GroupId group : open) {
        for (Map.Entry<NodeId, List<String>> peer :
            peers.getOrDefault(group, Map.of()).entrySet()) {
          Endpoint remote = findEndpoint(peer.getKey(), peer.getValue());
          if (remote != null && remote != this && remote.open.contains(group)) {
            dial(group, remote, false);
            dial(group, remote, true);
          }
        }
      }
    }

    private @Nullable Endpoint findEndpoint(NodeId node, Collection<String> places) {
      for (String place : places) {
        Endpoint remote = endpoints.get(place);
        if (remote != null && remote.node().equals(node)) {
          return remote;
        }
      }
      return null;
    }

    private void dial(GroupId group, Endpoint remote, boolean forEntries) {
      for (LoopbackLink link : links) {
        if (link.isDialled()
            && link.isForEntries() == forEntries
            && link.group().equals(group)
            && link.remoteEndpoint() == remote) {
          return;
        }
      }
      LoopbackLink near = LoopbackLink.dial(group, this, remote, forEntries);
      deliver(() -> handler().opened(near));
    }

    void add(LoopbackLink link) {
      links.add(link);
    }

    void retryHandshake(LoopbackLink link) {
      if (!inbox.isShutdown()) {
        ScheduledFuture<?> _ =
            inbox.schedule(
                () -> {
                  if (links.contains(link)) {
                    handler().opened(link);
                  }
                },
                HANDSHAKE_RETRY_MILLIS,
                TimeUnit.MILLISECONDS);
      }
    }

    void deliver(Runnable task) {
      if (!inbox.isShutdown()) {
        inbox.execute(task);
      }
    }

    void admitted(LoopbackLink link, Peer peer) {
      Route route = new Route(link.group(), peer, link.isDialled(), link.isForEntries());
      LoopbackLink older = routes.put(route, link);
      if (older != null && older != link) {
        disconnect(older);
        connectAll();
      }
    }

    /// Closes both ends of a connection.
    private void disconnect(LoopbackLink link) {
      drop(link);
      link.remoteEndpoint().drop(link.remoteEnd());
    }

    private void drop(LoopbackLink link) {
      if (links.remove(link)) {
        routes.values().remove(link);
        deliver(() -> handler().closed(link));
      }
    }

    private void disconnectAll() {
      new HashSet<>(links).forEach(this::disconnect);
    }

    @Override
    public boolean send(GroupId group, Peer to, Message message) {
      LoopbackLink link = routes.get(new Route(group, to, !message.isReply(), message.isBulk()));
      return link != null && link.send(message);
    }

    boolean isCutFrom(Endpoint other) {
      return isCut(this, other);
    }

    @Override
    public void reset(GroupId group, Peer peer, String reason) {
      for (Map.Entry<Route, LoopbackLink> route : Set.copyOf(routes.entrySet())) {
        if (route.getKey().group().equals(group) && route.getKey().peer().equals(peer)) {
          disconnect(route.getValue());
        }
      }
      connectAll();
    }

    @Override
    public String address() {
      return address;
    }

    @Override
    public void close() {
      endpoints.remove(address, this);
      disconnectAll();
      inbox.shutdown();
      afterClose.run();
    }
  }
}
