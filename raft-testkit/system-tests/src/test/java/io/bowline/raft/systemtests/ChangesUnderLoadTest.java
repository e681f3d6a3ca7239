package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.ProcessCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/// Performs a series of membership changes on real processes under open-loop load, and prints the
/// longest gap between acknowledgements for each. Clients are given only the three initial
/// addresses.
///
/// Needs an otherwise idle machine. `-Dbowline.rate` sets the writes per second.
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Isolated
class ChangesUnderLoadTest {
  /// Writes per second. The default leaves spare capacity when the nodes, without C2, and the
  /// clients share two cores. A new member could not catch up otherwise.
  private static final int RATE = Integer.getInteger("bowline.rate", 4_000);

  private static final Duration MAX_GAP_SAME_LEADER = Duration.ofMillis(100);
  private static final Duration MAX_GAP_LEADER_CHANGE =
      ChaosCluster.ELECTION_TIMEOUT.multipliedBy(2);

  /// How long measurement continues after an operation, to include its delayed effects.
  private static final Duration SETTLE_TIME = Duration.ofSeconds(3);

  /// How long a virtual machine may take to return a killed node's memory to its host. Linux starts
  /// after two seconds, and each pass can stall every fsync on the machine for 200 ms.
  private static final Duration MEMORY_RETURN_TIME = Duration.ofSeconds(9);

  /// JVM flags that keep pauses out of the measurement. C2 is disabled because it would occupy two
  /// cores for a minute. The heap is sized to avoid full GCs, and pre-touched because first-touch
  /// page faults can cost 50 ms per megabyte in a VM.
  private static final List<String> FLAGS =
      List.of(
          System.getProperty(
                  "bowline.flags",
                  "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms768m -Xmx768m -Xmn16m"
                      + " -XX:+AlwaysPreTouch"
                      + " -XX:MetaspaceSize=256m -Xlog:disable -Xlog:gc:stderr:time -Dbowline.log=INFO")
              .split(" "));

  @FunctionalInterface
  private interface Step {
    void run() throws IOException;
  }

  private final List<Integer> voters = new ArrayList<>(List.of(0, 1, 2));
  private final List<String> exceededLimits = new ArrayList<>();
  private int nextUnusedNode = ReconfigurableCluster.INITIAL_MEMBERS;
  private String startGap = "";
  private final List<NodeProcess> catchingUp = new ArrayList<>();
  private Duration gapBeforeStart = Duration.ZERO;
  private ReconfigurableCluster cluster;
  private OpenLoopWorkload load;

  @BeforeEach
  void start() throws IOException {
    cluster = new ReconfigurableCluster("under-load", FLAGS);
    load = new OpenLoopWorkload(cluster.initialAddresses());
  }

  @AfterEach
  void stop() {
    load.close();
    cluster.close();
  }

  @Test
  void membershipChangesKeepWritesAvailableAndExactlyOnce() throws Exception {
    cluster.bootstrap();
    warmUp();
    measure("nothing", MAX_GAP_SAME_LEADER, () -> {});
    addFourthVoter();
    removeTheLeader();
    replaceDeadVoter();
    replaceWipedVoter();
    changeVoterAddress();
    replaceAllThree();
    int replica = addAReadReplica();

    load.stopAndVerify();
    System.out.printf(
        Locale.ROOT, "%,d writes, each applied once%n", load.driver.acknowledged.sum());
    String state = cluster.report(cluster.leader()).text("fingerprint");
    voters.add(replica);
    for (int node : voters) {
      cluster.awaitCaughtUp(node);
      assertThat(cluster.report(node).text("fingerprint")).as(name(node)).isEqualTo(state);
    }
    assertThat(exceededLimits).as("acknowledgement gaps that exceed their limit").isEmpty();
  }

  /// Ramps up the load so that the JIT compiles the hot paths of the clients and initial nodes.
  private void warmUp() {
    load.connect();
    load.driver.rampUp(RATE, Duration.ofSeconds(20));
    load.takeGap();
    System.out.println(
        "| operation | duration s | writes/s | longest gap ms | limit ms | gap "
            + "during JVM start ms | failed |");
    System.out.println("|---|---|---|---|---|---|---|");
  }

  private void addFourthVoter() throws IOException {
    int fourth = startNew();
    measure(
        "add a fourth voter",
        MAX_GAP_SAME_LEADER,
        () -> cluster.runAdminCommand("add " + cluster.idAndAddress(fourth)));
    voters.add(fourth);
  }

  private void removeTheLeader() throws IOException {
    int leader = cluster.leader();
    measure(
        "remove the leader",
        MAX_GAP_LEADER_CHANGE,
        () -> cluster.runAdminCommand("remove " + name(leader)));
    retire(leader);
  }

  private void replaceDeadVoter() throws IOException {
    int dead = follower();
    kill(dead);
    replace("replace a dead voter with a new node", dead);
  }

  private void replaceWipedVoter() throws IOException {
    int lost = follower();
    kill(lost);
    ProcessCluster.wipe(cluster.nodes.data(lost));
    start(lost);
    measure(
        "replace a wiped voter, keeping its ID",
        MAX_GAP_SAME_LEADER,
        () -> cluster.runAdminCommand("replace " + name(lost) + " " + cluster.idAndAddress(lost)));
  }

  private void changeVoterAddress() throws IOException {
    int moved = follower();
    kill(moved);
    cluster.assignNewAddress(moved);
    start(moved);
    measure(
        "move a voter to another address",
        MAX_GAP_SAME_LEADER,
        () -> {
          cluster.runAdminCommand("move " + cluster.idAndAddress(moved));
          cluster.awaitCaughtUp(moved);
        });
  }

  /// Adds a learner to the three voters, then pauses the learner and one voter. Writes must
  /// continue. They would stall if the learner counted towards the quorum, because two of four is
  /// not a majority.
  private int addAReadReplica() throws IOException {
    int replica = startNew();
    measure(
        "add a learner as a read replica",
        MAX_GAP_SAME_LEADER,
        () -> {
          cluster.runAdminCommand("add-learner " + cluster.idAndAddress(replica));
          cluster.awaitCaughtUp(replica);
        });
    int voter = follower();
    List<NodeProcess> two = List.of(cluster.nodes.process(replica), cluster.nodes.process(voter));
    measure(
        "pause the learner and a voter for 0.5 s",
        MAX_GAP_SAME_LEADER,
        () -> {
          two.forEach(NodeProcess::pause);
          load.runFor(Duration.ofMillis(500));
          two.forEach(NodeProcess::resume);
        });
    return replica;
  }

  /// Replaces all three voters with new nodes, the leader last. This is the hardest order for the
  /// clients: no redirect has told them a new node's address before the last old node leaves.
  private void replaceAllThree() throws IOException {
    int leader = cluster.leader();
    List<Integer> old = voters.stream().sorted(Comparator.comparing(n -> n == leader)).toList();
    for (int node : old) {
      replace("replace all three voters: " + (node == leader ? "the leader" : "a follower"), node);
    }
  }

  private void replace(String description, int old) throws IOException {
    int next = startNew();
    Duration bound = old == cluster.leader() ? MAX_GAP_LEADER_CHANGE : MAX_GAP_SAME_LEADER;
    measure(
        description,
        bound,
        () -> cluster.runAdminCommand("replace " + name(old) + " " + cluster.idAndAddress(next)));
    voters.add(next);
    retire(old);
  }

  private void retire(int node) {
    voters.remove(Integer.valueOf(node));
    if (cluster.nodes.process(node).isAlive()) {
      kill(node);
    }
  }

  /// Kills a node. The first second counts towards the next step. The [#MEMORY_RETURN_TIME] after
  /// it may have gaps up to [#MAX_GAP_LEADER_CHANGE].
  private void kill(int node) {
    cluster.nodes.process(node).kill();
    load.runFor(Duration.ofSeconds(1));
    carryGapToNextStep();
    load.runFor(MEMORY_RETURN_TIME);
    checkGap("after killing " + name(node), load.takeGap().toMillis(), MAX_GAP_LEADER_CHANGE);
  }

  private void carryGapToNextStep() {
    gapBeforeStart = Collections.max(List.of(gapBeforeStart, load.takeGap()));
  }

  private int follower() {
    int leader = cluster.leader();
    return voters.stream().filter(node -> node != leader).findFirst().orElseThrow();
  }

  private String name(int node) {
    return cluster.nodes.name(node);
  }

  private int startNew() throws IOException {
    start(nextUnusedNode);
    return nextUnusedNode++;
  }

  /// Starts a new node while limiting how much it slows the others, because in production it would
  /// have its own CPUs. Any gap in acknowledgements during its JVM startup is reported separately.
  /// When the test runs as root, the node also has the lowest CPU priority until its membership
  /// change completes.
  ///
  /// The voters take a snapshot first. The first node to be added still receives the whole log, but
  /// later nodes may not need to.
  private void start(int node) throws IOException {
    for (int voter : voters) {
      cluster.nodes.process(voter).ask("snapshot", ReconfigurableCluster.TIMEOUT);
    }
    carryGapToNextStep();
    cluster.start(node);
    if (System.getProperty("user.name").equals("root")) {
      catchingUp.add(cluster.nodes.process(node));
      catchingUp.forEach(process -> process.nice(19));
    }
    startGap = Long.toString(load.takeGap().toMillis());
  }

  /// Runs one step of the test, and prints the longest time without an acknowledgement since the
  /// previous step. Time during which a new node's JVM starts is excluded.
  private void measure(String description, Duration bound, Step step) throws IOException {
    long begin = System.nanoTime();
    long before = load.driver.acknowledged.sum();
    step.run();
    long done = System.nanoTime();
    catchingUp.forEach(process -> process.nice(0));
    catchingUp.clear();
    load.runFor(SETTLE_TIME);
    long gap = Math.max(load.takeGap().toMillis(), gapBeforeStart.toMillis());
    double rate = (load.driver.acknowledged.sum() - before) * 1e9 / (System.nanoTime() - begin);
    System.out.printf(
        Locale.ROOT,
        "| %s | %.1f | %,.0f | %d | %,d | %s | %d |%n",
        description,
        (done - begin) / 1e9,
        rate,
        gap,
        bound.toMillis(),
        startGap,
        load.driver.failed.sum());
    checkGap(description, gap, bound);
    startGap = "";
    gapBeforeStart = Duration.ZERO;
  }

  private void checkGap(String description, long millis, Duration bound) {
    if (millis > bound.toMillis()) {
      exceededLimits.add(description + ": " + millis + " ms");
    }
  }
}
