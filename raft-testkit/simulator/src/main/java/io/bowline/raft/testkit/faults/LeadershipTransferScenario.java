package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.LeadershipTransferOperator;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import java.util.ArrayList;
import java.util.List;

/// Runs a [LeadershipFault.Transfer]: requests a leadership transfer and injects a fault while it
/// is in progress.
final class LeadershipTransferScenario implements SimulatedNetwork.Observer {
  private final Cluster cluster;
  private final LeadershipFault.Transfer fault;
  private final Prng random;
  private final int leader;
  private final ScenarioFaultInjector scheduler;
  private final List<Runnable> undoActions = new ArrayList<>();
  private boolean awaitingTrigger;
  private boolean triggerOnTimeoutNowOnly;

  private LeadershipTransferScenario(Cluster cluster, LeadershipFault.Transfer fault, int leader) {
    this.cluster = cluster;
    this.fault = fault;
    this.random = new Prng(fault.order());
    this.leader = leader;
    this.scheduler = new ScenarioFaultInjector(cluster, leader);
  }

  /// Starts the scenario and returns the action that aborts it.
  static Runnable begin(Cluster cluster, LeadershipFault.Transfer fault) {
    if (cluster.leaderSlot() < 0) {
      return () -> {};
    }
    LeadershipTransferScenario steps =
        new LeadershipTransferScenario(cluster, fault, cluster.leaderSlot());
    steps.requestTransfer();
    return steps::end;
  }

  private void requestTransfer() {
    int voter = otherVoter();
    int any = random.nextInt(cluster.size());
    LeadershipTransferOperator transfers = cluster.operators().transfers();
    cluster.network().observe(this);
    switch (fault.aim()) {
      case VOTER -> transfers.request(leader, cluster.id(voter));
      case BEST -> transfers.request(leader, null);
      case ANY_MACHINE -> transfers.request(leader, cluster.id(any));
      case NOBODY -> transfers.request(leader, NodeId.of("nobody"));
      case AT_ANY_NODE -> transfers.request(any, cluster.id(voter));
    }
    int moment = random.nextInt(3);
    awaitingTrigger = moment > 0;
    triggerOnTimeoutNowOnly = moment > 1;
    if (!awaitingTrigger) {
      injectFault(voter);
    }
  }

  /// Returns a random voter other than the leader, or the leader if it is the only voter.
  private int otherVoter() {
    Membership members = cluster.protocol().members().committed();
    List<Integer> others =
        members == null
            ? List.of()
            : ReferenceQuorum.incoming(members).stream()
                .map(voter -> cluster.slot(voter.id()))
                .filter(slot -> slot != leader)
                .toList();
    return others.isEmpty() ? leader : others.get(random.nextInt(others.size()));
  }

  @Override
  public void sent(int from, int to, Message message) {
    boolean isDue =
        message instanceof Message.TimeoutNow
            || (message instanceof Message.Release && !triggerOnTimeoutNowOnly);
    if (awaitingTrigger && from == leader && isDue) {
      awaitingTrigger = false;
      scheduler.schedule(
          random.nextBoolean() ? 0 : random.logUniform(100_000L, 100_000_000L),
          () -> injectFault(to));
    }
  }

  private void injectFault(int successor) {
    switch (fault.mishap()) {
      case NONE -> {}
      case SECOND_ONE -> cluster.operators().transfers().request(leader, cluster.id(otherVoter()));
      case SUCCESSOR_DIES -> kill(successor);
      case LEADER_DIES -> kill(leader);
      case SUCCESSOR_CUT_OFF -> cutOff(successor);
      case LEADER_CUT_OFF -> cutOff(leader);
      case WORDS_LATE -> {
        cluster.network().delay(leader, successor, true);
        undoActions.add(() -> cluster.network().delay(leader, successor, false));
      }
      case REQUESTS_LATE -> {
        ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, successor);
        injector.delayAll(true);
        undoActions.add(() -> injector.delayAll(false));
      }
    }
  }

  private void kill(int slot) {
    cluster.crash(slot);
    undoActions.add(() -> cluster.restart(slot));
  }

  private void cutOff(int slot) {
    ScenarioFaultInjector injector = new ScenarioFaultInjector(cluster, slot);
    injector.setIsolated(true);
    undoActions.add(injector::end);
  }

  private void end() {
    cluster.network().unobserve(this);
    scheduler.end();
    undoActions.forEach(Runnable::run);
  }
}
