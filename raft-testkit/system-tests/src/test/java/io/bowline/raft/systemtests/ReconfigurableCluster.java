package io.bowline.raft.systemtests;

import static org.awaitility.Awaitility.await;

import io.bowline.raft.examples.counter.CounterMain;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.fixtures.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// A cluster of [CounterMain] processes: three bootstrap the group and more can join.
final class ReconfigurableCluster implements AutoCloseable {
  static final Duration TIMEOUT = Duration.ofSeconds(60);
  static final int INITIAL_MEMBERS = 3;
  private static final int MAX_NODES = 10;

  final ProcessCluster nodes;
  private final List<String> flags;
  private final List<String> addresses;

  /// Wipes the cluster's directory. Starts no node.
  ReconfigurableCluster(String name, List<String> flags) throws IOException {
    Path directory = Path.of("target", "changing", name);
    ProcessCluster.wipe(directory);
    this.flags = flags;
    this.nodes = new ProcessCluster(directory, MAX_NODES, (_, number) -> command(number));
    this.addresses = new ArrayList<>(nodes.addresses());
  }

  /// Starts the initial members and waits for a leader.
  void bootstrap() throws IOException {
    for (int node = 0; node < INITIAL_MEMBERS; node++) {
      nodes.start(node);
    }
    leader();
  }

  /// Builds a node's command line. Nodes that join later are given only their own address.
  private List<String> command(int number) {
    List<String> arguments = new ArrayList<>(List.of("serve", "--child", nodes.name(number)));
    boolean joins =
        !Files.exists(nodes.data(number))
            && (number >= INITIAL_MEMBERS || nodes.wasStarted(number));
    IntStream known =
        number < INITIAL_MEMBERS ? IntStream.range(0, INITIAL_MEMBERS) : IntStream.of(number);
    known.forEach(node -> arguments.add("--nodes=" + nodes.name(node) + "=" + addresses.get(node)));
    if (!Files.exists(nodes.data(number))) {
      arguments.add(joins ? "--join" : "--first");
    }
    arguments.add("--data=" + nodes.data(number));
    return ProcessCluster.java(flags, CounterMain.class.getName(), arguments);
  }

  List<String> initialAddresses() {
    return nodes.addresses().subList(0, INITIAL_MEMBERS);
  }

  /// Returns the node's ID and address in the form that console commands take.
  String idAndAddress(int number) {
    return nodes.name(number) + " " + addresses.get(number);
  }

  /// Assigns a new address, which takes effect when the node next starts.
  void assignNewAddress(int number) {
    addresses.set(number, "127.0.0.2:" + Ports.free(1).getFirst());
  }

  /// Starts the node and waits until it has opened its group.
  void start(int number) throws IOException {
    nodes.start(number);
    report(number);
  }

  Report report(int number) {
    return Report.parse(nodes.process(number).ask("status", TIMEOUT).orElseThrow());
  }

  int leader() {
    return nodes.awaitLeader(TIMEOUT);
  }

  String runAdminCommand(String line) throws IOException {
    return AdminCommandRunner.runOnLeader(nodes, line, TIMEOUT);
  }

  /// Waits until the node has applied the leader's current commit index.
  void awaitCaughtUp(int number) {
    long committed = report(leader()).number("commit");
    await().atMost(TIMEOUT).until(() -> report(number).number("applied") >= committed);
  }

  @Override
  public void close() {
    nodes.close();
  }
}
