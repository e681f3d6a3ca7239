package io.bowline.raft.examples.counter;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.lab.LocalCluster;
import io.bowline.raft.examples.lab.NodeProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * All that an operator does to a group, one after the other, to real processes under an open load
 * whose clients know the first three addresses only. Prints a table. It needs a machine that does
 * nothing else; {@code -Dbowline.rate} is the writes a second.
 */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ChangesUnderLoadTest {
  /** A quarter of what the bench reaches with 32 B x 64 (docs/performance.md). */
  private static final int RATE = Integer.getInteger("bowline.rate", 30_000);

  private static final Duration LEADER_STAYS = Duration.ofMillis(100);
  private static final Duration LEADER_GOES = ChaosCluster.ELECTION_TIMEOUT.multipliedBy(2);

  /** What an operation leaves behind belongs to its gap. */
  private static final Duration AFTERMATH = Duration.ofSeconds(3);

  /**
   * No second compiler, which would take both processors for a minute. No full collection, and no
   * first touch of memory within one: in a virtual machine that takes 50 ms a megabyte.
   */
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
  private final List<String> overBound = new ArrayList<>();
  private int unused = ChangingCluster.FOUNDERS;
  private String startGap = "";
  private final List<NodeProcess> catchingUp = new ArrayList<>();
  private Duration gapBeforeStart = Duration.ZERO;
  private ChangingCluster cluster;
  private OpenLoad load;

  @BeforeEach
  void start() throws IOException {
    cluster = new ChangingCluster("under-load", FLAGS);
    load = new OpenLoad(cluster.foundersAddresses());
  }

  @AfterEach
  void stop() {
    load.close();
    cluster.close();
  }

  @Test
  void noCallFailsNothingIsLostOrDoubledAndEachGapIsShort() throws Exception {
    cluster.found();
    warmUp();
    measure("nothing", LEADER_STAYS, () -> {});
    addAFourth();
    removeTheLeader();
    replaceADeadOne();
    bringBackOneThatLostItsDisk();
    moveOne();
    replaceAllThree();
    int replica = addAReadReplica();

    load.endAndCheck();
    System.out.printf(Locale.ROOT, "%,d writes, each applied once%n", load.acknowledged());
    String state = cluster.report(cluster.leader()).text("fingerprint");
    voters.add(replica);
    for (int node : voters) {
      cluster.awaitFollowing(node);
      assertThat(cluster.report(node).text("fingerprint")).as(name(node)).isEqualTo(state);
    }
    assertThat(overBound).as("gaps over their bounds").isEmpty();
  }

  /** Until the code of clients and founders is compiled. */
  private void warmUp() {
    load.connect();
    for (int step = 1; step <= 10; step++) {
      load.rate(RATE * step / 10);
      BadTimes.pass(Duration.ofSeconds(2));
    }
    load.takeGap();
    System.out.println(
        "| operation | took s | writes/s | longest gap ms | bound ms | while its JVM started ms | failed |");
    System.out.println("|---|---|---|---|---|---|---|");
  }

  private void addAFourth() throws IOException {
    int fourth = startNew();
    measure("a fourth is added", LEADER_STAYS, () -> cluster.wish("add " + cluster.at(fourth)));
    voters.add(fourth);
  }

  private void removeTheLeader() throws IOException {
    int leader = cluster.leader();
    measure("the leader is removed", LEADER_GOES, () -> cluster.wish("remove " + name(leader)));
    retire(leader);
  }

  private void replaceADeadOne() throws IOException {
    int dead = follower();
    cluster.nodes.process(dead).kill();
    replace("a dead one is replaced by a new machine", dead);
  }

  private void bringBackOneThatLostItsDisk() throws IOException {
    int lost = follower();
    cluster.nodes.process(lost).kill();
    LocalCluster.wipe(cluster.nodes.data(lost));
    start(lost);
    measure(
        "one that lost its disk is back under its id",
        LEADER_STAYS,
        () -> cluster.wish("replace " + name(lost) + " " + cluster.at(lost)));
  }

  private void moveOne() throws IOException {
    int moved = follower();
    cluster.nodes.process(moved).kill();
    cluster.giveAnotherAddress(moved);
    start(moved);
    measure(
        "one moves to another address",
        LEADER_STAYS,
        () -> {
          cluster.wish("move " + cluster.at(moved));
          cluster.awaitFollowing(moved);
        });
  }

  /** If it counted, two of four would be no majority. */
  private int addAReadReplica() throws IOException {
    int replica = startNew();
    measure(
        "a learner is added as a read replica",
        LEADER_STAYS,
        () -> {
          cluster.wish("add-learner " + cluster.at(replica));
          cluster.awaitFollowing(replica);
        });
    int voter = follower();
    List<NodeProcess> two = List.of(cluster.nodes.process(replica), cluster.nodes.process(voter));
    measure(
        "the learner and a voter stand still for 0.5 s",
        LEADER_STAYS,
        () -> {
          two.forEach(NodeProcess::pause);
          BadTimes.pass(Duration.ofMillis(500));
          two.forEach(NodeProcess::resume);
        });
    return replica;
  }

  /** The leader goes last: the clients have had no reason to look for anybody else. */
  private void replaceAllThree() throws IOException {
    int leader = cluster.leader();
    List<Integer> old = voters.stream().sorted(Comparator.comparing(n -> n == leader)).toList();
    for (int node : old) {
      replace("all three are replaced: " + (node == leader ? "the leader" : "a follower"), node);
    }
  }

  private void replace(String what, int old) throws IOException {
    int next = startNew();
    Duration bound = old == cluster.leader() ? LEADER_GOES : LEADER_STAYS;
    measure(what, bound, () -> cluster.wish("replace " + name(old) + " " + cluster.at(next)));
    voters.add(next);
    retire(old);
  }

  private void retire(int node) {
    voters.remove(Integer.valueOf(node));
    cluster.nodes.process(node).kill();
  }

  private int follower() {
    int leader = cluster.leader();
    return voters.stream().filter(node -> node != leader).findFirst().orElseThrow();
  }

  private String name(int node) {
    return cluster.nodes.name(node);
  }

  private int startNew() throws IOException {
    start(unused);
    return unused++;
  }

  /**
   * A JVM that starts takes processors which elsewhere would be those of another machine. So does
   * one that catches up: under root it gets only what the others leave, until its change is done.
   * The voters take a snapshot first: the fourth gets the whole log all the same, later ones need
   * not.
   */
  private void start(int node) throws IOException {
    for (int voter : voters) {
      cluster.nodes.process(voter).ask("snapshot", ChangingCluster.PATIENCE);
    }
    gapBeforeStart = load.takeGap();
    cluster.start(node);
    if (System.getProperty("user.name").equals("root")) {
      catchingUp.add(cluster.nodes.process(node));
      catchingUp.forEach(process -> process.nice(19));
    }
    startGap = Long.toString(load.takeGap().toMillis());
  }

  /** Its gap is of all the time since the operation before it, but for the start of a JVM. */
  private void measure(String what, Duration bound, Step step) throws IOException {
    long begin = System.nanoTime();
    long before = load.acknowledged();
    step.run();
    long done = System.nanoTime();
    catchingUp.forEach(process -> process.nice(0));
    catchingUp.clear();
    BadTimes.pass(AFTERMATH);
    long gap = Math.max(load.takeGap().toMillis(), gapBeforeStart.toMillis());
    double rate = (load.acknowledged() - before) * 1e9 / (System.nanoTime() - begin);
    System.out.printf(
        Locale.ROOT,
        "| %s | %.1f | %,.0f | %d | %,d | %s | %d |%n",
        what,
        (done - begin) / 1e9,
        rate,
        gap,
        bound.toMillis(),
        startGap,
        load.failed());
    if (gap > bound.toMillis()) {
      overBound.add(what + ": " + gap + " ms");
    }
    startGap = "";
    gapBeforeStart = Duration.ZERO;
  }
}
