package io.bowline.raft.harness.checks;

import io.bowline.raft.harness.autopilot.AutopilotOperator;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.checks.model.ReferenceMembershipHistory;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/// Checks a healed cluster under autopilot.
///
/// - `MEMBERS_FOLLOW_LIST`: the membership reaches the list, and then stays unchanged.
/// - `FORMS_ON_REQUEST`: after all volumes are lost, no group forms outside a call.
public final class ConvergenceChecks {
  private static final long SECOND = 1_000_000_000L;

  /// Allows for an agreement, several changes that time out, and the backoffs between them.
  private static final long LIMIT_NANOS = 120 * SECOND;

  /// The clients then stop writing, because a replica that is slower would never catch up.
  private static final long WRITING_NANOS = 20 * SECOND;

  private final Cluster cluster;
  private final Simulation simulation;
  private final AutopilotOperator operator;
  private final ReferenceMembershipHistory members;

  public ConvergenceChecks(Cluster cluster) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.operator = (AutopilotOperator) cluster.autopilot();
    this.members = cluster.protocol().members();
  }

  /// Starts all pods, which must become ready whatever their lists, and then delivers the list.
  public void awaitList() {
    operator.scale(_ -> true);
    await("admitted all hosts", () -> operator.mayEvict() && hasMembers(cluster.size()));
    operator.deliverList();
    simulation.run(Duration.ofSeconds(2)); // a change toward an older list may have started
    await("made the listed hosts its voters", () -> follows(cluster.size()));
  }

  /// Runs one of the last checks on the idle cluster. Each takes long, and needs few seeds.
  public void checkOneEnding(Prng random) {
    switch (random.nextInt(3)) {
      case 0 -> checkRest();
      case 1 -> checkDropAndReturn();
      default -> checkTotalLoss();
    }
  }

  private void checkRest() {
    Membership before = members.committed();
    simulation.run(Duration.ofSeconds(12));
    if (!Objects.equals(before, members.committed())) {
      throw simulation.failure("MEMBERS_FOLLOW_LIST", before + " became " + members.committed());
    }
  }

  private void checkDropAndReturn() {
    if (operator.list().size() < cluster.size()) {
      operator.scale(slot -> operator.list().contains(cluster.id(slot)));
      await("dropped the unlisted hosts", () -> follows(operator.list().size()));
      operator.scale(_ -> true);
      await("taken the dropped hosts back", () -> follows(cluster.size()));
    }
  }

  /// Wipes all volumes, and calls for a bootstrap while a listed host is still down.
  private void checkTotalLoss() {
    cluster.nodes().forEach(node -> node.script().install(true));
    int absent = cluster.slot(Collections.max(operator.list()));
    operator.scale(slot -> slot != absent);
    cluster.nodes().forEach(SimulatedNode::start);
    operator.bootstrap(cluster.slot(Collections.min(operator.list())));
    await("answered the call for a bootstrap", operator::hasCallEnded);
    simulation.run(Duration.ofSeconds(1));
    operator.scale(_ -> true);
    simulation.run(Duration.ofSeconds(3));
    if (cluster.protocol().bootstrap().isComplete(absent)) {
      throw simulation.failure("FORMS_ON_REQUEST", "empty hosts formed a group outside a call");
    }
  }

  private boolean hasMembers(int count) {
    Membership now = members.committed();
    return now != null
        && members.isStable()
        && now.members().size() == count
        && now.members().stream().allMatch(cluster.protocol().bootstrap()::replicaExists);
  }

  private boolean follows(int memberCount) {
    return hasMembers(memberCount)
        && operator.mayEvict()
        && Objects.requireNonNull(members.committed()).members().stream()
            .allMatch(
                one -> operator.list().contains(one.id()) == (one.role() == Member.Role.VOTER));
  }

  private void await(String goal, BooleanSupplier condition) {
    long start = simulation.now();
    while (!condition.getAsBoolean()) {
      if (simulation.now() - start > LIMIT_NANOS) {
        List<Boolean> ready = cluster.nodes().stream().map(SimulatedNode::isReady).toList();
        throw simulation.failure(
            "MEMBERS_FOLLOW_LIST",
            members.committed()
                + " has not "
                + goal
                + "; list "
                + operator.list()
                + ", ready "
                + ready);
      }
      cluster.history().requestGenerator().stopWrites(simulation.now() - start > WRITING_NANOS);
      simulation.runUntil(simulation.now() + SECOND / 5);
    }
    cluster.history().requestGenerator().stopWrites(false);
  }
}
