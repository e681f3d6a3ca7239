package io.bowline.raft.testkit.faults;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.model.ReferenceQuorum;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.LeadershipTransferOperator;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.testkit.simulation.Prng;
import java.util.ArrayList;
import java.util.List;

/** The steps of {@link LeadershipFault.Transfer}. */
final class LeadershipTransferScenario implements SimulatedNetwork.Observer {
  private final Cluster cluster;
  private final LeadershipFault.Transfer fault;
  private final Prng random;
  private final int leader;
  private final ScenarioFaultInjector clock;
  private final List<Runnable> undone = new ArrayList<>();
  private boolean waits;
  private boolean waitsForTheLastWord;

  private LeadershipTransferScenario(Cluster cluster, LeadershipFault.Transfer fault, int leader) {
    this.cluster = cluster;
    this.fault = fault;
    this.random = new Prng(fault.order());
    this.leader = leader;
    this.clock = new ScenarioFaultInjector(cluster, leader);
  }

  /** Starts the scenario and returns the action that aborts it. */
  static Runnable begin(Cluster cluster, LeadershipFault.Transfer fault) {
    if (cluster.leaderSlot() < 0) {
      return () -> {};
    }
    LeadershipTransferScenario steps =
        new LeadershipTransferScenario(cluster, fault, cluster.leaderSlot());
    steps.ask();
    return steps::end;
  }

  private void ask() {
    int voter = otherVoter();
    int any = random.nextInt(cluster.size());
    LeadershipTransferOperator transfers = cluster.operators().transfers();
    cluster.network().observe(this);
    switch (fault.aim()) {
      case VOTER -> transfers.ask(leader, cluster.id(voter));
      case BEST -> transfers.ask(leader, null);
      case ANY_MACHINE -> transfers.ask(leader, cluster.id(any));
      case NOBODY -> transfers.ask(leader, NodeId.of("nobody"));
      case AT_ANY_NODE -> transfers.ask(any, cluster.id(voter));
    }
    int moment = random.nextInt(3);
    waits = moment > 0;
    waitsForTheLastWord = moment > 1;
    if (!waits) {
      strike(voter);
    }
  }

  /** Returns a random voter other than the leader, or the leader if it is the only voter. */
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
            || (message instanceof Message.Release && !waitsForTheLastWord);
    if (waits && from == leader && isDue) {
      waits = false;
      clock.later(
          random.nextBoolean() ? 0 : random.logUniform(100_000L, 100_000_000L), () -> strike(to));
    }
  }

  private void strike(int successor) {
    switch (fault.mishap()) {
      case NONE -> {}
      case SECOND_ONE -> cluster.operators().transfers().ask(leader, cluster.id(otherVoter()));
      case SUCCESSOR_DIES -> kill(successor);
      case LEADER_DIES -> kill(leader);
      case SUCCESSOR_CUT_OFF -> cutOff(successor);
      case LEADER_CUT_OFF -> cutOff(leader);
      case WORDS_LATE -> {
        cluster.network().delay(leader, successor, true);
        undone.add(() -> cluster.network().delay(leader, successor, false));
      }
      case REQUESTS_LATE -> {
        ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, successor);
        storm.delayAll(true);
        undone.add(() -> storm.delayAll(false));
      }
    }
  }

  private void kill(int slot) {
    cluster.crash(slot);
    undone.add(() -> cluster.restart(slot));
  }

  private void cutOff(int slot) {
    ScenarioFaultInjector storm = new ScenarioFaultInjector(cluster, slot);
    storm.cutFromAll(true);
    undone.add(storm::end);
  }

  private void end() {
    cluster.network().unobserve(this);
    clock.end();
    undone.forEach(Runnable::run);
  }
}
