package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftException;
import io.bowline.raft.RaftNode;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.testkit.checks.StorageChecks;
import io.bowline.raft.testkit.disk.DiskTiming;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.service.ForeignCode;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.SimulatedClock;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.Spent;
import io.bowline.raft.testkit.simulation.Thrown;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A machine whose disk and clock outlive the successive node processes that run on it.
 *
 * <p>It enforces these checks:
 *
 * <ul>
 *   <li>{@code RECOVERY}: the node starts from whatever a crash or power cut left on disk.
 *   <li>{@code CLONE_ACCEPTED}: the node refuses to start from another node's disk.
 *   <li>{@code NODE_RUNS}: the node halts only for a disk fault, a state machine exception or lack
 *       of memory.
 *   <li>{@code HALT_SAYS_WHY}: a halt caused by user code names the exception.
 * </ul>
 */
public final class SimulatedNode {
  private final Cluster cluster;
  private final Simulation simulation;
  private final int slot;
  private final NodeSettings settings;
  private final Membership initial;
  private final Prng random;
  private final PauseDurations standstill;
  private final SimulatedDisk disk;
  private final SimulatedClock clock;
  private final StorageChecks checks;
  private final StorageOptions options;
  private final ForeignCode foreignCode;
  private final DiskOperationCrash armed;
  private final StartScript script;
  private @Nullable NodeProcess process;
  private @Nullable NodeShutdown ending;
  private int lives;
  private boolean startsAgain;
  private long notBefore;
  private long failuresBefore;

  private boolean healed;
  private long endedAt;
  private long startedAt;

  SimulatedNode(Cluster cluster, int slot, NodeSettings settings, Membership initial) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.slot = slot;
    this.settings = settings;
    this.initial = initial;
    this.random = simulation.random("node " + slot);
    DiskTiming timing = new DiskTiming(random.split("timing"), settings.forceNanos());
    this.standstill = new PauseDurations(cluster, this, timing);
    this.disk = new SimulatedDisk(random.split("disk"), timing.forces(simulation, slot));
    disk.keepWholePages(settings.wholePages());
    disk.writeUnit(random.split("unit").nextBoolean() ? SimulatedFile.PAGE : 1);
    this.clock =
        new SimulatedClock(
            random.split("clock").nextLong(1L << 50), settings.clockPartsPerMillion());
    this.options = new StorageOptions(settings.segmentBytes(), settings.blockAlignment());
    this.script = new StartScript(cluster, slot);
    this.armed = new DiskOperationCrash(cluster, this);
    this.foreignCode = new ForeignCode(simulation);
    this.checks = new StorageChecks(simulation, cluster.protocol(), disk, slot);
    cluster.protocol().add(slot, checks);
    cluster.protocol().promises().electionTimeout(slot, settings.electionTimeoutNanos());
  }

  public boolean isUp() {
    return process != null && !process.life().isDead();
  }

  public int slot() {
    return slot;
  }

  public int lives() {
    return lives;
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

  StorageChecks checks() {
    return checks;
  }

  /** Returns the fault injector for user code on this machine. */
  ForeignCode foreign() {
    return foreignCode;
  }

  StorageOptions options() {
    return options;
  }

  /** Returns the running process, or null if the node is down. */
  public @Nullable Life life() {
    return isUp() && process != null ? process.life() : null;
  }

  /** Returns the main group's node, or null if it is down. */
  public @Nullable RaftNode<?, ?> node() {
    return isUp() && process != null ? process.node() : null;
  }

  /** Returns the index of the last command applied in the main group, or 0 if the node is down. */
  public long lastApplied() {
    return isUp() && process != null ? process.lastApplied() : 0;
  }

  /**
   * Returns the index of the last command applied in the second group, or 0 if the node is down.
   */
  public long neighbourApplied() {
    return isUp() && process != null ? process.neighbourApplied() : 0;
  }

  /**
   * Starts a process unless one is running. During a shutdown, the start is deferred until it ends.
   */
  public void start() {
    startsAgain = ending != null;
    if (isUp() || !script.starts()) {
      return;
    }
    if (lives == 0 && simulation.now() < notBefore) {
      simulation.marks().hit(NodeCoverage.STARTED_LATE);
      simulation.world(notBefore, slot, "starts late", this::start);
      return;
    }
    standstill.started();
    NodeProcess fresh = new NodeProcess(cluster, this, new Life(slot, ++lives), disk.mount());
    process = fresh;
    ending = null;
    startsAgain = false;
    foreignCode.started();
    failuresBefore = disk.failures();
    startedAt = simulation.now();
    boolean soon = simulation.now() - endedAt < 100_000_000L;
    simulation.marks().hitIf(lives > 1 && soon, NodeCoverage.STARTED_WITHIN_100_MS);
    armed.started(fresh);
    checks.starts().begins();
    simulation.run(() -> open(fresh));
  }

  /** Writes and takes a snapshot, so that this node soon compacts its log if it is the leader. */
  public void moveOn() {
    withProcess(NodeProcess::moveOn);
  }

  void withProcess(Consumer<NodeProcess> does) {
    if (isUp() && process != null) {
      does.accept(process);
    }
  }

  /** Checks that the process stays within its resource limits. */
  void census() {
    if (process != null) {
      process.census(cluster.protocol().bounds());
    }
  }

  /** Returns the machine's cumulative resource usage. */
  Spent spent() {
    return simulation.counts().of(slot, disk.counts().forces, checks.hints().readBacks());
  }

  /** Returns the nanoseconds since the process started. */
  public long age() {
    return simulation.now() - startedAt;
  }

  /**
   * Returns whether a disk operation has failed since the process started, which justifies a halt.
   */
  private boolean diskHasFailed() {
    return disk.failures() > failuresBefore;
  }

  private void open(NodeProcess fresh) {
    try {
      fresh.open(initial, random.split("life " + fresh.life().number()));
      if (fresh.life().number() > 1) {
        checks.requireDurableRecovery(Names.DIRECTORY, options);
      }
      if (script.isForeign) {
        throw simulation.failure(
            "CLONE_ACCEPTED", cluster.id(slot) + " started from another node's disk");
      }
      tell("started");
    } catch (RaftException e) {
      if (diskHasFailed()) {
        simulation.marks().hit(NodeCoverage.START_FAILED);
        crash();
        return;
      }
      if (cluster.protocol().isSpoilt(slot)) { // A corrupt disk is not repaired automatically.
        simulation.marks().hit(NodeCoverage.DAMAGE_REFUSED);
        retire();
        return;
      }
      throw simulation.failure(
          "RECOVERY", cluster.id(slot) + " failed to start: " + e.getMessage());
    }
  }

  /** Reports a process lifecycle event to the run's observer. */
  void tell(String what) {
    simulation.observer().life(simulation.now(), slot, what);
  }

  /** Checks that an injected fault justifies a halt, then shuts the process down. */
  void halted(Life mine, String reason) {
    tell("halted");
    simulation.marks().hit(NodeCoverage.NODE_HALTED);
    boolean byDisk = diskHasFailed() || cluster.protocol().isSpoilt(slot);
    boolean byForeignCode = !byDisk && foreignCode.mayEndTheNode() != null;
    simulation.marks().hitIf(byForeignCode, NodeCoverage.HALTED_BY_FOREIGN_CODE);
    if (byForeignCode && !reason.contains(Thrown.TEXT)) {
      throw simulation.failure(
          "HALT_SAYS_WHY",
          cluster.id(slot) + " halted with a reason that omits the injected exception: " + reason);
    }
    if (byDisk || byForeignCode) { // Only a restart clears a halt (durability D-e).
      simulation.world(simulation.now(), slot, "shut down after halt", () -> endHalted(mine));
    } else {
      throw simulation.failure("NODE_RUNS", cluster.id(slot) + " halted: " + reason);
    }
  }

  /** Kills the process. The machine keeps its page cache. */
  void crash() {
    if (isUp()) {
      simulation.marks().hitIf(leads(), NodeCoverage.LEADER_CRASHED);
      end();
      checks.crashed(disk.failures() > 0);
      disk.processCrash();
      tell("crashed");
    }
  }

  /**
   * Cuts the power, with the effects described in {@link SimulatedDisk#powerCut(double, double)}.
   */
  public void powerCut(double survival, double spoilt) {
    if (isUp()) {
      simulation.marks().hitIf(leads(), NodeCoverage.LEADER_LOST_POWER);
      end();
    }
    checks.crashed(true);
    disk.powerCut(survival, spoilt);
    tell("power cut");
  }

  /** Returns whether this node is the latest leader seen on the network. */
  boolean leads() {
    return cluster.leaderSlot() == slot;
  }

  private void end() {
    if (process != null) {
      endedAt = simulation.now();
      simulation.marks().hitIf(cluster.isCandidate(slot), NodeCoverage.CANDIDATE_CRASHED);
      process.life().end();
      cluster.deaths().died(slot);
      process.disk().die();
      cluster.network().crashed(process.life());
      cluster.abandoned(slot);
    }
  }

  /** Closes a halted node, as its application would. */
  private void endHalted(Life mine) {
    NodeProcess halted = process;
    if (halted != null && halted.life() == mine && !mine.isDead()) {
      endInOrder(halted);
    }
  }

  /** Closes the node gracefully and then ends its process. */
  public void stop() {
    NodeProcess mine = process;
    if (node() == null || mine == null || ending != null) {
      return;
    }
    simulation.marks().hitIf(leads(), NodeCoverage.LEADER_CLOSED);
    endInOrder(mine);
  }

  private void endInOrder(NodeProcess mine) {
    if (ending == null) {
      NodeShutdown begun = new NodeShutdown(simulation, this, mine, this::endedInOrder);
      ending = begun;
      begun.begin();
    }
  }

  private void endedInOrder() {
    boolean again = startsAgain || healed;
    crash();
    if (again) {
      start();
    }
  }

  boolean isEnding() {
    return ending != null;
  }

  /** Kills the process if a graceful shutdown is still in progress. */
  public void endStopped() {
    if (ending != null) {
      crash();
    }
  }

  /** Returns the injector of crashes during disk operations. */
  public DiskOperationCrash armed() {
    return armed;
  }

  /** Returns the machine's process pauses and disk stalls. */
  PauseDurations standstill() {
    return standstill;
  }

  /** Returns the running process's environment, or null if the node is down. */
  public @Nullable SimulatedEnvironment environment() {
    return isUp() && process != null ? process.environment() : null;
  }

  /** Kills the process and prevents restarts. */
  void retire() {
    script.isRetired = true;
    crash();
  }

  public boolean isRetired() {
    return script.isRetired;
  }

  /**
   * Records that the disk was restored from an old copy. Peers that saw a later boot ID reject the
   * node permanently, while others may follow it. Only an operator can resolve that, so healing
   * retires the node.
   */
  public void hasAnOldCopy() {
    script.isOldCopy = true;
  }

  /** Returns the script that decides how this machine opens its group. */
  public StartScript script() {
    return script;
  }

  /** Delays the first start until at least {@code time}. */
  public void startsNotBefore(long time) {
    notBefore = time;
  }

  /** Checks, at the end of a run, that recovery would find all committed entries on this disk. */
  public void requireWhole() {
    cluster.protocol().requireWhole(slot);
    checks.requireDurableRecovery(Names.DIRECTORY, options);
  }

  /** Clears this machine's faults permanently and starts the process if it is down. */
  void heal() {
    healed = true;
    makeWhole();
    if (script.isOldCopy) {
      retire();
    }
  }

  /** Clears the current faults and starts the process if it is down. New faults may follow. */
  void makeWhole() {
    notBefore = 0;
    standstill.end();
    disk.failForces(0);
    disk.failWrites(0);
    disk.full(false);
    disk.lacksHandles(false);
    clock.rate(0, simulation.now());
    foreignCode.behaves();
    SimulatedEnvironment world = environment();
    if (world != null) {
      world.release();
    }
    endStopped();
    armed.disarm();
    start();
  }
}
