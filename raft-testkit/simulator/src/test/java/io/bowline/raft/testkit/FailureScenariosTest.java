package io.bowline.raft.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.testkit.faults.DiskFault;
import io.bowline.raft.testkit.faults.NetworkFault;
import io.bowline.raft.testkit.faults.NodeFault;
import io.bowline.raft.testkit.faults.OperatorFault;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Short scenarios that show how a group behaves under common faults: what clients observe, and the
/// replicas' final state.
class FailureScenariosTest {
  private final SimulatedCluster cluster = SimulatedCluster.of(3);
  private final SimulatedService<String, String> diary =
      cluster.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8());

  private void healAndAssertState(String expected) {
    cluster.heal();
    cluster.settle();
    assertThat(diary.copies("")).hasSize(cluster.nodes().size()).containsOnly(expected);
  }

  @Test
  void groupAcceptsWritesAfterLeaderCrash() {
    diary.write("sun");
    NodeId old = cluster.leader();

    cluster.crash(old);

    assertThat(diary.write("rain")).isEqualTo("sun rain");
    assertThat(cluster.leader()).isNotEqualTo(old);
    healAndAssertState("sun rain");
  }

  @Test
  void isolatedLeaderAcknowledgesNoWrite() {
    NodeId old = cluster.leader();
    cluster.isolate(old);

    Outcome<String> lost = diary.at(old).tryToWrite("snow");
    diary.write("rain");

    assertThat(lost).isNotInstanceOf(Outcome.Committed.class);
    healAndAssertState("rain");
  }

  @Test
  void isolatedLeaderServesNoStaleRead() {
    diary.write("sun");
    NodeId old = cluster.leader();
    cluster.isolate(old);
    diary.write("rain");

    assertThat(diary.at(old).tryToRead("")).isNotInstanceOf(Outcome.Committed.class);
    assertThat(diary.read("")).isEqualTo("sun rain");
  }

  @Test
  void restartedFollowerCatchesUp() {
    NodeId away = cluster.followers().getFirst();
    cluster.crash(away);
    for (int day = 1; day <= 100; day++) {
      diary.write("day" + day);
    }

    cluster.restart(away);

    healAndAssertState(diary.read(""));
  }

  @Test
  void writeWaitsUntilMajorityReturns() {
    cluster.followers().forEach(cluster::crash);

    var call = diary.submit("rain");
    cluster.letPass(Duration.ofSeconds(5));
    assertThat(call).isNotDone();
    cluster.heal();

    healAndAssertState("rain");
    assertThat(call).isCompletedWithValueMatching(Outcome.Committed.class::isInstance);
  }

  @Test
  void acknowledgedWriteSurvivesClusterWidePowerLoss() {
    diary.write("sun");

    cluster.strike(new NodeFault.PowerCutOfAll(0));
    assertThat(diary.copies("")).isEmpty();
    cluster.heal();

    assertThat(diary.read("")).isEqualTo("sun");
  }

  @Test
  void followerRejectsWriteWithLeaderHint() {
    cluster.settle();
    NodeId leader = cluster.leader();
    NodeId follower = cluster.followers().getFirst();

    Outcome<String> refused = diary.at(follower).tryToWrite("rain");

    assertThat(refused)
        .isInstanceOfSatisfying(
            Outcome.NotCommitted.class, not -> assertThat(not.leader()).isEqualTo(leader));
  }

  @Test
  void pausedLeaderIsReplaced() {
    NodeId old = cluster.leader();
    cluster.strike(new NodeFault.Pause(old, Duration.ofSeconds(8).toNanos()));

    diary.write("rain");
    cluster.letPass(Duration.ofSeconds(8));

    assertThat(cluster.leader()).isNotEqualTo(old);
    assertThat(diary.at(old).tryToWrite("snow")).isInstanceOf(Outcome.NotCommitted.class);
    healAndAssertState("rain");
  }

  @Test
  void stalledFollowerDiskDoesNotDelayWrites() {
    NodeId slow = cluster.followers().getFirst();
    cluster.strike(new DiskFault.DiskStall(slow, Duration.ofMinutes(1).toNanos()));

    var call = diary.submit("rain");
    cluster.letPass(Duration.ofMillis(100));

    assertThat(call).isDone();
  }

  @Test
  void leaderIsReplacedAfterFsyncFailure() {
    NodeId old = cluster.leader();
    cluster.strike(new DiskFault.ForceFailure(old));

    diary.write("rain");

    assertThat(cluster.leader()).isNotEqualTo(old);
    healAndAssertState("rain");
  }

  @Test
  void retryAfterLostReplyIsAppliedOnce() {
    diary.write("sun");

    var call = diary.submit("rain");
    while (!diary.copies("").contains("sun rain")) {
      cluster.letPass(Duration.ofNanos(100_000));
    }
    assertThat(call).as("the reply is still in flight").isNotDone();
    cluster.crash(cluster.leader());
    cluster.settle();

    assertThat(call).isDone();
    healAndAssertState("sun rain");
  }

  @Test
  void groupAcceptsWritesDuringRollingRestart() {
    cluster.strike(new OperatorFault.RollingRestart(Duration.ofSeconds(5).toNanos()));

    for (int day = 1; day <= 15; day++) {
      diary.write("day" + day);
      cluster.letPass(Duration.ofSeconds(1));
    }

    healAndAssertState(diary.read(""));
  }

  @Test
  void leaderThatCannotSendIsReplaced() {
    NodeId old = cluster.leader();
    TreeSet<NodeId> alone = new TreeSet<>(List.of(old));
    // Drop the leader's outgoing messages, but let it keep receiving.
    cluster.strike(new NetworkFault.Partition(alone, true, false));

    diary.write("rain");

    assertThat(cluster.leader()).isNotEqualTo(old);
    healAndAssertState("rain");
  }

  @Test
  void fiveNodesTolerateTwoCrashesButNotThree() {
    SimulatedCluster five = SimulatedCluster.of(5);
    var book = five.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8());

    five.crash(five.leader());
    five.crash(five.leader());
    assertThat(book.write("rain")).isEqualTo("rain");
    five.crash(five.leader());

    assertThat(book.tryToWrite("snow")).isNotInstanceOf(Outcome.Committed.class);
    assertThatThrownBy(five::leader).hasMessageContaining("does not have a leader");
  }

  @Test
  void singleNodeGroupRecoversAfterRestart() {
    SimulatedCluster one = SimulatedCluster.of(1);
    var book = one.serve(DiaryStateMachine::new, Codec.utf8(), Codec.utf8());
    book.write("sun");

    one.restart(one.leader());

    assertThat(book.write("rain")).isEqualTo("sun rain");
  }
}
