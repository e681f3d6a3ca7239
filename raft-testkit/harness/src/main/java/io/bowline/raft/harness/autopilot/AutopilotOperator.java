package io.bowline.raft.harness.autopilot;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.DiskCopy;
import io.bowline.raft.testkit.cluster.Orchestrator;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;

/// The operator of a cluster under autopilot. It bootstraps the group, edits the list of hosts,
/// scales the pods and wipes their volumes. Like an orchestrator, it knows only which pods are
/// ready, and never requests a membership change.
public final class AutopilotOperator implements Orchestrator {
  private static final long SECOND = 1_000_000_000L;

  private final Cluster cluster;
  private final Simulation simulation;
  private final Prng random;
  private final AutopilotChecks checks;
  private final int featureLevel;
  private final Duration dropAfter;

  /// The list that each machine would read now.
  private final List<Set<NodeId>> lists;

  /// The pods that have not been ready since they were wiped. They are never scaled away.
  private final Set<Integer> wiped = new TreeSet<>();

  private Set<NodeId> latest = new TreeSet<>();

  /// The latest call for a bootstrap. It never completes if its process dies.
  private CompletableFuture<?> call = CompletableFuture.completedFuture("");

  private int callStartCount;

  public AutopilotOperator(Cluster cluster, ClusterSettings settings) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.random = simulation.random("autopilot");
    this.checks = new AutopilotChecks(simulation, cluster.protocol(), cluster.operators().checks());
    this.featureLevel = settings.group().featureLevel();
    this.dropAfter = Duration.ofNanos(random.logUniform(SECOND, 10 * SECOND));
    settings.initialMembership().members().forEach(member -> latest.add(member.id()));
    this.lists = new ArrayList<>(Collections.nCopies(cluster.size(), latest));
    for (SimulatedNode node : cluster.nodes()) {
      boolean isSpare = !node.script().isInstalled();
      if (isSpare || settings.age().isNew()) {
        DiskCopy.empty().installBeforeBootstrap(cluster, node.slot());
      }
      node.script().install(isSpare);
      node.script().isRetired = isSpare;
    }
    bootstrapUntilFormed();
  }

  @Override
  public AutopilotConfig config(int slot) {
    return AutopilotConfig.polling(
            () -> {
              checks.onListRead(slot, lists.get(slot));
              return Names.hostList(lists.get(slot));
            })
        .withFeatureLevel(featureLevel)
        .withDropAfter(dropAfter);
  }

  /// Returns the list that the operator wrote last.
  public Set<NodeId> list() {
    return latest;
  }

  private void bootstrapUntilFormed() {
    if (cluster.protocol().members().bootstrapRecord() == null) {
      if (call.isDone() || callStartCount != cluster.node(0).startCount()) {
        callStartCount = cluster.node(0).startCount();
        bootstrap(0);
      }
      long next = simulation.now() + random.nextLong(SECOND);
      simulation.world(next, 0, "operator bootstraps", this::bootstrapUntilFormed);
    }
  }

  /// Calls for a bootstrap on the machine, if its node runs. The call lasts at most a second.
  public void bootstrap(int slot) {
    RaftNode<?, ?> node = cluster.node(slot).node();
    Duration timeout = Duration.ofNanos(random.logUniform(SECOND / 100, SECOND));
    if (node != null) {
      simulation.run(() -> call = node.admin().within(timeout).bootstrap());
    }
  }

  public boolean hasCallEnded() {
    return call.isDone();
  }

  @Override
  public void editList(Set<NodeId> hosts, Set<NodeId> missed, Prng delays) {
    if (hosts.size() < 3 || !cluster.protocol().bootstrap().isComplete()) {
      return;
    }
    latest = hosts;
    for (SimulatedNode node : cluster.nodes()) {
      long at = simulation.now() + delays.logUniform(SECOND / 100, 8 * SECOND);
      if (!missed.contains(cluster.id(node.slot()))) {
        simulation.world(
            at,
            node.slot(),
            "list arrives",
            () -> lists.set(node.slot(), cluster.isHealed() ? latest : hosts));
      }
    }
  }

  /// Gives every host the latest list now.
  public void deliverList() {
    Collections.fill(lists, latest);
  }

  @Override
  public void scale(IntPredicate runs) {
    for (SimulatedNode node : cluster.nodes()) {
      boolean wasScaledAway = node.isRetired();
      node.script().isRetired = !runs.test(node.slot()) && !wiped.contains(node.slot());
      if (node.isRetired()) {
        node.stop();
        long graceEnds = simulation.now() + 5 * SECOND;
        simulation.world(graceEnds, node.slot(), "grace period ends", node::killIfShuttingDown);
      } else if (wasScaledAway) {
        node.killIfShuttingDown();
        node.start();
      }
    }
  }

  @Override
  public boolean mayEvict() {
    return cluster.nodes().stream().allMatch(node -> node.isRetired() || node.isReady());
  }

  @Override
  public void onReady(int slot) {
    wiped.remove(slot);
    if (mayEvict()) {
      checks.requireQuorumAfterAnyEviction();
    }
  }

  @Override
  public void wipe(int slot) {
    if (cluster.node(slot).isRetired() || cluster.isHealed()) {
      return;
    }
    wiped.add(slot);
    cluster.node(slot).script().install(true);
    cluster.restart(slot);
  }
}
