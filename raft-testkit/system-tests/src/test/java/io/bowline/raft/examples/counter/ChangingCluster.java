package io.bowline.raft.examples.counter;

import static org.awaitility.Awaitility.await;

import io.bowline.raft.examples.lab.LocalCluster;
import io.bowline.raft.examples.lab.Operator;
import io.bowline.raft.examples.lab.Ports;
import io.bowline.raft.examples.lab.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** A cluster of {@link CounterMain} processes: three bootstrap the group and more can join. */
final class ChangingCluster implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(60);
  static final int FOUNDERS = 3;
  private static final int MOST = 10;

  final LocalCluster nodes;
  private final List<String> flags;
  private final List<String> addresses;

  /** Wipes the cluster's directory. Starts no node. */
  ChangingCluster(String name, List<String> flags) throws IOException {
    Path directory = Path.of("target", "changing", name);
    LocalCluster.wipe(directory);
    this.flags = flags;
    this.nodes = new LocalCluster(directory, MOST, (cluster, number) -> command(number));
    this.addresses = new ArrayList<>(nodes.addresses());
  }

  /** Starts the initial members and waits for a leader. */
  void found() throws IOException {
    for (int founder = 0; founder < FOUNDERS; founder++) {
      nodes.start(founder);
    }
    leader();
  }

  /**
   * Builds a node's command line. Initial members keep {@code --first} across restarts, as an
   * unchanged start script would. Later nodes are given only their own address.
   */
  private List<String> command(int number) {
    List<String> arguments = new ArrayList<>(List.of("serve", "--child", nodes.name(number)));
    boolean joins =
        !Files.exists(nodes.data(number)) && (number >= FOUNDERS || nodes.wasStarted(number));
    IntStream known = number < FOUNDERS ? IntStream.range(0, FOUNDERS) : IntStream.of(number);
    known.forEach(node -> arguments.add("--nodes=" + nodes.name(node) + "=" + addresses.get(node)));
    if (joins || number < FOUNDERS) {
      arguments.add(joins ? "--join" : "--first");
    }
    arguments.add("--data=" + nodes.data(number));
    return LocalCluster.java(flags, CounterMain.class.getName(), arguments);
  }

  List<String> foundersAddresses() {
    return nodes.addresses().subList(0, FOUNDERS);
  }

  /** Returns the node's ID and address in the form that console commands take. */
  String at(int number) {
    return nodes.name(number) + " " + addresses.get(number);
  }

  /** Assigns a new address, which takes effect when the node next starts. */
  void giveAnotherAddress(int number) {
    addresses.set(number, "127.0.0.2:" + Ports.free(1).get(0));
  }

  /** Starts the node and waits until it has opened its group. */
  void start(int number) throws IOException {
    nodes.start(number);
    report(number);
  }

  Report report(int number) {
    return Report.parse(nodes.process(number).ask("status", PATIENCE).orElseThrow());
  }

  int leader() {
    return nodes.awaitLeader(PATIENCE);
  }

  String wish(String line) throws IOException {
    return Operator.wish(nodes, line, PATIENCE);
  }

  /** Waits until the node has applied the leader's current commit index. */
  void awaitFollowing(int number) {
    long committed = report(leader()).number("commit");
    await().atMost(PATIENCE).until(() -> report(number).number("applied") >= committed);
  }

  @Override
  public void close() {
    nodes.close();
  }
}
