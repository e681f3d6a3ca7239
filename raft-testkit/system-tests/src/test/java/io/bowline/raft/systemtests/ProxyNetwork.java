package io.bowline.raft.systemtests;

import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.testkit.tcp.TcpProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// A loopback network that injects faults by routing each node's connections to each peer through a
/// separate [TcpProxy].
final class ProxyNetwork implements Network {
  private record Link(int from, int to) {}

  private final List<String> addresses;
  private final Map<Link, TcpProxy> proxies = new HashMap<>();

  /// Guarded by this.
  private final Set<TcpProxy> partitioned = new HashSet<>();

  ProxyNetwork(int size) throws IOException {
    this(Ports.free(size));
  }

  ProxyNetwork(List<Integer> ports) throws IOException {
    int size = ports.size();
    addresses = ports.stream().map(port -> "127.0.0.1:" + port).toList();
    for (int from = 0; from < size; from++) {
      for (int to = 0; to < size; to++) {
        if (from != to) {
          proxies.put(new Link(from, to), new TcpProxy(addresses.get(to)));
        }
      }
    }
  }

  @Override
  public List<String> addresses() {
    return addresses;
  }

  @Override
  public Map<Integer, String> routes(int node) {
    Map<Integer, String> routes = new HashMap<>();
    proxies.forEach((link, proxy) -> {
      if (link.from() == node) {
        routes.put(link.to(), proxy.address());
      }
    });
    return routes;
  }

  @Override
  public List<String> wrapCommand(int node, List<String> command) {
    return command;
  }

  @Override
  public void isolate(int node) {
    split(Set.of(node));
  }

  /// Partitions these nodes from all others. Clients can still reach every node.
  synchronized void split(Set<Integer> side) {
    proxies.forEach((link, proxy) -> {
      if (side.contains(link.from()) != side.contains(link.to())) {
        partitioned.add(proxy);
        proxy.hold();
      }
    });
  }

  /// Holds back all traffic between nodes for the given time, and then delivers it, except across a
  /// partition. Repeated calls imitate a long and uneven round trip.
  void delayTraffic(Duration delay) throws InterruptedException {
    proxies.values().forEach(TcpProxy::hold);
    try {
      Thread.sleep(delay.toMillis());
    } finally {
      synchronized (this) {
        proxies.values().stream()
            .filter(proxy -> !partitioned.contains(proxy))
            .forEach(TcpProxy::release);
      }
    }
  }

  /// Closes all connections between nodes, which may reconnect at once.
  void cutAll() {
    proxies.values().forEach(TcpProxy::cut);
  }

  /// Rejects new connections in the given direction until [#heal] is called.
  void refuse(int from, int to) {
    proxy(from, to).refuse();
  }

  /// Resets each connection between the two nodes after it has carried `bytes` bytes.
  void resetAfterBytes(int one, int other, long bytes) {
    proxy(one, other).resetAfterBytes(bytes);
    proxy(other, one).resetAfterBytes(bytes);
  }

  /// Returns the number of connection attempts in the given direction.
  int connectionAttempts(int from, int to) {
    return proxy(from, to).connectionAttempts();
  }

  private TcpProxy proxy(int from, int to) {
    TcpProxy proxy = proxies.get(new Link(from, to));
    if (proxy == null) {
      throw new IllegalArgumentException("no link from " + from + " to " + to);
    }
    return proxy;
  }

  @Override
  public synchronized void heal() {
    partitioned.clear();
    proxies.values().forEach(TcpProxy::release);
  }

  @Override
  public void close() throws IOException {
    for (TcpProxy proxy : proxies.values()) {
      proxy.close();
    }
  }
}
