package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.Member;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The simulated operator that deploys a new version of the service while faults are injected.
///
/// 1. For the first 60% of the run, it upgrades and rolls back random nodes. It continues until it
///    has rolled back at least once.
/// 2. It then upgrades the remaining nodes, one at a time.
/// 3. From 75% on, it asks to raise the application level, until that succeeds. A raise needs an
///    answer from every member, so after a refusal it removes a member whose disk is lost.
///
/// No rollback follows a request to raise the level, because the raise may commit unseen.
public final class UpgradeOperator {
  private static final long STEP_NANOS = 250_000_000L;
  private static final long MAX_PAUSE_NANOS = 2_000_000_000L;

  /// The deployment is given up this long after the faults have ended.
  private static final long FINISH_NANOS = 30_000_000_000L;

  /// Counted instead of timed, because the clients' rates differ widely between seeds.
  private static final int CALLS_AFTER_RAISE = 50;

  private final Cluster cluster;
  private final Simulation simulation;
  private final ServiceRunContext<?, ?> service;
  private final Prng random;
  private final long runNanos;
  private @Nullable OperatorRequest request;
  private boolean hasRolledBack;
  private boolean stopped;

  /// Schedules the deployment for a run that starts now and injects faults for `length`.
  public UpgradeOperator(Cluster cluster, Duration length) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.service = cluster.service();
    this.random = simulation.random("upgrade");
    this.runNanos = length.toNanos();
    scheduleStep(runNanos / 20);
  }

  /// Returns whether all nodes run the new version, and the group is at its level.
  public boolean isFinished() {
    Membership members = cluster.protocol().members().committed();
    return hasRolledBack
        && outdatedNodes().isEmpty()
        && members != null
        && members.settings().applicationLevel() >= service.application().applicationLevel();
  }

  /// Lets time pass until the deployment has finished, and the clients have used the new level.
  /// Call it after all faults have ended.
  public void finish() {
    runUntil(this::isFinished);
    stopped = true;
    CheckedCallHistory<?, ?> history = cluster.history();
    history.resetSuccessCount();
    runUntil(() -> history.isEnded() || history.successCount() >= CALLS_AFTER_RAISE);
  }

  private void runUntil(BooleanSupplier condition) {
    long limit = simulation.now() + FINISH_NANOS;
    while (!condition.getAsBoolean() && simulation.now() < limit) {
      simulation.runUntil(simulation.now() + STEP_NANOS);
    }
  }

  private void scheduleStep(long nanos) {
    simulation.world(simulation.now() + nanos, -1, "deployment", this::step);
  }

  private void step() {
    if (stopped || isFinished()) {
      return;
    }
    boolean isMixing = simulation.now() < runNanos / 100 * 60 || !hasRolledBack;
    if (!cluster.faultFreePhases().faultsSuppressed()) {
      if (isMixing) {
        switchRandomNode();
      } else if (!outdatedNodes().isEmpty()) {
        deploy(outdatedNodes().getFirst(), false);
      } else if (simulation.now() >= runNanos / 100 * 75
          && (request == null || request.isEnded())) {
        request = cluster.operators().submit(List.of(nextChange()), Duration.ofSeconds(2));
      }
    }
    scheduleStep(STEP_NANOS + (isMixing ? random.nextLong(MAX_PAUSE_NANOS) : 0));
  }

  private MemberChange nextChange() {
    Membership members = cluster.protocol().members().committed();
    if (members != null
        && request != null
        && request.outcome() instanceof MembershipOutcome.Refused refused
        && refused.reason() == MembershipOutcome.Reason.TOO_OLD) {
      for (Member member : members.members()) {
        if (cluster.protocol().corruptionBudget().isLost(member)) {
          return member.role().votes()
              ? new MemberChange.Remove(member.id())
              : new MemberChange.RemoveLearner(member.id());
        }
      }
    }
    return new MemberChange.RaiseApplicationLevel(service.application().applicationLevel());
  }

  private void switchRandomNode() {
    // A group that bootstraps on new nodes alone starts at the new level, and allows no rollback.
    Membership members = cluster.protocol().members().committed();
    if (members == null) {
      return;
    }
    List<Integer> old = new ArrayList<>();
    List<Integer> upgraded = new ArrayList<>();
    for (Member member : members.members()) {
      int slot = cluster.slot(member.id());
      (service.isOutdated(slot) ? old : upgraded).add(slot);
    }
    // Keep a member on each version, unless the group is too small to switch a node otherwise.
    boolean rollsBack =
        old.isEmpty() || (upgraded.size() > 1 && (old.size() == 1 || random.nextBoolean()));
    List<Integer> slots = rollsBack ? upgraded : old;
    deploy(cluster.node(slots.get(random.nextInt(slots.size()))), rollsBack);
    hasRolledBack |= rollsBack;
  }

  private List<SimulatedNode> outdatedNodes() {
    return cluster.nodes().stream().filter(node -> service.isOutdated(node.slot())).toList();
  }

  /// Restarts a running node. A stopped one gets the version when its fault ends.
  private void deploy(SimulatedNode node, boolean outdated) {
    boolean wasUp = node.isUp();
    node.exit();
    service.install(node.slot(), outdated);
    String action = outdated ? "the operator rolls back " : "the operator upgrades ";
    simulation.observer().logged(simulation.now(), "INFO", action + cluster.id(node.slot()));
    if (wasUp) {
      node.start();
    }
  }
}
