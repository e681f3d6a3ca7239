package io.bowline.raft.testkit.cluster;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.ScrubStatus;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.checks.resources.ResourceLimitChecks;
import io.bowline.raft.testkit.cluster.process.CheckingMetricsSink;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.disk.ProcessDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// One process on a node's machine, from start to exit. It runs the production host, node and
/// storage code in a simulated environment.
public final class NodeProcess {
  static final ScrubStatus NOTHING_SCRUBBED = new ScrubStatus(0, 0, 0, 0, List.of());

  private final Cluster cluster;
  private final SimulatedNode machine;
  private final ProcessLifetime life;
  private final ProcessDisk disk;
  private final List<ServedGroup<?, ?>> groups = new ArrayList<>();
  private @Nullable SimulatedEnvironment environment;
  private @Nullable RaftHost host;
  private int pendingBackups;

  NodeProcess(Cluster cluster, SimulatedNode machine, ProcessLifetime life, ProcessDisk disk) {
    this.cluster = cluster;
    this.machine = machine;
    this.life = life;
    this.disk = disk;
  }

  ProcessLifetime life() {
    return life;
  }

  ProcessDisk disk() {
    return disk;
  }

  /// Returns this process's node in the main Raft group under test, or null before that node has
  /// started.
  @Nullable RaftNode<?, ?> node() {
    return groups.isEmpty() ? null : groups.getFirst().node();
  }

  /// Returns the index of the last command applied in the main group.
  long lastApplied() {
    return groups.isEmpty() ? 0 : groups.getFirst().lastApplied();
  }

  /// Returns the index of the last command applied in the additional Raft group that some runs put
  /// on each host.
  long neighbourApplied() {
    return groups.size() < 2 ? 0 : groups.get(1).lastApplied();
  }

  boolean tasksFollowLeadership() {
    return groups.stream().allMatch(ServedGroup::tasksFollowLeadership);
  }

  /// Returns the last membership reported to the main group's listener.
  public @Nullable Membership notifiedMembership() {
    return groups.isEmpty() ? null : groups.getFirst().notifiedMembership();
  }

  /// Returns the process's executors, timers and clock, or null before it has started.
  @Nullable SimulatedEnvironment environment() {
    return environment;
  }

  /// Starts the extra calls that exercise the node's API while no faults are injected.
  public void startFaultFreeCalls() {
    if (!groups.isEmpty()) {
      groups.getFirst().startFaultFreeCalls();
    }
  }

  /// Proposes some commands and requests a snapshot, so that this node compacts its log if it is
  /// the leader.
  void triggerCompaction() {
    if (!groups.isEmpty()) {
      groups.getFirst().triggerCompaction();
    }
  }

  void read(ReadMode mode) {
    if (!groups.isEmpty()) {
      groups.getFirst().read(mode);
    }
  }

  void write(int count, int paddingBytes) {
    if (!groups.isEmpty()) {
      groups.getFirst().write(count, paddingBytes);
    }
  }

  /// Allows the process one more timer until the backup ends, because each has its own deadline.
  public void trackBackup(CompletableFuture<?> backup) {
    pendingBackups++;
    var _ = backup.whenComplete((_, _) -> pendingBackups--);
  }

  /// Checks that the process stays within its resource limits.
  void checkResourceLimits(ResourceLimitChecks bounds) {
    if (environment != null && !life.isDead()) {
      boolean paused =
          environment.hasBlockedTask() || life.pausedUntil() > cluster.simulation().now();
      int deadlines =
          pendingBackups + groups.stream().mapToInt(ServedGroup::pendingCallsWithTimers).sum();
      int timers = (environment.timers() - deadlines) / Math.max(1, groups.size());
      bounds.checkTimersAndQueue(machine.slot(), timers, environment.maxQueueLength(), paused);
      machine.checks().checkTailCache();
    }
  }

  private RaftHost openHost(int groupCount, Prng random) throws RaftException {
    int slot = machine.slot();
    NodeSettings settings = machine.settings();
    SimulatedEnvironment world =
        new SimulatedEnvironment(
            cluster.simulation(),
            life,
            machine.clock(),
            disk,
            random,
            settings.stageNanos(),
            settings.applyNanos(),
            groupCount,
            machine.userCode());
    environment = world;
    world.setBlockingDelay(cluster.externalCalls()::nextDelayNanos);
    RaftHost.Builder builder =
        RaftHost.builder()
            .cluster(Names.CLUSTER)
            .node(cluster.id(slot))
            .transport(cluster.network().transport(life, Names.address(slot)))
            .quiesceAfter(Duration.ofNanos(cluster.hosts().quiesceAfterNanos()))
            .compareInterval(Duration.ofNanos(cluster.hosts().compareNanos()))
            .scrubPause(Duration.ofNanos(cluster.hosts().scrubPauseNanos()))
            .metrics(
                new CheckingMetricsSink(
                    cluster.protocol(),
                    slot,
                    life,
                    machine.userCode(),
                    () -> cluster.faultFreePhases().onMessageDropped(slot)));
    EnvironmentInjector.inject(builder, world);
    if (cluster.hosts().rebuilds()) {
      builder.rebuildFromPeers(Duration.ZERO);
    }
    if (cluster.hosts().autopilot()) {
      builder.autopilot(cluster.autopilot().config(slot));
    }
    return builder.open();
  }

  /// Opens the host and its groups, recovering their state from disk. The call can be repeated
  /// while the host waits for the leaders to agree to a rebuild.
  void open(Membership initial, Prng random) throws RaftException {
    ServiceRunContext<?, ?> neighbour =
        machine.slot() < cluster.protocol().bootstrap().initialMemberCount()
            ? cluster.neighbour()
            : null;
    RaftHost opened = host != null ? host : openHost(neighbour == null ? 1 : 2, random);
    host = opened;
    HostDirectory shared =
        cluster.hosts().sharesLog()
            ? opened.directory(Names.DIRECTORY, machine.options(), NodeProcess::unexpectedGroup)
            : null;
    serve(cluster.service(), opened, shared, initial, random.split("embedder"));
    if (neighbour != null) {
      serve(neighbour, opened, shared, initial, random.split("neighbour's embedder"));
    }
    if (shared != null && cluster.hosts().autopilot()) {
      var _ = shared.resumeAll(_ -> {});
    }
  }

  /// The process opens its groups itself, and no operator creates one.
  private static GroupBuilder<?, ?> unexpectedGroup(RaftHost host, GroupId group) {
    throw new IllegalStateException(host.node() + " tried to open group " + group + " by itself");
  }

  private <C, R> void serve(
      ServiceRunContext<C, R> service,
      RaftHost on,
      @Nullable HostDirectory shared,
      Membership initial,
      Prng random)
      throws RaftException {
    groups.add(new ServedGroup<>(cluster, machine, life, service, on, shared, initial, random));
  }

  /// Closes all groups gracefully. The future completes when the last one has closed.
  CompletableFuture<?> close() {
    List<CompletableFuture<?>> closing = new ArrayList<>();
    for (ServedGroup<?, ?> group : groups) {
      closing.add(group.close());
    }
    return CompletableFuture.allOf(closing.toArray(new CompletableFuture<?>[0]));
  }

  ScrubStatus scrubStatus() {
    return host == null ? NOTHING_SCRUBBED : host.scrubStatus();
  }

  /// Closes the host. Call this after its groups have closed.
  void closeHost() {
    if (host != null) {
      host.close();
    }
  }

  /// Checks that the closed process has no tasks, timers, open files or pending calls.
  void requireResourcesReleased() {
    SimulatedEnvironment world = environment;
    if (world == null) {
      return;
    }
    if (world.timers() > 0 || world.tasks() > 0 || disk.openFiles() > 0) {
      throw cluster
          .simulation()
          .failure(
              "CLOSED_IS_STILL",
              String.format(
                  Locale.ROOT,
                  "%s is closed but still has %d timers, %d tasks and %d open files",
                  cluster.id(machine.slot()),
                  world.timers(),
                  world.tasks(),
                  disk.openFiles()));
    }
    groups.forEach(ServedGroup::requireCallsCompleted);
    cluster.simulation().marks().hit(NodeCoverage.CLOSED_AND_STILL);
  }
}
