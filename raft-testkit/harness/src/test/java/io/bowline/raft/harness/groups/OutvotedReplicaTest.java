package io.bowline.raft.harness.groups;

import static io.bowline.raft.harness.groups.DamageCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.ComparableState;
import io.bowline.raft.RaftAdmin;
import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftNode;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.harness.groups.DamageCluster.Layout;
import io.bowline.raft.harness.groups.DamageCluster.Machine;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.TransferOutcome;
import io.bowline.raft.protocol.Message;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests, on simulated hosts, that a replica which differs from a majority stops serving.
class OutvotedReplicaTest {
  /// Makes a day of heartbeats cheap.
  private static final RaftConfig SLOW_TIMERS =
      RaftConfig.builder()
          .heartbeatInterval(Duration.ofSeconds(10))
          .electionTimeout(Duration.ofSeconds(50))
          .build();

  private DamageCluster cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 1);
  private final Counter[] counters = new Counter[5];

  /// What the replica in a slot adds to its count, and to its reply alone, for each command.
  private IntToLongFunction fee = _ -> 0;

  private IntToLongFunction replyError = _ -> 0;
  private int scans;
  private int openViews;
  private int hashedViews;

  private final class Counter
      implements StateMachine<String, Long>, Snapshottable, ComparableState {
    final int slot;
    long count;

    /// Stored, but in no reply.
    long row;

    Counter(int slot) {
      this.slot = slot;
      counters[slot] = this;
    }

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        count += 1 + fee.applyAsLong(slot);
        batch.reply(count + replyError.applyAsLong(slot));
      }
    }

    @Override
    public Long query(String query) {
      return count;
    }

    @Override
    public StateSnapshot snapshot() {
      long[] captured = {count, row};
      openViews++;
      return new StateSnapshot() {
        @Override
        public void writeTo(OutputStream out) throws IOException {
          new DataOutputStream(out).writeLong(captured[0]);
          new DataOutputStream(out).writeLong(captured[1]);
          hashedViews++;
        }

        @Override
        public void close() {
          openViews--;
        }
      };
    }

    @Override
    public void restore(InputStream in) throws IOException {
      count = new DataInputStream(in).readLong();
      row = new DataInputStream(in).readLong();
    }

    @Override
    public StateSnapshot canonicalForm() {
      scans++;
      return snapshot();
    }

    @Override
    public int canonicalVersion() {
      return 1;
    }
  }

  private void start() {
    cluster.stateMachines = (_, slot) -> new Counter(slot);
    cluster.machines.forEach(Machine::start);
    cluster.awaitHealthy();
  }

  private void run(int seconds) {
    cluster.simulation.run(Duration.ofSeconds(seconds));
  }

  private Outcome<Long> add(GroupId group) {
    RaftNode<String, Long> leader = cluster.leader(group).node(group);
    return cluster.get(() -> leader.propose("add"));
  }

  private List<Machine> outvoted() {
    return cluster.machines.stream()
        .filter(Machine::isUp)
        .filter(one -> troubleOf(one).equals(Optional.of("outvoted")))
        .toList();
  }

  private Optional<String> troubleOf(Machine machine) {
    return cluster.get(machine.node(GROUP)::status).service().troubleCode();
  }

  /// Gives the leader a wrong rule, and waits for the verdict and for its successor.
  private Machine outvoteLeader() {
    Machine odd = cluster.leader(GROUP);
    fee = slot -> slot == odd.slot ? 30 : 0;
    add(GROUP);
    cluster.await("the leader is outvoted", () -> outvoted().contains(odd));
    run(1);
    assertThat(isElected(odd)).isFalse();
    return odd;
  }

  /// An outvoted replica may have the role, although its `isLeader()` is false.
  private boolean isElected(Machine machine) {
    return machine.id.equals(machine.node(GROUP).leader());
  }

  private Machine anotherThan(Machine... taken) {
    return cluster.machines.stream()
        .filter(one -> one.isUp() && !List.of(taken).contains(one))
        .findFirst()
        .orElseThrow();
  }

  private void assertRefusesCalls(Machine odd) {
    RaftNode<String, Long> node = odd.node(GROUP);
    List<Outcome<Long>> outcomes = new ArrayList<>(List.of(cluster.get(() -> node.propose("add"))));
    for (ReadMode mode :
        List.of(
            ReadMode.linearizable(),
            ReadMode.anyMember(),
            ReadMode.atMostOld(Duration.ofHours(1)))) {
      outcomes.add(cluster.get(() -> node.read("", mode)));
    }
    assertThat(outcomes)
        .allMatch(outcome ->
            outcome instanceof Outcome.NotCommitted<Long> refused
                && refused.refusal() instanceof Refusal.NotServed why
                && why.detail().contains("outvoted"));
  }

  private void compareStates() {
    long after = cluster.get(cluster.leader(GROUP).node(GROUP)::status).lastIndex();
    cluster.simulation.run(() -> {
      for (Machine machine : cluster.machines) {
        var _ = machine.node(GROUP).admin().hashState(after, _ -> {});
      }
    });
    run(2);
  }

  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY, 3", "GROUP_DIRECTORY, 5", "HOST_DIRECTORY, 3", "HOST_DIRECTORY, 5"})
  void wrongReplicaAnswersNothingButKeepsTheQuorum(Layout layout, int voters) {
    cluster = new DamageCluster(1, layout, voters, 1);
    start();
    RaftClient<String, Long> client = cluster.openClient();
    Machine odd = outvoteLeader();
    assertRefusesCalls(odd);
    RaftAdmin admin = odd.node(GROUP).admin();
    assertThat(cluster.get(() -> admin.backup(OutputStream.nullOutputStream())).toString())
        .contains("NotWritten", "outvoted");
    assertThat(cluster.get(() -> admin.backupEvenIfOutvoted(OutputStream.nullOutputStream())))
        .isInstanceOf(BackupOutcome.Written.class);
    RaftNode<String, Long> leader = cluster.leader(GROUP).node(GROUP);
    assertThat(cluster.get(() -> leader.admin().transfer(odd.id)))
        .isInstanceOf(TransferOutcome.Refused.class);

    long count = counters[anotherThan(odd).slot].count;
    for (int killed = 0; killed < voters / 2; killed++) {
      cluster.leader(GROUP).crash();
      for (int i = 0; i < 5; i++) {
        assertThat(cluster.get(() -> client.submit("add")).orElseThrow()).isEqualTo(++count);
        assertThat(cluster.get(() -> client.query("", ReadMode.anyMember())).orElseThrow())
            .isEqualTo(count);
      }
    }
    assertThat(outvoted()).containsExactly(odd);
  }

  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY", "HOST_DIRECTORY"})
  void verdictSurvivesARestartUntilTheStateIsFoundEqual(Layout layout) {
    cluster = new DamageCluster(1, layout, 3, 1);
    start();
    Machine odd = outvoteLeader();
    compareStates();
    assertThat(outvoted()).containsExactly(odd);

    fee = _ -> 0; // the replay is right now, but nothing has shown that yet
    cluster.machines.forEach(Machine::start);
    assertRefusesCalls(odd);
    run(70);
    assertThat(outvoted()).containsExactly(odd);

    compareStates();
    assertThat(troubleOf(odd)).isEmpty();
    odd.start();
    run(70);
    RaftNode<String, Long> leader = cluster.leader(GROUP).node(GROUP);
    assertThat(cluster.get(leader::status).service().divergedFrom()).isEmpty();
    assertThat(cluster.get(() -> leader.admin().transfer(odd.id)))
        .isNotInstanceOf(TransferOutcome.Refused.class);
  }

  @Test
  void leaderWithholdsTheRepliesInFlightAndEndsItsTask() {
    List<String> tasks = new ArrayList<>();
    cluster.groupOptions = builder -> builder.whileLeader(_ -> () -> tasks.add("closed"));
    start();
    Machine odd = cluster.leader(GROUP);
    RaftNode<String, Long> node = odd.node(GROUP);
    fee = slot -> slot == odd.slot ? 30 : 0;
    List<Outcome<Long>> late = new ArrayList<>();
    boolean[] isOutvoted = {false};
    node.admin().events(event -> isOutvoted[0] |= event.text().contains("a majority of the"));

    for (int millis = 0; millis < 10_000 && !isOutvoted[0]; millis++) {
      cluster.simulation.run(() -> {
        var _ =
            node.propose("add")
                .thenAccept(outcome -> {
                  if (isOutvoted[0]) {
                    late.add(outcome);
                  }
                });
      });
      cluster.simulation.run(Duration.ofMillis(1));
    }
    run(1);

    assertThat(late).noneMatch(Outcome::hasReply).anyMatch(Outcome.Unknown.class::isInstance);
    assertThat(tasks).containsExactly("closed");
  }

  @Test
  void equalStateFromBeforeTheDifferenceClearsNobody() {
    start();
    compareStates();

    Machine odd = outvoteLeader();
    run(130);

    assertThat(outvoted()).containsExactly(odd);
  }

  @Test
  void onlyElectableReplicaReplicatesAndTransfersEvenToADrainedHost() {
    start();
    Machine odd = outvoteLeader();
    Machine leader = cluster.leader(GROUP);
    Machine lagging = anotherThan(odd, leader);
    lagging.crash();
    long count = add(GROUP).orElseThrow();
    leader.crash();
    lagging.start();
    cluster.simulation.run(() -> {
      var _ = lagging.host().drain(Duration.ofSeconds(1), _ -> {});
    });

    cluster.await("the outvoted replica is elected", () -> isElected(odd));
    assertRefusesCalls(odd);
    cluster.await("it has transferred", () -> lagging.node(GROUP).isLeader());
    run(30);

    assertThat(cluster.leader(GROUP)).isSameAs(lagging);
    assertThat(add(GROUP).orElseThrow()).isEqualTo(count + 1);
  }

  /// Makes the running replicas compact the entries that a stopped one lacks.
  private void compact() {
    for (int round = 0; round < 3; round++) {
      for (int i = 0; i < 6; i++) {
        cluster.write(GROUP, "x".repeat(15_000));
      }
      run(1);
      cluster.machines.stream()
          .filter(Machine::isUp)
          .forEach(one -> cluster.get(one.node(GROUP)::snapshot));
    }
  }

  @Test
  void peerThatNeedsTheOutvotedSnapshotWaits() {
    start();
    Machine odd = outvoteLeader();
    Machine leader = cluster.leader(GROUP);
    Machine lagging = anotherThan(odd, leader);
    lagging.crash();
    compact();
    leader.crash();
    lagging.start();
    run(60);

    assertThat(isElected(odd)).isTrue();
    assertThat(counters[lagging.slot].count).isLessThan(cluster.acknowledged(GROUP));

    leader.start();
    run(30);
    assertThat(counters[lagging.slot].count).isEqualTo(cluster.acknowledged(GROUP));
  }

  @Test
  void leadersSnapshotDoesNotReplaceTheOutvotedState() {
    start();
    Machine odd = outvoteLeader();
    odd.crash();
    compact();
    odd.start();
    run(60);

    assertThat(counters[odd.slot].count).isNotEqualTo(cluster.acknowledged(GROUP));
    assertThat(outvoted()).containsExactly(odd);
  }

  /// An open transfer would keep the leader from compacting its log.
  @Test
  void leaderOpensNoTransferToAnOutvotedReplicaThatLags() {
    start();
    Machine odd = outvoteLeader();
    odd.crash();
    compact();
    odd.start();
    run(130);
    assertThat(sendsSnapshotWithin(60)).isFalse();

    // The next leader has forgotten the verdict, and the next regular report is up to a minute off.
    cluster.machines.stream().filter(one -> !one.equals(odd)).forEach(Machine::start);
    run(5);
    assertThat(sendsSnapshotWithin(60)).isFalse();
  }

  private boolean sendsSnapshotWithin(int seconds) {
    boolean[] sends = {false};
    cluster.network.onSend((_, _, message) -> sends[0] |= message instanceof Message.SnapshotChunk);
    run(seconds);
    return sends[0];
  }

  @Test
  void outvotedLearnerIsPromotedOnlyOnceItsStateIsFoundEqual() {
    start();
    Machine leader = cluster.leader(GROUP);
    RaftAdmin admin = leader.node(GROUP).admin();
    Machine odd = anotherThan(leader);
    assertThat(cluster.get(() -> admin.demote(odd.id))).isInstanceOf(MembershipOutcome.Done.class);
    fee = slot -> slot == odd.slot ? 30 : 0;
    add(GROUP);
    cluster.await("the learner is outvoted", () -> outvoted().contains(odd));
    run(1);

    assertThat(cluster.get(() -> admin.promote(odd.id)))
        .asString()
        .contains("DIVERGED", odd.id.value(), "diverged.md");

    counters[odd.slot].count = counters[leader.slot].count;
    compareStates();
    assertThat(cluster.get(() -> admin.promote(odd.id))).isInstanceOf(MembershipOutcome.Done.class);
  }

  @Test
  void autopilotLeavesNoMajorityOfOutvotedVoters() {
    AutopilotCluster piloted = new AutopilotCluster(Layout.GROUP_DIRECTORY, 1);
    cluster = piloted.hosts;
    cluster.stateMachines = (_, slot) -> new Counter(slot);
    piloted.settings = config -> config.withVoters(5);
    piloted.list(1, 2, 3, 4, 5);
    piloted.start(4, 5);
    piloted.form();
    run(2);
    fee = slot -> slot < 2 ? 30 : 0;
    add(GROUP);
    cluster.await("n1 and n2 are outvoted", () -> outvoted().size() == 2);
    run(130);

    piloted.list(1, 2, 3);
    piloted.start(3, 4, 5); // so that no possible leader remembers the verdicts
    run(90);
    assertThat(piloted.members()).isEqualTo("n1 n2 n3 n4 n5");
    assertThat(piloted.plan().blockedBy().orElseThrow()).contains("n1, n2", "diverged.md");

    piloted.list(2, 3, 4);
    piloted.awaitMembers("(n1) n2 n3 n4 (n5)");
  }

  @Test
  void voterThatDiffersFromItsLeaderLeadsOnlyIfNoOtherCan() {
    start();
    Machine first = cluster.leader(GROUP);
    fee = slot -> slot;
    add(GROUP);
    run(70);
    assertThat(outvoted()).isEmpty();

    RaftAdmin admin = first.node(GROUP).admin();
    assertThat(cluster.get(() -> admin.transfer(anotherThan(first).id)))
        .asString()
        .contains("Refused", "declines leadership");

    first.crash();
    assertThat(add(GROUP).hasReply()).isTrue();
  }

  @Test
  void twoVotersThatDifferKeepTheirLeaderAcrossElections() {
    cluster = new DamageCluster(1, Layout.GROUP_DIRECTORY, 2, 1);
    start();
    Machine first = cluster.leader(GROUP);
    fee = slot -> slot;
    add(GROUP);
    run(70);

    for (int election = 0; election < 8; election++) {
      cluster.network.block(0, 1, true);
      cluster.network.block(1, 0, true);
      cluster.await("the leader steps down", () -> !first.node(GROUP).isLeader());
      cluster.network.block(0, 1, false);
      cluster.network.block(1, 0, false);
      assertThat(cluster.leader(GROUP)).isSameAs(first);
      add(GROUP);
      run(1);
    }
  }

  @Test
  void repliesOfAnotherApplicationLevelOutvoteNobody() {
    start();
    cluster.groupOptions = builder -> builder.applicationLevel(2);
    replyError = slot -> slot == 1 ? 1 : 0;
    cluster.machines.get(1).start();
    run(5);
    add(GROUP);
    run(70);

    assertThat(
            cluster.get(cluster.machines.get(1).node(GROUP)::status).service().versionDifferences())
        .hasSize(2);
    assertThat(outvoted()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY, 3", "HOST_DIRECTORY, 5"})
  void majorityServesAfterMinutesOfRandomReplies(Layout layout, int voters) {
    assertMajorityServes(1, layout, voters, 5);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"GROUP_DIRECTORY, 3", "GROUP_DIRECTORY, 5", "HOST_DIRECTORY, 3", "HOST_DIRECTORY, 5"})
  void majorityServesAfterAnHourOfRandomReplies(Layout layout, int voters) {
    assertMajorityServes(2, layout, voters, 60);
  }

  /// Each reply has two values, so that another replica is the odd one in each window.
  private void assertMajorityServes(long seed, Layout layout, int voters, int minutes) {
    cluster = new DamageCluster(seed, layout, voters, 1);
    start();
    SplittableRandom random = new SplittableRandom(seed);
    replyError = _ -> random.nextInt(2);
    for (int i = 1; i <= minutes * 12; i++) {
      add(GROUP);
      run(5);
      if (i % 20 == 0) {
        cluster.machines.get(random.nextInt(voters)).start();
      }
      assertThat(outvoted()).hasSizeLessThanOrEqualTo(voters / 2);
    }
    run(10);
    assertThat(add(GROUP).hasReply()).isTrue();
  }

  @Test
  void differenceInRowsAloneIsFoundWithinADay() {
    cluster.groupOptions = builder -> builder.config(SLOW_TIMERS);
    start();
    counters[2].row = 1;

    for (int hour = 0; hour < 25; hour++) {
      add(GROUP);
      run(3_600);
    }

    assertThat(outvoted()).containsExactly(cluster.machines.get(2));
    assertThat(scans).isBetween(3, 6);
    assertThat(openViews).isZero();
  }

  @Test
  void idleGroupsAreNeverScannedAndABurstComparesEveryGroup() {
    cluster = new DamageCluster(1, Layout.HOST_DIRECTORY, 3, 50);
    cluster.groupOptions = builder -> builder.config(SLOW_TIMERS);
    start();
    run(3_600);
    scans = 0;
    hashedViews = 0;

    run(86_400);
    assertThat(scans).isZero();

    cluster.simulation.run(() ->
        cluster.machines.forEach(machine ->
            cluster
                .groups
                .keySet()
                .forEach(group -> {
                  var _ = machine.node(group).propose("add");
                })));
    run(60);
    assertThat(scans).isEqualTo(3 * 50);
    assertThat(hashedViews).isEqualTo(3 * 50);
    assertThat(openViews).isZero();
  }
}
