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

/** One machine with a disk and a clock, and the node that runs on it, life after life. */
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

  /** The code on it that is not the library's. */
  ForeignCode foreign() {
    return foreignCode;
  }

  StorageOptions options() {
    return options;
  }

  /** The life that runs, if one does. */
  public @Nullable Life life() {
    return isUp() && process != null ? process.life() : null;
  }

  /** The node as it runs now, for tests that ask it themselves. */
  public @Nullable RaftNode<?, ?> node() {
    return isUp() && process != null ? process.node() : null;
  }

  /** The last index that its state machine has applied in this life; 0 if it is down. */
  public long lastApplied() {
    return isUp() && process != null ? process.lastApplied() : 0;
  }

  /** The same of the group beside it. */
  public long neighbourApplied() {
    return isUp() && process != null ? process.neighbourApplied() : 0;
  }

  /** Starts a process unless one runs. */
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

  /** It leads: its log begins later soon. */
  public void moveOn() {
    withProcess(NodeProcess::moveOn);
  }

  void withProcess(Consumer<NodeProcess> does) {
    if (isUp() && process != null) {
      does.accept(process);
    }
  }

  /** Whether its process keeps to its bounds. */
  void census() {
    if (process != null) {
      process.census(cluster.protocol().bounds());
    }
  }

  /** What this machine has cost until now. */
  Spent spent() {
    return simulation.counts().of(slot, disk.counts().forces, checks.hints().readBacks());
  }

  /** For how long its process has run. */
  public long age() {
    return simulation.now() - startedAt;
  }

  /** Whether the disk has refused anything in this life: the node may end because of it. */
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
        throw simulation.failure("CLONE_ACCEPTED", cluster.id(slot) + " started on a foreign disk");
      }
      tell("started");
    } catch (RaftException e) {
      if (diskHasFailed()) {
        simulation.marks().hit(NodeCoverage.START_FAILED);
        crash();
        return;
      }
      if (cluster.protocol().isSpoilt(slot)) { // repair is not there yet: it stays down
        simulation.marks().hit(NodeCoverage.DAMAGE_REFUSED);
        retire();
        return;
      }
      throw simulation.failure("RECOVERY", cluster.id(slot) + " does not start: " + e.getMessage());
    }
  }

  /** Tells the observer. */
  void tell(String what) {
    simulation.observer().life(simulation.now(), slot, what);
  }

  /** A node of that life has ended itself. */
  void halted(Life mine, String reason) {
    tell("halted");
    simulation.marks().hit(NodeCoverage.NODE_HALTED);
    boolean byDisk = diskHasFailed() || cluster.protocol().isSpoilt(slot);
    boolean byForeignCode = !byDisk && foreignCode.mayEndTheNode() != null;
    simulation.marks().hitIf(byForeignCode, NodeCoverage.HALTED_BY_FOREIGN_CODE);
    if (byForeignCode && !reason.contains(Thrown.TEXT)) {
      throw simulation.failure(
          "HALT_SAYS_WHY", cluster.id(slot) + " halted, and not for what was thrown: " + reason);
    }
    if (byDisk || byForeignCode) { // durability D-e: only a restart helps
      simulation.world(simulation.now(), slot, "ends, halted", () -> endHalted(mine));
    } else {
      throw simulation.failure("NODE_RUNS", cluster.id(slot) + " halted: " + reason);
    }
  }

  /** The process is gone, the machine is not. */
  void crash() {
    if (isUp()) {
      simulation.marks().hitIf(leads(), NodeCoverage.LEADER_CRASHED);
      end();
      checks.crashed(disk.failures() > 0);
      disk.processCrash();
      tell("crashed");
    }
  }

  /** The machine loses its power; neighbours of what was being written are spoilt so likely. */
  public void powerCut(double survival, double spoilt) {
    if (isUp()) {
      simulation.marks().hitIf(leads(), NodeCoverage.LEADER_LOST_POWER);
      end();
    }
    checks.crashed(true);
    disk.powerCut(survival, spoilt);
    tell("power cut");
  }

  /** Whether it leads, as far as the wire shows. */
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

  /** Its embedder closes it then. */
  private void endHalted(Life mine) {
    NodeProcess halted = process;
    if (halted != null && halted.life() == mine && !mine.isDead()) {
      endInOrder(halted);
    }
  }

  /** Closes the node in order; its process ends when that is done. */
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

  /** Its operator has no more patience. */
  public void endStopped() {
    if (ending != null) {
      crash();
    }
  }

  /** What kills this process, or the next one, around one of its changes to the disk. */
  public DiskOperationCrash armed() {
    return armed;
  }

  /** For how long its process and its disk stand still. */
  PauseDurations standstill() {
    return standstill;
  }

  /** Stages, timers and clock of the process that runs, if one does. */
  public @Nullable SimulatedEnvironment environment() {
    return isUp() && process != null ? process.environment() : null;
  }

  /** It ends, and is never started again. */
  void retire() {
    script.isRetired = true;
    crash();
  }

  public boolean isRetired() {
    return script.isRetired;
  }

  /**
   * Its disk is an older copy: a node that has heard its later starts refuses it for ever, and one
   * that has not may follow it. Nothing but its operator ends that.
   */
  public void hasAnOldCopy() {
    script.isOldCopy = true;
  }

  /** How its process opens the group. */
  public StartScript script() {
    return script;
  }

  /** Its first start comes at that time, or later. */
  public void startsNotBefore(long time) {
    notBefore = time;
  }

  /** At the end: all that is committed stands on its disk, as a start would read it. */
  public void requireWhole() {
    cluster.protocol().requireWhole(slot);
    checks.requireDurableRecovery(Names.DIRECTORY, options);
  }

  /** Ends what the disk's faults left, and starts the process if it is down. */
  void heal() {
    healed = true;
    makeWhole();
    if (script.isOldCopy) {
      retire();
    }
  }

  /** The same for a while: faults may strike again. */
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
