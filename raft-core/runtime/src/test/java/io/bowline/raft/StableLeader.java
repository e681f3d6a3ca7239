package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.outcome;
import static io.bowline.raft.Polling.await;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.NodeRole;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.Callable;

/// Settings under which a group keeps its leader, however slow the CPU or the disk is. No timeout
/// expires unless the test [advances the clock][PauseSkippingEnvironment#advance].
///
/// A sole voter needs only [#soleVoterConfig], because it elects itself at once.
///
/// In a larger group, every member has [#config]. [#establish] advances only n2's clock, so n2 is
/// the only candidate, and its voters have over a minute to answer.
final class StableLeader {
  static final Duration ELECTION_TIMEOUT = Duration.ofMinutes(2);
  static final Duration PROPOSAL_TIMEOUT = Duration.ofMinutes(10);

  static final NodeId LEADER = NodeId.of("n2");

  /// Short enough that one step too many neither ends an election nor deposes a leader.
  private static final Duration CLOCK_STEP = ELECTION_TIMEOUT.dividedBy(4);

  private StableLeader() {}

  static RaftConfig.Builder config() {
    return RaftConfig.builder()
        .heartbeatInterval(Duration.ofMillis(20))
        .electionTimeout(ELECTION_TIMEOUT)
        .proposalTimeout(PROPOSAL_TIMEOUT);
  }

  /// Returns settings whose election timeout outlasts a jump of the clock past the deadlines of
  /// requests. A write in progress would otherwise seem stalled, and the leader would step down.
  static RaftConfig.Builder soleVoterConfig() {
    return config().electionTimeout(Duration.ofHours(1));
  }

  /// Makes n2 the leader of a new group, and waits until it serves. Proposes no command.
  static void establish(PauseSkippingEnvironment clockOfN2, RaftNode<String, ?> n2) {
    await().until(() -> n2.status().join().founding().state() == Founding.State.COMPLETE);
    await()
        .until(() -> {
          if (n2.status().join().role() == NodeRole.FOLLOWER) {
            clockOfN2.advance(CLOCK_STEP);
          }
          return n2.isLeader() && outcome(n2.read("")) instanceof Outcome.Committed;
        });
  }

  /// Advances the leader's clock until the condition holds. The leader hears from a follower after
  /// each step, because it would otherwise take the silence for a lost quorum.
  static void advanceUntil(
      PauseSkippingEnvironment clock, RaftNode<?, ?> leader, Callable<Boolean> condition) {
    await()
        .until(() -> {
          if (hasHeardAFollowerWithin(leader, CLOCK_STEP)) {
            clock.advance(CLOCK_STEP);
          }
          return condition.call();
        });
  }

  /// Stops the nodes at once. A leader would otherwise wait for a successor that is closing too.
  static void stopWithoutTransfer(Collection<? extends RaftNode<?, ?>> nodes) {
    for (RaftNode<?, ?> node : nodes) {
      var _ = node.runtime().close(0);
    }
  }

  private static boolean hasHeardAFollowerWithin(RaftNode<?, ?> leader, Duration time) {
    NodeStatus status = leader.status().join();
    return status.members().stream()
        .filter(member -> !member.member().id().equals(LEADER))
        .flatMap(member -> member.lastHeard().stream())
        .anyMatch(ago -> ago.compareTo(time) < 0);
  }
}
