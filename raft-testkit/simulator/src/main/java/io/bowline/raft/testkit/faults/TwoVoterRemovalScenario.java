package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome.Done;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.OperatorRequest;
import io.bowline.raft.testkit.engine.Names;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/// Runs [MemberFault.LastOfTwo]: shrinks the group to two voters, demotes the leader, and restarts
/// it before it has replicated the final membership entry.
final class TwoVoterRemovalScenario {
  private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(2);

  /// Enough time for the leader to fsync its last entry.
  private static final long FSYNC_WAIT_NANOS = 200_000_000L;

  private final Cluster cluster;
  private final int leader;
  private final List<NodeId> others;
  private final ScenarioFaultInjector injector;
  private final Consumer<MembershipAt> watcher = this::onMembershipAppended;

  private TwoVoterRemovalScenario(Cluster cluster, int leader, List<NodeId> others) {
    this.cluster = cluster;
    this.leader = leader;
    this.others = others;
    this.injector = new ScenarioFaultInjector(cluster, leader);
  }

  /// Starts the scenario and returns the action that aborts it.
  static Runnable begin(Cluster cluster) {
    Membership now = cluster.protocol().members().committed();
    int leader = cluster.leaderSlot();
    if (now == null || leader < 0) {
      return () -> {};
    }
    List<NodeId> others =
        ReferenceQuorum.incoming(now).stream()
            .map(Member::id)
            .filter(id -> Names.slot(id) != leader)
            .toList();
    TwoVoterRemovalScenario steps = new TwoVoterRemovalScenario(cluster, leader, others);
    if (!others.isEmpty()) {
      steps.requestChange(
          steps.changesForExtraVoters(MemberChange.Demote::new), steps::demoteLeader);
    }
    return steps::end;
  }

  /// Builds a membership change, such as a demotion, for every follower except the one that stays a
  /// voter throughout the scenario.
  private List<MemberChange> changesForExtraVoters(Function<NodeId, MemberChange> change) {
    return others.stream().skip(1).map(change).toList();
  }

  private void requestChange(List<MemberChange> changes, Runnable next) {
    OperatorRequest request = cluster.operators().submit(changes, CHANGE_TIMEOUT);
    if (request != null) {
      request.then(outcome -> injector.schedule(0, outcome instanceof Done ? next : this::end));
    } else if (changes.isEmpty()) {
      next.run();
    }
  }

  private void demoteLeader() {
    cluster.protocol().members().watch(watcher);
    List<MemberChange> promotions =
        new ArrayList<>(changesForExtraVoters(MemberChange.Promote::new));
    promotions.add(new MemberChange.Promote(cluster.id(leader)));
    requestChange(
        List.of(new MemberChange.Demote(cluster.id(leader))),
        () -> requestChange(promotions, this::end));
  }

  private void onMembershipAppended(MembershipAt entry) {
    if (!entry.membership().isJoint()) {
      cluster.protocol().members().unwatch(watcher);
      injector.schedule(0, () -> injector.setIsolated(true));
      injector.schedule(FSYNC_WAIT_NANOS, this::restartLeader);
    }
  }

  private void restartLeader() {
    cluster.crash(leader);
    for (int other = 0; other < cluster.size(); other++) {
      cluster.network().breakBetween(leader, other);
    }
    injector.setIsolated(false);
    cluster.restart(leader);
  }

  private void end() {
    cluster.protocol().members().unwatch(watcher);
    injector.end();
  }
}
