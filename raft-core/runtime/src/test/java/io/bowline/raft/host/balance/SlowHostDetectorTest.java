package io.bowline.raft.host.balance;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.ServingProblem;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Tests which lags make the balancer avoid a host.
class SlowHostDetectorTest {
  private static final NodeId LEADER = NodeId.of("n1");
  private static final NodeId HOST = NodeId.of("n2");
  private static final Incarnation INCARNATION = new Incarnation(0, 2);

  private final SlowHostDetector detector = new SlowHostDetector();
  private Member member = Member.voter(HOST, "n2:1");
  private String state = "replicate";
  private ServingProblem problem = ServingProblem.LOG_LAGGING;

  @Test
  void hostIsSlowWhileItLagsAfterARecentLagInAnotherGroup() {
    assertThat(round(0, "a")).isEmpty();
    assertThat(round(2, "a", "b")).containsExactly(HOST);
    assertThat(round(4)).isEmpty();
    assertThat(round(62, "a")).containsExactly(HOST);
    assertThat(round(64, "a")).isEmpty();
  }

  @Test
  void learnersDoNotCount() {
    member = member.as(Member.Role.LEARNER);
    assertThat(round(0, "a", "b")).isEmpty();
  }

  @Test
  void probedFollowersDoNotCount() {
    state = "probe";
    assertThat(round(0, "a", "b")).isEmpty();
  }

  @Test
  void slowStateMachinesDoNotCount() {
    problem = ServingProblem.APPLY_LAGGING;
    assertThat(round(0, "a", "b")).isEmpty();
  }

  /// Records that the host has the problem in the given groups, and returns the slow hosts.
  private Set<NodeId> round(int second, String... groups) {
    long now = Duration.ofSeconds(second).toNanos();
    Membership members =
        Membership.of(Member.voter(LEADER, "n1:1"), member.withIncarnation(INCARNATION));
    CoreStatus.Replication follower =
        new CoreStatus.Replication(
            new Peer(HOST, INCARNATION), state, 1, 2, 1, 0, null, null, problem);
    CoreStatus status =
        new CoreStatus(
            LEADER,
            NodeRole.LEADER,
            1,
            null,
            LEADER,
            new EntryId(9, 1),
            9,
            9,
            null,
            0,
            members,
            new MembershipAt(EntryId.ZERO, members),
            List.of(follower),
            null);
    for (String group : groups) {
      detector.record(GroupId.of(group), status, now);
    }
    return detector.endRound(now);
  }
}
