package io.bowline.raft.harness.run;

import io.bowline.raft.harness.autopilot.AutopilotOperator;
import io.bowline.raft.harness.checks.ArchiveChecks;
import io.bowline.raft.harness.checks.ConvergenceChecks;
import io.bowline.raft.harness.checks.IdleResourceChecks;
import io.bowline.raft.harness.checks.SimulatedArchiver;
import io.bowline.raft.harness.faultfree.FaultFreeChecks;
import io.bowline.raft.harness.ledger.SimulatedDatabase;
import io.bowline.raft.model.Membership;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.RunExtension;
import io.bowline.raft.testkit.cluster.healed.HealingChecks;
import io.bowline.raft.testkit.cluster.settings.ClusterAge;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.HostSettings;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.faults.FaultSchedule;
import io.bowline.raft.testkit.faults.Nemesis;
import io.bowline.raft.testkit.simulation.FaultArea;
import io.bowline.raft.testkit.workload.Ledger;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The settings and the stricter checks of a run with one group of the [Ledger]. The checks of
/// latency, cost and memory test Bowline, and assume the ledger's small commands.
///
/// A given schedule decides the settings by its faults, so that a failing run keeps them while it
/// is shrunk.
final class LedgerExtension implements RunExtension {
  /// In one run out of this many, the ledger keeps its state in a database.
  private static final int DATABASE_ONE_IN = 4;

  /// A database holds no writes, small ones, or ones that soon exhaust the host's budget.
  private static final int[] HELD_BATCH_BYTES = {0, 100, 100, 6 << 20};

  private final RunPlan plan;
  private final @Nullable FaultSchedule given;
  private final boolean hasTightVolumes;
  private boolean usesDatabase;
  private int heldBatchBytes;
  private @Nullable Cluster cluster;
  private @Nullable SimulatedArchiver archiver;

  LedgerExtension(RunPlan plan) {
    this.plan = plan;
    this.given = plan.schedule();
    this.hasTightVolumes = given != null && Nemesis.snapshotLogBytesOnTightVolumes(given) > 0;
  }

  Cluster cluster() {
    return Objects.requireNonNull(cluster, "the run has many groups");
  }

  @Override
  public ClusterSettings settings(Simulation simulation) {
    int drawn = ClusterSettings.drawSize(simulation);
    if (usesAutopilot()) {
      drawn = Math.max(3, drawn - 2); // leaves room for the spare machines
    }
    int nodes = plan.nodes() == 0 ? drawn : plan.nodes();
    ClusterSettings settings =
        ClusterSettings.draw(
            simulation.random("settings"), nodes, plan.clients(), Ledger.MAX_COMMAND_BYTES);

    Prng database = simulation.random("database");
    usesDatabase =
        database.nextInt(DATABASE_ONE_IN) == 0
            || hasTightVolumes
            || (given != null && Nemesis.needsDatabase(given));
    if (usesDatabase && (hasTightVolumes || database.nextBoolean())) {
      settings = settings.withFeatureLevel(Membership.FEATURE_LEVEL);
    }
    heldBatchBytes = HELD_BATCH_BYTES[database.nextInt(HELD_BATCH_BYTES.length)];

    HostSettings hosts = HostSettings.draw(simulation.random("hosts"), plan.layout());
    if (!usesAutopilot() && rebuilds()) {
      hosts = hosts.withRebuilding(simulation.random("rebuilding"), plan.layout());
    }
    ClusterAge age = hasTightVolumes ? ClusterAge.NEW : ClusterAge.ofSeed(plan.seed());
    settings = settings.withAge(age).withHosts(hosts);
    return usesAutopilot()
        ? settings.withAutopilot(simulation.random("spares"), Ledger.MAX_COMMAND_BYTES)
        : Nemesis.adaptToFaults(
            settings, plan.areas(), given, simulation, Ledger.MAX_COMMAND_BYTES);
  }

  private boolean rebuilds() {
    return plan.areas().contains(FaultArea.DISK)
        && (given == null
            ? plan.layout() == null && HostSettings.rebuildsIn(plan.seed())
            : Nemesis.needsRebuilding(given));
  }

  private boolean usesAutopilot() {
    return given == null
        ? CampaignRun.isOpen(plan) && RunCatalog.nameOf(plan.seed()).equals(RunCatalog.AUTOPILOT)
        : Nemesis.needsAutopilot(given) && (plan.nodes() == 0 || plan.nodes() >= 3);
  }

  @Override
  public void installDirectories(Cluster cluster, ClusterSettings settings) {
    if (!settings.age().isNew()) {
      ClusterAger.age(cluster, settings);
    }
    if (settings.hosts().autopilot()) {
      cluster.setAutopilot(new AutopilotOperator(cluster, settings));
    }
  }

  @Override
  public void prepare(Cluster cluster, ClusterSettings settings) {
    this.cluster = cluster;
    if (usesDatabase) {
      SimulatedDatabase.install(
          cluster.service(), hasTightVolumes ? Nemesis.TIGHT_STATE_BYTES : 0, heldBatchBytes);
    }
    FaultFreeChecks.install(cluster, settings);
    if (given != null
        && given.strikes().stream().noneMatch(strike -> strike.fault().area() == FaultArea.DISK)) {
      cluster.nodes().forEach(node -> node.checks().requireFallbackSnapshot());
    }
  }

  @Override
  public void started() {
    if (plan.areas().contains(FaultArea.OPERATOR)
        && RunCatalog.archivesIn(plan.seed())
        && (given == null || !Nemesis.needsGenerousSettings(given))) {
      archiver = new SimulatedArchiver(cluster());
      archiver.start();
    }
  }

  @Override
  public void healed() {
    if (usesAutopilot()) {
      new ConvergenceChecks(cluster()).awaitList();
    }
  }

  @Override
  public void settled() {
    if (archiver != null) {
      new ArchiveChecks(cluster(), archiver).check();
    }
  }

  @Override
  public void ended(
      Supplier<List<Integer>> healthySlots,
      BiConsumer<String, BooleanSupplier> await,
      BooleanSupplier isSettled) {
    Cluster cluster = cluster();
    Simulation simulation = cluster.simulation();
    if (usesAutopilot()) { // Its hosts are never idle, because they send reports.
      new ConvergenceChecks(cluster).checkOneEnding(simulation.random("ending"));
      return;
    }
    if (cluster.service().nextDeadline(healthySlots.get()).isEmpty()) {
      new IdleResourceChecks(simulation, cluster).check(healthySlots.get());
    }
    // The workload rarely pauses for so long that a lease expires while the group is quiescent.
    if (cluster.hosts().quiesces() && healthySlots.get().contains(cluster.leaderSlot())) {
      cluster.history().allowLastCall();
      cluster.operators().readByLease(cluster.leaderSlot());
      simulation.runUntil(simulation.now() + Duration.ofSeconds(1).toNanos());
      await.accept("answer a read after quiescence", () -> cluster.history().pending() == 0);
    }
    if (cluster.hosts().rebuilds()) {
      HealingChecks healing = new HealingChecks(cluster);
      healing.corruptAllAndAwaitRepair(simulation.random("last corruption"));
      healing.restartAll();
      await.accept("recover from its repaired files", isSettled);
    }
  }
}
