package io.bowline.raft.systemtests;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Puts each node in its own Linux network namespace, connected by a bridge. Partitions use
/// blackhole routes. One-way loss sends frames to an unused MAC address, so that neither end sees
/// an error. Needs root and iproute2.
final class NamespaceNetwork implements Network {
  private static final String UNUSED_MAC = "02:00:00:00:61:ff";
  private static final Path NETNS_CONFIG = Path.of("/etc/netns");
  private static final boolean IS_SUPPORTED = canCreateNamespace();
  private static final AtomicInteger INSTANCES = new AtomicInteger();

  static final int PORT = 7100;

  /// Part of every name and address, so that tests in one JVM can run at the same time.
  private final int id = INSTANCES.getAndIncrement() % 100;

  private final String bridge = "bowline" + id + "-br";
  private final String subnetPrefix = "10.77." + (61 + id) + ".";
  private final int size;
  private final int[] hosts;
  private final Set<String> blackholeRules = new HashSet<>();

  NamespaceNetwork(int size) throws IOException {
    this.size = size;
    this.hosts = IntStream.rangeClosed(1, size).toArray();
    remove(); // clean up after an aborted run
    // Give the bridge a fixed MAC address. By default it uses the address of one of its ports, and
    // so changes address when that port is removed.
    run("ip link add " + bridge + " address 02:00:00:00:61:fe type bridge");
    run("ip addr add " + subnetPrefix + "254/24 dev " + bridge);
    run("ip link set " + bridge + " up");
    for (int node = 0; node < size; node++) {
      String outside = outside(node);
      String inside = inside(node);
      run("ip netns add " + name(node));
      run("ip link add " + outside + " type veth peer name " + inside);
      run("ip link set " + outside + " master " + bridge + " up");
      run("ip link set " + inside + " netns " + name(node));
      run("ip -n " + name(node) + " addr add " + host(node) + "/24 dev " + inside);
      run("ip -n " + name(node) + " link set " + inside + " address " + mac(node) + " up");
      run("ip -n " + name(node) + " link set lo up");
    }
    restoreAllLinks();
  }

  /// Returns whether this process can create network namespaces.
  static boolean isSupported() {
    return IS_SUPPORTED;
  }

  private static boolean canCreateNamespace() {
    try {
      return execute("ip netns add bowline-probe") == 0
          && execute("ip netns delete bowline-probe") == 0;
    } catch (IOException _) {
      return false; // the ip command is not installed
    }
  }

  @Override
  public List<String> addresses() {
    return IntStream.range(0, size).mapToObj(node -> host(node) + ":" + PORT).toList();
  }

  @Override
  public Map<Integer, String> routes(int node) {
    return Map.of();
  }

  @Override
  public List<String> wrapCommand(int node, List<String> command) {
    List<String> wrapped = new ArrayList<>(List.of("ip", "netns", "exec", name(node)));
    wrapped.addAll(command);
    return wrapped;
  }

  @Override
  public void isolate(int node) throws IOException {
    for (int peer = 0; peer < size; peer++) {
      if (peer != node) {
        run("ip -n " + name(node) + " route add blackhole " + host(peer) + "/32");
        run("ip -n " + name(peer) + " route add blackhole " + host(node) + "/32");
      }
    }
  }

  @Override
  public void heal() throws IOException {
    for (int node = 0; node < size; node++) {
      for (int peer = 0; peer < size; peer++) {
        // Ignore a failure to delete the blackhole route, because it exists only if these two
        // nodes were partitioned.
        execute("ip -n " + name(node) + " route del blackhole " + host(peer) + "/32");
      }
    }
  }

  /// Silently drops all packets from `node` to `peer`.
  void drop(int node, int peer) throws IOException {
    setArpEntry(node, host(peer), UNUSED_MAC);
  }

  /// Restores delivery from `node` to `peer`.
  void restoreLink(int node, int peer) throws IOException {
    if (node != peer) {
      setArpEntry(node, host(peer), mac(peer));
    }
  }

  /// Silently drops all packets between the node and its peers, in both directions.
  void dropPeerTraffic(int node) throws IOException {
    for (int peer = 0; peer < size; peer++) {
      if (peer != node) {
        drop(node, peer);
        drop(peer, node);
      }
    }
  }

  /// Detaches the node from the bridge, silently cutting it off from both peers and clients.
  void unplug(int node) throws IOException {
    run("ip link set " + outside(node) + " nomaster");
  }

  /// Reattaches the node to the bridge.
  void plug(int node) throws IOException {
    run("ip link set " + outside(node) + " master " + bridge);
  }

  /// Limits the node's inbound bandwidth, queueing up to `queueSeconds` of traffic.
  void throttle(int node, long bytesPerSecond, int queueSeconds) throws IOException {
    String line =
        " rate " + 8 * bytesPerSecond + " burst 16k limit " + bytesPerSecond * queueSeconds;
    run("tc qdisc replace dev " + outside(node) + " root tbf" + line);
  }

  /// Sets the TCP congestion control algorithm for new connections. Reno fills a queue until
  /// packets are lost; CUBIC and BBR usually back off earlier.
  void congestionControl(String name) throws IOException {
    for (int node = 0; node < size; node++) {
      String route = subnetPrefix + "0/24 dev " + inside(node);
      run("ip -n " + name(node) + " route change " + route + " congctl " + name);
    }
  }

  /// Undoes [#drop] on every link.
  void restoreAllLinks() throws IOException {
    for (int node = 0; node < size; node++) {
      for (int peer = 0; peer < size; peer++) {
        restoreLink(node, peer);
      }
    }
  }

  private void setArpEntry(int node, String host, String mac) throws IOException {
    String where = " dev " + inside(node) + " nud permanent";
    run("ip -n " + name(node) + " neigh replace " + host + " lladdr " + mac + where);
  }

  /// Gives the node a new IP address. Its process must be stopped.
  void move(int node) throws IOException {
    String device = " dev " + inside(node);
    run("ip -n " + name(node) + " addr del " + host(node) + "/24" + device);
    hosts[node] += 100;
    run("ip -n " + name(node) + " addr add " + host(node) + "/24" + device);
    for (int other = 0; other < size; other++) {
      restoreLink(other, node);
    }
  }

  /// Sets the node's `/etc/hosts`. Processes started after the first call also see updates.
  void writeHostsFile(int node, Map<String, String> addresses) throws IOException {
    StringBuilder lines = new StringBuilder("127.0.0.1 localhost\n");
    addresses.forEach((name, address) -> lines.append(address + " " + name + "\n"));
    Files.createDirectories(NETNS_CONFIG.resolve(name(node)));
    // Overwrite in place, because this file is bind-mounted over /etc/hosts.
    Files.writeString(NETNS_CONFIG.resolve(name(node)).resolve("hosts"), lines);
  }

  /// Makes new processes in the node's namespace use a DNS server that never responds.
  void useUnresponsiveDns(int node) throws IOException {
    Files.createDirectories(NETNS_CONFIG.resolve(name(node)));
    String deadServer = subnetPrefix + "253";
    Files.writeString(
        NETNS_CONFIG.resolve(name(node)).resolve("resolv.conf"), "nameserver " + deadServer + "\n");
    setArpEntry(node, deadServer, UNUSED_MAC);
  }

  /// Imitates a firewall's idle timeout: silently blackholes connections that have received nothing
  /// for the given time.
  ///
  /// @return the number of connection endpoints newly blackholed
  int dropIdleConnections(Duration idleTimeout) throws IOException {
    int dropped = 0;
    for (int node = 0; node < size; node++) {
      for (IdleTcpConnections.Flow flow :
          IdleTcpConnections.find(name(node), subnetPrefix, idleTimeout)) {
        String ports = "ipproto tcp sport " + flow.localPort() + " dport " + flow.remotePort();
        String rule = "ip -n " + name(node) + " rule add " + ports + " pref 10 blackhole";
        if (blackholeRules.add(rule)) {
          run(rule);
          dropped++;
        }
      }
    }
    return dropped;
  }

  @Override
  public void close() throws IOException {
    remove();
  }

  private void remove() throws IOException {
    for (int node = 0; node < size; node++) {
      // Deleting the namespace also deletes the virtual Ethernet device inside it.
      execute("ip netns delete " + name(node));
      execute("ip link delete " + outside(node));
      for (String file : List.of("hosts", "resolv.conf")) {
        Files.deleteIfExists(NETNS_CONFIG.resolve(name(node)).resolve(file));
      }
      Files.deleteIfExists(NETNS_CONFIG.resolve(name(node)));
    }
    execute("ip link delete " + bridge);
  }

  private String name(int node) {
    return "bowline" + id + "-n" + node;
  }

  /// Returns the end of the node's virtual Ethernet link that is attached to the bridge.
  private String outside(int node) {
    return "bowline" + id + "-o" + node;
  }

  /// Returns the end of the node's virtual Ethernet link that is inside its namespace.
  private String inside(int node) {
    return "bowline" + id + "-i" + node;
  }

  /// Returns the node's IP address.
  String host(int node) {
    return subnetPrefix + hosts[node];
  }

  private static String mac(int node) {
    return "02:00:00:00:61:0" + (node + 1);
  }

  private static void run(String command) throws IOException {
    int code = execute(command);
    if (code != 0) {
      throw new IOException(command + " exited with code " + code);
    }
  }

  private static int execute(String command) throws IOException {
    try {
      return new ProcessBuilder(command.split(" ", -1))
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .start()
          .waitFor();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }
}
