package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.model.Outcome.NotCommitted;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/// Tests each read mode and [RaftNode#watch] in a three-node group on real threads.
class ReadModesTest extends ThreeHostsTestBase {

  private Committed<Long> write() {
    Outcome<Long> outcome = awaitResult(hosts.node(hosts.leader()).propose("more"));
    assertThat(outcome).isInstanceOf(Committed.class);
    return (Committed<Long>) outcome;
  }

  /// Advances the clock of an isolated follower until the call is refused.
  private Refusal refusalInTime(NodeId follower, CompletableFuture<Outcome<Long>> call) {
    await()
        .until(() -> {
          // The status is answered only after the node has handled the previous step.
          awaitResult(hosts.node(follower).status());
          hosts.clock(follower).advance(StableLeader.ELECTION_TIMEOUT.dividedBy(2));
          return call.isDone();
        });
    return refusal(call);
  }

  private static Refusal refusal(CompletableFuture<? extends Outcome<?>> call) {
    Outcome<?> outcome = awaitResult(call);
    assertThat(outcome).isInstanceOf(NotCommitted.class);
    return ((NotCommitted<?>) outcome).refusal();
  }

  private static long answer(CompletableFuture<Outcome<Long>> call) {
    Outcome<Long> outcome = awaitResult(call);
    assertThat(outcome).isInstanceOf(Committed.class);
    return ((Committed<Long>) outcome).reply();
  }

  @Test
  void followerReadSeesLatestAcknowledgedWrite() {
    RaftNode<String, Long> follower = hosts.node(hosts.follower());

    for (int i = 0; i < 5; i++) {
      assertThat(write().reply()).isEqualTo(answer(follower.read("", ReadMode.anyMember())));
      Committed<Long> written = write();
      assertThat(answer(follower.read("", ReadMode.atLeast(written)))).isEqualTo(written.reply());
    }
    assertThat(refusal(follower.read("", ReadMode.linearizable())))
        .isEqualTo(new Refusal.NotLeader());
  }

  @Test
  void isolatedFollowerRefusesReadsThatNeedFresherState() {
    NodeId cut = hosts.follower();
    RaftNode<String, Long> node = hosts.node(cut);
    Committed<Long> before = write();
    assertThat(answer(node.read("", ReadMode.anyMember()))).isEqualTo(before.reply());
    hosts.network.isolate(cut);
    Committed<Long> after = write();

    CompletableFuture<Outcome<Long>> ahead = node.read("", ReadMode.atLeast(after));

    assertThat(answer(node.read("", ReadMode.atLeast(before)))).isEqualTo(before.reply());
    assertThat(answer(node.read("", ReadMode.atMostOld(Duration.ofHours(1)))))
        .isEqualTo(before.reply());
    assertThat(ahead).as("the waiting read did not block the later reads").isNotDone();
    assertThat(refusalInTime(cut, node.read("", ReadMode.anyMember())))
        .isInstanceOf(Refusal.Unconfirmed.class);
    assertThat(
            refusalInTime(
                cut, node.read("", ReadMode.atMostOld(StableLeader.ELECTION_TIMEOUT.dividedBy(2)))))
        .isInstanceOf(Refusal.Unconfirmed.class);
    assertThat(refusalInTime(cut, ahead))
        .isEqualTo(new Refusal.NotYet(after.index(), before.index()));
  }

  @Test
  void leaseReadIsRefusedUntilLeasesAreEnabledInGroupSettings() {
    RaftNode<String, Long> leader = hosts.node(hosts.leader());
    assertThat(refusal(leader.read("", ReadMode.lease())).toString()).contains("leaseBound=0");
    GroupSettings usual = GroupSettings.defaults();

    awaitResult(
        leader
            .admin()
            .set(
                new GroupSettings(
                    usual.sessionLifetimeNanos(),
                    10,
                    10,
                    GroupSettings.DEFAULT_REPLY_BYTES,
                    200_000_000,
                    1,
                    1)));

    assertThat(write().reply()).isEqualTo(answer(leader.read("", ReadMode.lease())));
  }

  @Test
  void errorsNameTheInvalidReadArgument() {
    Committed<Long> written = write();
    FoundingId other = new FoundingId(1, 2);
    RaftNode<String, Long> leader = hosts.node(hosts.leader());

    assertThat(refusal(leader.read("", new ReadMode.AtLeast(other, 1))))
        .isEqualTo(new Refusal.OtherFounding(other, written.founding()));
    assertThat(refusal(leader.watch(-1, Reach.MAJORITY)).toString()).contains("index=-1");
    assertThatThrownBy(() -> ReadMode.atMostOld(Duration.ZERO)).hasMessageContaining("age=PT0S");
    assertThatThrownBy(() -> ReadMode.atMostOld(Duration.ofSeconds(-1)))
        .isInstanceOf(ConfigException.class);
    assertThatThrownBy(() -> new ReadMode.AtLeast(other, -1)).hasMessageContaining("index=-1");
  }

  @Test
  void watchCompletesOnceAMajorityOrAllVotersHaveAppliedTheIndex() {
    RaftNode<String, Long> leader = hosts.node(hosts.leader());
    NodeId late = hosts.follower();
    hosts.network.isolate(late);
    Committed<Long> written = write();

    CompletableFuture<Outcome<Long>> all = leader.watch(written.index(), Reach.ALL_VOTERS);

    assertThat(answer(leader.watch(written.index(), Reach.MAJORITY))).isEqualTo(written.index());
    assertThat(all).isNotDone();
    hosts.network.heal();
    assertThat(answer(all)).isEqualTo(written.index());
    assertThat(hosts.machine(late).query("")).isEqualTo(written.reply());
    assertThat(refusal(hosts.node(late).watch(1, Reach.MAJORITY)))
        .isEqualTo(new Refusal.NotLeader());
  }
}
