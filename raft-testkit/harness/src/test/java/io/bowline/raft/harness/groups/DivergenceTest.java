package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.ComparableState;
import io.bowline.raft.RaftNode;
import io.bowline.raft.RaftSession;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageCodec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateHash;
import io.bowline.raft.transport.Transport;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the comparison of replies and states on simulated hosts with the default settings.
class DivergenceTest {
  private DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 1);
  private final List<RaftEvent> events = new ArrayList<>();
  private final Counter[] counters = new Counter[3];
  private int reportsSent;
  private int raftMessagesSent;

  /// What the replica in a slot adds to each reply.
  private IntToLongFunction replyError = _ -> 0;

  private final class Counter
      implements StateMachine<String, Long>, Snapshottable, ComparableState {
    final int slot;
    long count;
    long hidden;
    int openViews;
    boolean failsToWrite;
    Runnable onCapture = () -> {};

    Counter(int slot) {
      this.slot = slot;
      counters[slot] = this;
    }

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        batch.reply(++count + replyError.applyAsLong(slot));
      }
    }

    @Override
    public Long query(String query) {
      return count;
    }

    @Override
    public StateSnapshot snapshot() {
      long captured = count + hidden;
      openViews++;
      return StateSnapshot.isolated(
          new StateSnapshot() {
            @Override
            public void writeTo(OutputStream out) throws IOException {
              if (failsToWrite) {
                throw new IOException("unreadable table");
              }
              new DataOutputStream(out).writeLong(captured);
            }

            @Override
            public void close() {
              openViews--;
            }
          });
    }

    @Override
    public void restore(InputStream in) throws IOException {
      count = new DataInputStream(in).readLong();
    }

    @Override
    public StateSnapshot canonicalForm() {
      onCapture.run();
      return snapshot();
    }

    @Override
    public int canonicalVersion() {
      return 7;
    }
  }

  private void start() {
    cluster.stateMachines = (_, slot) -> new Counter(slot);
    cluster.transportWrapper = this::counting;
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
    node(0).admin().events(event -> events.add(event));
  }

  private Transport counting(Transport real) {
    return (Transport)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, given) -> {
              if (method.getName().equals("send")) {
                raftMessagesSent++;
              } else if (method.getName().equals("sendHostMessage")
                  && HostMessageCodec.decode((Payload) given[1]) instanceof HostMessage.Hashes) {
                reportsSent++;
              }
              return method.invoke(real, given);
            });
  }

  private RaftNode<String, Long> node(int slot) {
    return cluster.machines.get(slot).node(GROUP);
  }

  private RaftNode<String, Long> leader() {
    return cluster.leader(GROUP).node(GROUP);
  }

  private List<String> divergedFrom(int slot) {
    Set<NodeId> peers = cluster.get(node(slot)::status).service().divergedFrom().keySet();
    return peers.stream().map(NodeId::value).toList();
  }

  private void run(int seconds) {
    cluster.simulation.run(Duration.ofSeconds(seconds));
  }

  private void write(int commands) {
    for (int i = 0; i < commands; i++) {
      RaftNode<String, Long> leader = leader();
      assertThat(cluster.get(() -> leader.propose("add")).hasReply()).isTrue();
      run(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY, true", "HOST_DIRECTORY, false"})
  void systemClockInRepliesIsReportedWithinTwoMinutes(Layout layout, boolean usesSession) {
    cluster = new DamageCluster(1, layout, 3, 1);
    start();
    RaftNode<String, Long> leader = leader();
    RaftSession<String, Long> session = cluster.get(leader::openSession).orElseThrow();
    write(70); // until reports have slowed down to one a minute
    assertThat(events).noneMatch(event -> event.kind() == RaftEvent.Kind.DIVERGENCE);

    replyError = _ -> System.nanoTime();
    cluster.get(() -> usesSession ? session.propose("add") : leader.propose("add"));
    run(62);

    assertThat(divergedFrom(0)).containsExactly("n2", "n3");
    assertThat(divergedFrom(1)).containsExactly("n1", "n3");
    assertThat(events)
        .filteredOn(event -> event.kind() == RaftEvent.Kind.DIVERGENCE)
        .hasSize(2)
        .allMatch(event -> event.text().endsWith("docs/operations/diverged.md"));
    write(1); // no node has halted
  }

  @Test
  void oddReplicaStaysReportedUntilItsStateIsFoundEqual() {
    start();
    counters[1].hidden = 1; // until the restart
    replyError = slot -> slot == 1 ? 1 : 0;
    write(2);
    replyError = _ -> 0;
    write(20);

    assertThat(divergedFrom(0)).containsExactly("n2");
    assertThat(divergedFrom(1)).containsExactly("n1", "n3");
    assertThat(divergedFrom(2)).containsExactly("n2");

    cluster.machines.get(1).start();
    run(10);
    assertThat(divergedFrom(0)).containsExactly("n2");

    hashStates();
    run(1);
    assertThat(divergedFrom(0)).isEmpty();
    assertThat(divergedFrom(1)).isEmpty();
  }

  @Test
  void removedReplicaIsForgotten() {
    start();
    int odd = (cluster.leader(GROUP).slot + 1) % 3;
    replyError = slot -> slot == odd ? 1 : 0;
    write(5);
    int other = (odd + 1) % 3;
    assertThat(divergedFrom(other)).hasSize(1);

    RaftNode<String, Long> leader = leader();
    cluster.get(() -> leader.admin().remove(cluster.machines.get(odd).id));
    run(20);

    assertThat(divergedFrom(other)).isEmpty();
  }

  @Test
  void otherApplicationVersionIsNotCompared() {
    start();
    cluster.groupOptions = builder -> builder.applicationLevel(2);
    replyError = slot -> slot == 1 ? 1 : 0;
    cluster.machines.get(1).start();
    run(5);
    write(10);

    assertThat(counters[1].count).isEqualTo(counters[0].count);
    assertThat(divergedFrom(0)).isEmpty();
    assertThat(divergedFrom(1)).isEmpty();
  }

  @Test
  void quiescentGroupSendsOneLastReportAndStaysAsleep() {
    start();
    write(35);
    run(5);
    int raftMessages = raftMessagesSent;
    int reports = reportsSent;

    run(60);
    assertThat(reportsSent).isEqualTo(reports + 6);
    run(130);

    assertThat(reportsSent).isEqualTo(reports + 6);
    assertThat(raftMessagesSent).isEqualTo(raftMessages);
  }

  @Test
  void zeroIntervalSendsNothing() {
    cluster.hostOptions = builder -> builder.compareInterval(Duration.ZERO);
    start();
    write(5);

    assertThat(reportsSent).isZero();
  }

  /// Hashes all states while commands precede and follow the no-op in the same batch.
  private List<Outcome<StateHash>> hashStates() {
    RaftNode<String, Long> leader = leader();
    long after = cluster.get(leader::status).lastIndex();
    List<CompletableFuture<Outcome<StateHash>>> calls = new ArrayList<>();
    cluster.simulation.run(() -> {
      var _ = leader.propose("add");
      for (int slot = 0; slot < 3; slot++) {
        calls.add(node(slot).admin().hashState(after, _ -> {}));
      }
      var _ = leader.propose("add");
    });
    return calls.stream().map(call -> cluster.get(() -> call)).toList();
  }

  @Test
  void statesAreHashedAtOneIndexAndADifferenceIsReported() {
    start();
    List<Outcome<StateHash>> equal = hashStates();
    assertThat(equal).containsOnly(equal.getFirst());
    assertThat(equal.getFirst().orElseThrow().version()).isEqualTo(7);
    run(5);
    assertThat(divergedFrom(0)).isEmpty();

    counters[2].hidden = 1;
    List<Outcome<StateHash>> hashes = hashStates();
    run(1);

    assertThat(hashes.get(0)).isEqualTo(hashes.get(1)).isNotEqualTo(hashes.get(2));
    assertThat(divergedFrom(0)).containsExactly("n3");
    assertThat(divergedFrom(2)).containsExactly("n1", "n2");
    assertThat(counters).allMatch(counter -> counter.openViews == 0);
  }

  @Test
  void failingCanonicalFormIsRefusedAndHaltsNothing() {
    start();
    counters[1].failsToWrite = true;

    List<Outcome<StateHash>> hashes = hashStates();

    assertThat(hashes.get(1).toString()).contains("Invalid", "unreadable table");
    assertThat(hashes.get(0)).isEqualTo(hashes.get(2));
    assertThat(counters[1].openViews).isZero();
    cluster.awaitHealthy();
  }

  @Test
  void hashWithoutANoOpTimesOutAndBlocksOtherCallsMeanwhile() {
    start();
    RaftNode<String, Long> follower = node((cluster.leader(GROUP).slot + 1) % 3);
    CompletableFuture<Outcome<StateHash>> first =
        follower.admin().within(Duration.ofSeconds(2)).hashState(0, _ -> {});

    assertThat(refusal(cluster.get(() -> follower.admin().hashState(0, _ -> {}))))
        .isInstanceOf(Refusal.Overloaded.class);
    assertThat(refusal(cluster.get(() -> first))).isInstanceOf(Refusal.TimedOut.class);
    assertThat(hashStates()).allMatch(Outcome::hasReply);
  }

  @Test
  void closeAbandonsAQueuedHashAndClosesItsView() {
    start();
    RaftNode<String, Long> leader = leader();
    Counter counter = counters[cluster.leader(GROUP).slot];
    List<CompletableFuture<?>> closing = new ArrayList<>();
    counter.onCapture = () -> closing.add(closeAtOnce(leader));

    CompletableFuture<Outcome<StateHash>> hash = leader.admin().hashState(0, _ -> {});
    cluster.await("the state is captured", () -> !closing.isEmpty());
    cluster.get(() -> closing.getFirst());

    assertThat(counter.openViews).isZero();
    assertThat(refusal(cluster.get(() -> hash))).isInstanceOf(Refusal.Closed.class);
  }

  private static CompletableFuture<?> closeAtOnce(RaftNode<?, ?> node) {
    node.close(Duration.ZERO);
    return node.closeAsync();
  }

  private static Refusal refusal(Outcome<?> outcome) {
    return ((Outcome.NotCommitted<?>) outcome).refusal();
  }
}
