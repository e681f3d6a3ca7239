package io.bowline.raft.testkit.junit.conformance;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The in-process network shared by the loopback transports of one test: addresses, proxies and
/// logged rejections.
final class LoopbackNet {
  private static final ThreadFactory THREADS =
      Thread.ofPlatform().daemon().name("loopback").factory();

  /// Idle threads end soon, because no test closes its network, and thousands would pile up.
  final ExecutorService pool =
      new ThreadPoolExecutor(
          0, Integer.MAX_VALUE, 200, TimeUnit.MILLISECONDS, new SynchronousQueue<>(), THREADS);

  final List<String> refusals = new CopyOnWriteArrayList<>();

  /// Counts calls to `send`. Serves as a logical clock that is independent of machine load.
  final AtomicLong sends = new AtomicLong();

  private final Map<String, LoopbackTransport> listening = new ConcurrentHashMap<>();
  private final Map<String, LoopbackCable> cables = new ConcurrentHashMap<>();
  private final AtomicInteger numbers = new AtomicInteger();

  String newAddress() {
    return "loopback:" + numbers.incrementAndGet();
  }

  void listen(String address, LoopbackTransport transport) throws IOException {
    if (listening.putIfAbsent(address, transport) != null) {
      throw new IOException(address + " is in use");
    }
  }

  void unbind(String address, LoopbackTransport transport) {
    listening.remove(address, transport);
  }

  /// Returns the transport reachable at the address, directly or through a proxy, or null if there
  /// is none.
  @Nullable LoopbackTransport resolve(String address) {
    LoopbackCable cable = cables.get(address);
    return listening.get(cable == null ? address : cable.target);
  }

  @Nullable LoopbackCable cable(String address) {
    return cables.get(address);
  }

  Cable createProxy(String target) {
    LoopbackCable cable = new LoopbackCable(newAddress(), target);
    cables.put(cable.address(), cable);
    return cable;
  }

  /// Records that a connection was rejected, once for each of the two transports, as both would log
  /// it.
  void logRefusal(LoopbackTransport one, LoopbackTransport other, String reason) {
    for (LoopbackTransport side : List.of(one, other)) {
      String line = side.address() + " logged: " + reason;
      if (side.logsRefusals() && !refusals.contains(line)) {
        refusals.add(line);
      }
    }
  }

  static final class LoopbackCable implements Cable {
    private final String address;
    private final String target;
    final List<LoopbackConnection> connections = new CopyOnWriteArrayList<>();
    private volatile long heldAfter = Long.MAX_VALUE;

    LoopbackCable(String address, String target) {
      this.address = address;
      this.target = target;
    }

    @Override
    public String address() {
      return address;
    }

    boolean isStalledAt(long passed) {
      return passed > heldAfter;
    }

    @Override
    public void holdAfter(long bytes) {
      heldAfter = bytes;
      connections.forEach(LoopbackConnection::resumeDelivery);
    }

    @Override
    public void cut() {
      // A peer may redial meanwhile, and holdAfter must still find that connection.
      List<LoopbackConnection> current = List.copyOf(connections);
      connections.removeAll(current);
      current.forEach(LoopbackConnection::cut);
    }

    @Override
    public void close() {
      cut();
    }
  }
}
