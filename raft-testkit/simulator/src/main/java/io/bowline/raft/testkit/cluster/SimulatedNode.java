package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.ScrubStatus;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.coverage.CorruptionCoverage;
import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.checks.safety.StorageChecks;
import io.bowline.raft.testkit.cluster.process.SimulatedEnvironment;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.disk.DiskTiming;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.SimulatedClock;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.engine.Spent;
import io.bowline.raft.testkit.simulation.Thrown;
import io.bowline.raft.testkit.workload.ForeignCode;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A machine whose disk and clock outlive the successive node processes that run on it.
///
/// It enforces these checks:
///
/// - `RECOVERY`: the node starts from whatever a crash or power cut left on disk.
/// - `CLONE_ACCEPTED`: the node refuses to start from another node's disk.
/// - `NODE_RUNS`: the node halts only for a disk fault, a state machine exception or lack of
///   memory.
/// - `HALT_SAYS_WHY`: a halt caused by user code names the exception.
public final class SimulatedNode {
  private final Cluster cluster;
  private final Simulation simulation;
  private final int slot;
  private final NodeSettings settings;
  private final Membership initial;
  private final Prng random;
  private final MachinePauses pauses;
  private final SimulatedDisk disk;
  private final SimulatedClock clock;
  private final StorageChecks checks;
  private final StorageOptions options;
  private final ForeignCode userCode;
  private final DiskOperationCrash diskCrash;
  private final NodeStartupPolicy script;
  private final CorruptionTracker corruption;
  private @Nullable NodeProcess process;
  private @Nullable NodeShutdown shutdown;
  private int startCount;
  private boolean restartPending;
  private long notBefore;
  private long failuresBefore;

  private boolean healed;
  private boolean hasHalted;
  private boolean isServing;
  private long endedAt;
  private long startedAt;

  SimulatedNode(Cluster cluster, int slot, NodeSettings settings, Membership initial) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.slot = slot;
    this.settings = settings;
    this.initial = initial;
    this.random = simulation.random("node " + slot);
    DiskTiming timing = new DiskTiming(random.split("timing"), settings.fsyncNanos());
    this.pauses = new MachinePauses(cluster, this, timing);
    this.disk = new SimulatedDisk(random.split("disk"), timing.fsyncScheduler(simulation, slot));
    disk.setAtomicPages(settings.atomicPages());
    disk.writeUnit(random.split("unit").nextBoolean() ? SimulatedFile.PAGE : 1);
    this.clock =
        new SimulatedClock(
            cluster.age().hostClockStart(random.split("clock").nextLong(1L << 50)),
            settings.clockPartsPerMillion());
    this.options = new StorageOptions(settings.segmentBytes(), settings.blockAlignment());
    this.script = new NodeStartupPolicy(cluster, slot);
    this.diskCrash = new DiskOperationCrash(cluster, this);
    this.userCode = new ForeignCode(simulation);
    this.checks = new StorageChecks(simulation, cluster.protocol(), disk, cluster.layout(), slot);
    this.corruption = new CorruptionTracker(cluster, this, random.split("corruption"));
    cluster.protocol().add(slot, checks);
    cluster.protocol().persistence().electionTimeout(slot, settings.electionTimeoutNanos());
  }

  public boolean isUp() {
    return process != null && !process.life().isDead();
  }

  /// Returns whether the node last told its listener that it serves, and is not being stopped.
  public boolean isReady() {
    return isUp() && isServing && shutdown == null;
  }

  void onHealthChanged(boolean serving) {
    isServing = serving;
    if (serving && cluster.hosts().autopilot()) {
      cluster.autopilot().onReady(slot);
    }
  }

  public int slot() {
    return slot;
  }

  public int startCount() {
    return startCount;
  }

  public NodeSettings settings() {
    return settings;
  }

  public SimulatedDisk disk() {
    return disk;
  }

  public SimulatedClock clock() {
    return clock;
  }

  public StorageChecks checks() {
    return checks;
  }

  /// Returns the fault injector for user code on this machine.
  public ForeignCode userCode() {
    return userCode;
  }

  public CorruptionTracker corruption() {
    return corruption;
  }

  public StorageOptions options() {
    return options;
  }

  /// Returns the running process, or null if the node is down.
  public @Nullable ProcessLifetime life() {
    return isUp() && process != null ? process.life() : null;
  }

  /// Returns the main group's node, or null if it is down.
  public @Nullable RaftNode<?, ?> node() {
    return isUp() && process != null ? process.node() : null;
  }

  /// Returns the index of the last command applied in the main group, or 0 if the node is down.
  public long lastApplied() {
    return isUp() && process != null ? process.lastApplied() : 0;
  }

  /// Returns the index of the last command applied in the additional Raft group that some runs put
  /// on each host, or 0 if the node is down.
  public long neighbourApplied() {
    return isUp() && process != null ? process.neighbourApplied() : 0;
  }

  /// Starts a process unless one is running. During a shutdown, the start is deferred until it
  /// ends.
  public void start() {
    restartPending = shutdown != null;
    if (isUp() || !script.shouldStart()) {
      return;
    }
    if (startCount == 0 && simulation.now() < notBefore) {
      simulation.marks().hit(NodeCoverage.STARTED_LATE);
      simulation.world(notBefore, slot, "starts late", this::start);
      return;
    }
    pauses.started();
    NodeProcess fresh =
        new NodeProcess(cluster, this, new ProcessLifetime(slot, ++startCount), disk.mount());
    process = fresh;
    shutdown = null;
    restartPending = false;
    hasHalted = false;
    isServing = false;
    userCode.started();
    failuresBefore = disk.failures();
    startedAt = simulation.now();
    boolean soon = simulation.now() - endedAt < 100_000_000L;
    simulation.marks().hitIf(startCount > 1 && soon, NodeCoverage.STARTED_WITHIN_100_MS);
    diskCrash.started(fresh);
    checks.bootCounter().onStartAttempt();
    simulation.run(() -> open(fresh));
  }

  /// Proposes some commands and requests a snapshot, so that this node soon compacts its log if it
  /// is the leader.
  public void triggerCompaction() {
    withProcess(NodeProcess::triggerCompaction);
  }

  /// Schedules an immediate read of the main group on this node, if it is running.
  public void read(ReadMode mode) {
    withProcess(running -> running.read(mode));
  }

  /// Schedules commands on this node, if it is running.
  ///
  /// @param paddingBytes added to each command, unless a node's limits are too low for large
  ///   commands
  public void write(int count, int paddingBytes) {
    withProcess(running -> running.write(count, paddingBytes));
  }

  public void withProcess(Consumer<NodeProcess> action) {
    if (isUp() && process != null) {
      action.accept(process);
    }
  }

  /// Whether the leader tasks run if the node leads, and are closed if it does not.
  public boolean tasksFollowLeadership() {
    return !isUp() || process == null || process.tasksFollowLeadership();
  }

  /// Checks that the process stays within its resource limits.
  void checkResourceLimits() {
    if (process != null) {
      process.checkResourceLimits(cluster.protocol().resourceLimits());
    }
  }

  /// Returns the machine's cumulative resource usage.
  public Spent resourceUsage() {
    return simulation.counts().of(slot, disk.counts().fsyncs, checks.hints().readBacks());
  }

  /// Returns the scrubber's status in the latest process.
  public ScrubStatus scrubStatus() {
    return process == null ? NodeProcess.NOTHING_SCRUBBED : process.scrubStatus();
  }

  /// Returns the nanoseconds since the process started.
  public long uptimeNanos() {
    return simulation.now() - startedAt;
  }

  /// Returns whether a disk operation has failed since the process started. If so, the node is
  /// allowed to stop with a fatal error.
  private boolean diskHasFailed() {
    return disk.failures() > failuresBefore;
  }

  private void open(NodeProcess fresh) {
    try {
      fresh.open(initial, random.split("life " + fresh.life().number()));
      if (fresh.life().number() > 1) {
        checks.requireDurableRecovery(options);
      }
      if (script.hasOtherNodesDisk) {
        throw simulation.failure(
            "CLONE_ACCEPTED", cluster.id(slot) + " started from another node's disk");
      }
      notifyObserver("started");
    } catch (RaftException e) {
      if (e.reason() == RaftException.Reason.REBUILD_NOT_AGREED) {
        corruption.requireCorrupted("asked for a rebuild: " + e.getMessage());
        openAgainLater(fresh);
        return;
      }
      if (diskHasFailed()) {
        simulation.marks().hit(NodeCoverage.START_FAILED);
        simulation.marks().hitIf(disk.failsReads(), CorruptionCoverage.START_FAILED_ON_READ_ERROR);
        crash();
        return;
      }
      // Refusing to start from a corrupt disk is correct. Unless the host rebuilds, the node
      // stays down.
      if (cluster.protocol().isCorrupted(slot) && !cluster.hosts().rebuilds()) {
        simulation.marks().hit(NodeCoverage.DAMAGE_REFUSED);
        retire();
        return;
      }
      throw simulation.failure(
          "RECOVERY", cluster.id(slot) + " failed to start: " + e.getMessage());
    }
  }

  /// A simulated thread cannot block, so the process retries until the leaders agree to rebuild.
  private void openAgainLater(NodeProcess waiting) {
    simulation.at(
        simulation.now() + 1_000_000_000L,
        new Event(Event.Kind.TIMER, waiting.life()) {
          @Override
          public void happen() {
            checks.bootCounter().onStartAttempt();
            simulation.run(() -> open(waiting));
          }
        });
  }

  /// Reports a process lifecycle event to the run's observer.
  void notifyObserver(String what) {
    simulation.observer().life(simulation.now(), slot, what);
  }

  /// Called when the node has stopped itself with a fatal error. Checks that an injected fault
  /// explains the error, then shuts the process down.
  void halted(ProcessLifetime current, String reason) {
    notifyObserver("halted");
    hasHalted = true;
    simulation.marks().hit(NodeCoverage.NODE_HALTED);
    boolean byDisk = diskHasFailed() || cluster.protocol().isCorrupted(slot);
    boolean byUserCode = !byDisk && userCode.mayEndTheNode() != null;
    simulation.marks().hitIf(byUserCode, NodeCoverage.HALTED_BY_FOREIGN_CODE);
    if (byUserCode && !simulation.withExceptionMessages(reason).contains(Thrown.TEXT)) {
      throw simulation.failure(
          "HALT_SAYS_WHY",
          cluster.id(slot) + " halted with a reason that omits the injected exception: " + reason);
    }
    // Shut the process down, because a halted node recovers only by restarting (durability.md rule
    // D-e).
    if (byDisk || byUserCode) {
      simulation.world(
          simulation.now(), slot, "shut down after halt", () -> shutDownHalted(current));
    } else {
      throw FailureKind.ofHalt(reason)
          .mark(simulation.failure("NODE_RUNS", cluster.id(slot) + " halted: " + reason));
    }
  }

  /// Kills the process. The machine keeps its page cache.
  public void crash() {
    simulation.marks().hitIf(isUp() && !cluster.isHealed(), NodeCoverage.NODE_CRASHED);
    exit();
  }

  /// Ends the process like [#crash], but as part of a planned stop, which is not a fault.
  void exit() {
    if (isUp()) {
      simulation.marks().hitIf(isLeader(), NodeCoverage.LEADER_CRASHED);
      end();
      checks.crashed(disk.failures() > 0);
      disk.processCrash();
      notifyObserver("crashed");
    }
  }

  /// Cuts the power, with the effects described in [SimulatedDisk#powerCut(double, double)].
  public void powerCut(double survival, double corruption) {
    if (isUp()) {
      simulation.marks().hitIf(isLeader(), NodeCoverage.LEADER_LOST_POWER);
      simulation.marks().hitIf(!cluster.isHealed(), NodeCoverage.NODE_CRASHED);
      end();
    }
    checks.crashed(true);
    disk.powerCut(survival, corruption);
    cluster.service().powerCut(slot, random.split("database " + startCount));
    notifyObserver("power cut");
  }

  /// Returns whether this node is the latest leader seen on the network.
  public boolean isLeader() {
    return cluster.leaderSlot() == slot;
  }

  private void end() {
    if (process != null) {
      endedAt = simulation.now();
      simulation.marks().hitIf(cluster.isCandidate(slot), NodeCoverage.CANDIDATE_CRASHED);
      process.life().end();
      cluster.crashCoverage().nodeDied(slot);
      process.disk().die();
      cluster.network().crashed(process.life());
      cluster.abandonCalls(slot);
      corruption.onProcessEnded();
    }
  }

  /// Closes a halted node, as its application would.
  private void shutDownHalted(ProcessLifetime current) {
    NodeProcess halted = process;
    if (halted != null && halted.life() == current && !current.isDead()) {
      shutDown(halted);
    }
  }

  /// Closes the node gracefully and then ends its process.
  public void stop() {
    NodeProcess current = process;
    if (node() == null || current == null || shutdown != null) {
      return;
    }
    simulation.marks().hitIf(isLeader(), NodeCoverage.LEADER_CLOSED);
    shutDown(current);
  }

  private void shutDown(NodeProcess current) {
    if (shutdown == null) {
      NodeShutdown begun = new NodeShutdown(simulation, this, current, this::onShutdownComplete);
      shutdown = begun;
      begun.begin();
    }
  }

  private void onShutdownComplete() {
    // A host that heals by itself has a supervisor, which restarts it after a halt.
    boolean again = restartPending || healed || (hasHalted && cluster.hosts().rebuilds());
    exit();
    if (again) {
      start();
    }
  }

  public boolean isShuttingDown() {
    return shutdown != null;
  }

  /// Kills the process if a graceful shutdown is still in progress.
  public void killIfShuttingDown() {
    if (shutdown != null) {
      crash();
    }
  }

  /// Returns the injector of crashes during disk operations.
  public DiskOperationCrash diskCrash() {
    return diskCrash;
  }

  /// Returns the machine's process pauses and disk stalls.
  public MachinePauses pauses() {
    return pauses;
  }

  /// Returns the running process's environment, or null if the node is down.
  public @Nullable SimulatedEnvironment environment() {
    return isUp() && process != null ? process.environment() : null;
  }

  /// Kills the process and prevents restarts.
  void retire() {
    script.isRetired = true;
    crash();
  }

  public boolean isRetired() {
    return script.isRetired;
  }

  /// Records that the disk was restored from an old copy. Peers that saw a later start of the node
  /// reject it permanently, while others may follow it. Only an operator can resolve that, so the
  /// node is shut down for good when the run's faults end.
  public void markRestoredFromOldCopy() {
    script.isOldCopy = true;
  }

  /// Returns the policy that decides whether this machine's node bootstraps, joins or resumes its
  /// group when it starts.
  public NodeStartupPolicy script() {
    return script;
  }

  /// Delays the first start until at least `time`.
  public void startsNotBefore(long time) {
    notBefore = time;
  }

  /// Checks, at the end of a run, that recovery would find all committed entries on this disk.
  public void requireCommittedOnDisk() {
    cluster.protocol().requireAllCommitted(slot);
    // Recovery logs the injected corruption, which belongs in the timeline.
    simulation.run(() -> checks.requireDurableRecovery(options));
  }

  /// Clears this machine's faults permanently and starts the process if it is down.
  void heal() {
    healed = true;
    clearFaults();
    if (script.isOldCopy) {
      retire();
    }
  }

  /// Clears the current faults and starts the process if it is down. New faults may follow.
  void clearFaults() {
    notBefore = 0;
    pauses.end();
    disk.failFsyncs(0);
    disk.failWrites(0);
    disk.failReads(0);
    disk.full(false);
    disk.setHandlesExhausted(false);
    clock.rate(0, simulation.now());
    userCode.behaves();
    SimulatedEnvironment world = environment();
    if (world != null) {
      world.unblockTasks();
    }
    killIfShuttingDown();
    diskCrash.disarm();
    start();
  }
}
