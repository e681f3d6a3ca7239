package io.bowline.raft.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.RecordedCall;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.workload.Ledger;
import io.bowline.raft.testkit.workload.LedgerAnswer;
import io.bowline.raft.testkit.workload.LedgerOp;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a node that was unavailable catches up even though no new commands are proposed. It
/// has three heartbeat intervals, plus one round trip for each attempt by the leader to find where
/// their logs match. Afterwards the leader must stop sending entries.
class IdleGroupCatchUpTest {
  private static final long MILLI = 1_000_000;
  private static final long HEARTBEAT = 100 * MILLI;

  /// Allows for a network round trip, an fsync and scheduling delays.
  private static final long ROUND_TRIP = 10 * MILLI;

  private static final int PROBES = 4;
  private static final Duration LONG = Duration.ofSeconds(10);

  /// Records the messages sent to one node.
  private static final class TrafficRecorder implements SimulatedNetwork.Observer {
    private final Simulation simulation;
    private final int to;
    private long firstAt = Long.MAX_VALUE;
    private long lastAt;
    private long messages;
    private long bytes;
    private long received;

    TrafficRecorder(Simulation simulation, int to) {
      this.simulation = simulation;
      this.to = to;
    }

    @Override
    public void sent(int from, int receiver, Message message) {
      if (receiver == to && message instanceof Message.Heartbeat) {
        firstAt = Math.min(firstAt, simulation.now());
      }
      if (receiver == to && message instanceof Message.AppendEntries append) {
        lastAt = simulation.now();
        messages++;
        bytes += append.entries().byteLength();
      }
    }

    @Override
    public void received(int from, int receiver, boolean fromTheDead, Message message) {
      received += receiver == to && message instanceof Message.AppendEntries ? 1 : 0;
    }
  }

  private final Simulation simulation = new Simulation(18);
  private final Cluster cluster =
      new Cluster(simulation, ClusterSettings.faultFree(3, 0), new Ledger());
  private final Prng random = new Prng(3);
  private long committed;

  private void start() {
    cluster.start();
    simulation.run(LONG);
    write(leader(), 20);
    simulation.run(LONG);
    assertThat(committed).isEqualTo(20);
  }

  private int leader() {
    return cluster.leaderSlot();
  }

  private int other(int than, int andThan) {
    return 3 - than - andThan;
  }

  private void write(int slot, int times) {
    simulation.run(() -> {
      for (int i = 0; i < times; i++) {
        write(Objects.requireNonNull(cluster.node(slot).node()));
      }
    });
  }

  // The cast is safe because these tests use only the ledger service.
  @SuppressWarnings("unchecked")
  private void write(RaftNode<?, ?> node) {
    CheckedCallHistory<LedgerOp, LedgerAnswer> history =
        (CheckedCallHistory<LedgerOp, LedgerAnswer>) cluster.history();
    RecordedCall<LedgerOp> call = history.invoked(0, false, random);
    CompletableFuture<Outcome<LedgerAnswer>> future =
        call.send(
            ((RaftNode<LedgerOp, LedgerAnswer>) node)::propose,
            ((RaftNode<LedgerOp, LedgerAnswer>) node)::read);
    history.sent(call);
    var _ =
        future.whenComplete((outcome, thrown) -> {
          committed += outcome instanceof Outcome.Committed ? 1 : 0;
          history.returned(call, outcome, thrown);
        });
  }

  private void cut(int slot, boolean off) {
    for (int other = 0; other < 3; other++) {
      if (other != slot) {
        cluster.network().block(slot, other, off);
        cluster.network().block(other, slot, off);
      }
    }
  }

  /// Runs until the node has caught up with the leader, and checks the time and bytes needed.
  private void assertCatchesUp(int slot, TrafficRecorder sent, long maxBytes) {
    long began = simulation.now();
    while (cluster.node(slot).lastApplied() < cluster.node(leader()).lastApplied()) {
      simulation.run(Duration.ofMillis(1));
      assertThat(simulation.now() - began).as("catch-up time in ns").isLessThan(LONG.toNanos());
    }
    long took = simulation.now() - sent.firstAt;
    System.out.printf(
        "n%d caught up %d ms after the first heartbeat, %d after its return, by %d messages, %d"
            + " bytes%n",
        slot + 1, took / MILLI, (simulation.now() - began) / MILLI, sent.messages, sent.bytes);
    assertThat(took).isLessThanOrEqualTo(3 * HEARTBEAT + PROBES * ROUND_TRIP);
    simulation.run(LONG);
    assertThat(sent.bytes).as("bytes sent, resends included").isLessThan(maxBytes);
    assertThat(simulation.now() - sent.lastAt)
        .as("ns since the last message with entries")
        .isGreaterThan(LONG.toNanos() / 2);
    assertThat(cluster.node(slot).lastApplied()).isEqualTo(cluster.node(leader()).lastApplied());
  }

  private TrafficRecorder watch(int slot) {
    TrafficRecorder sent = new TrafficRecorder(simulation, slot);
    cluster.network().observe(sent);
    return sent;
  }

  @Test
  void followerDownDuringLastWriteCatchesUp() {
    start();
    int down = (leader() + 1) % 3;
    cluster.crash(down);
    simulation.run(LONG);
    write(leader(), 1);
    simulation.run(LONG);
    TrafficRecorder sent = watch(down);

    cluster.restart(down);

    assertCatchesUp(down, sent, 16 << 10);
  }

  @Test
  void bothFollowersCatchUpAfterOverlappingCrashes() {
    start();
    int leader = leader();
    int one = (leader + 1) % 3;
    int two = other(leader, one);
    cluster.crash(one);
    simulation.run(Duration.ofMillis(100));
    write(leader, 1);
    simulation.run(Duration.ofMillis(100));
    cluster.crash(two);
    simulation.run(LONG);
    TrafficRecorder toOne = watch(one);
    cluster.restart(one);
    cluster.restart(two);
    simulation.run(Duration.ofSeconds(3)); // Time for an election.
    TrafficRecorder late = leader() == one ? watch(two) : toOne;

    assertThat(cluster.node(one).lastApplied()).isEqualTo(cluster.node(two).lastApplied());
    simulation.run(LONG);
    assertThat(late.bytes).isLessThan(64 << 10);
  }

  @ParameterizedTest(name = "{0} entries")
  @ValueSource(ints = {1, 2, 300})
  void formerLeaderWithUncommittedEntriesCatchesUp(int entries) {
    start();
    int old = leader();
    cut(old, true);
    simulation.run(Duration.ofMillis(1));
    write(old, entries);
    simulation.run(LONG); // The other nodes elect a new leader.
    assertThat(leader()).isNotEqualTo(old);
    write(leader(), 1);
    simulation.run(LONG);
    TrafficRecorder sent = watch(old);

    cut(old, false);

    assertCatchesUp(old, sent, 64 << 10);
    assertThat(committed).isEqualTo(21);
  }

  @Test
  void followerCatchesUpAcrossLeaderChange() {
    start();
    int away = (leader() + 1) % 3;
    cluster.crash(away);
    simulation.run(LONG);
    write(leader(), 1);
    simulation.run(LONG);
    int first = leader();
    cluster.crash(first);
    cluster.restart(away);
    simulation.run(LONG);
    int successor = leader();
    assertThat(successor).isNotEqualTo(first);
    cluster.restart(first);
    simulation.run(LONG);

    assertThat(cluster.node(away).lastApplied()).isEqualTo(cluster.node(successor).lastApplied());
    assertThat(cluster.node(first).lastApplied()).isEqualTo(cluster.node(successor).lastApplied());
  }

  @Test
  void wipedNodeReceivesNoEntries() {
    start();
    int emptied = (leader() + 1) % 3;
    cluster.crash(emptied);
    simulation.run(LONG);
    write(leader(), 1);
    simulation.run(LONG);
    long term = cluster.node(leader()).lastApplied();
    TrafficRecorder sent = watch(emptied);
    DiskCopy.empty().installBeforeBootstrap(cluster, emptied);

    cluster.restart(emptied);
    simulation.run(LONG);

    assertThat(cluster.node(emptied).lastApplied()).isZero();
    assertThat(sent.received).as("messages received by a replica that is not a member").isZero();
    assertThat(sent.bytes)
        .as("bytes of undeliverable probes, one per heartbeat")
        .isLessThan(16 << 10);
    assertThat(cluster.node(leader()).lastApplied()).isEqualTo(term);
  }
}
