package io.bowline.raft.benchmarks.peers.adapter;

import io.bowline.raft.fixtures.Ports;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The loopback ports of a cluster. Each server has several slots, which its adapter assigns.
public record Endpoints(List<Integer> ports) {
  public static final int SERVERS = 3;
  static final String HOST = "127.0.0.1";
  private static final int SLOTS = 5;

  /// Chooses ports that are free now.
  public static Endpoints free() {
    return new Endpoints(Ports.free(SERVERS * SLOTS));
  }

  /// Parses the result of [#format].
  public static Endpoints parse(String text) {
    return new Endpoints(Stream.of(text.split(",", -1)).map(Integer::valueOf).toList());
  }

  public String format() {
    return ports.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  int port(int server, int slot) {
    return ports.get(server * SLOTS + slot);
  }

  String address(int server, int slot) {
    return HOST + ":" + port(server, slot);
  }

  /// Returns the server's address in slot 0.
  InetSocketAddress socket(int server) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port(server, 0));
  }

  /// Returns every server's address in slot 0.
  public List<String> addresses() {
    return IntStream.range(0, SERVERS).mapToObj(server -> address(server, 0)).toList();
  }
}
