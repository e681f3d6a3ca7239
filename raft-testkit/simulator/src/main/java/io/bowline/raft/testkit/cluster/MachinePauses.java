package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.disk.DiskTiming;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;

/// Injects and tracks the process pauses and disk stalls of one machine.
public final class MachinePauses {
  private final Cluster cluster;
  private final Simulation simulation;
  private final SimulatedNode machine;
  private final DiskTiming timing;
  private long pausedUntil;

  MachinePauses(Cluster cluster, SimulatedNode machine, DiskTiming timing) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.machine = machine;
    this.timing = timing;
  }

  public long pausedUntil() {
    return pausedUntil;
  }

  /// Returns whether the process is paused, the clock is stopped or the disk is stalled.
  public boolean isActive() {
    long now = simulation.now();
    return pausedUntil > now || machine.clock().standsUntil() > now || isStalled();
  }

  /// Returns whether fsyncs are currently stalled.
  boolean isStalled() {
    return timing.isStalledAt(simulation.now());
  }

  /// Pauses the process for `nanos` while its clock keeps running.
  void pause(long nanos) {
    ProcessLifetime life = machine.life();
    if (life == null) {
      return;
    }
    int slot = machine.slot();
    pausedUntil = Math.max(pausedUntil, simulation.now() + nanos);
    boolean wasLeader = machine.isLeader();
    simulation.marks().hitIf(wasLeader, NodeCoverage.LEADER_PAUSED);
    long term = simulation.marks().newestTerm;
    life.pauseUntil(pausedUntil);
    cluster.recordPause(slot, nanos);
    cluster.protocol().persistence().paused(slot, pausedUntil);
    machine.notifyObserver("paused");
    simulation.world(pausedUntil, slot, "resumes", () -> resumed(wasLeader, term));
  }

  /// Ends any pause and resumes the clock because a new process is starting.
  void started() {
    if (simulation.now() < pausedUntil) {
      pausedUntil = simulation.now();
      machine.clock().goOn(pausedUntil);
    }
  }

  private void resumed(boolean wasLeader, long term) {
    machine.notifyObserver("resumed");
    boolean over = wasLeader && simulation.marks().newestTerm > term;
    simulation.marks().hitIf(over, NodeCoverage.LEADER_PAUSED_PAST_ITS_TERM);
  }

  /// Stalls fsyncs for `nanos`.
  void stall(long nanos) {
    boolean wasLeader = machine.isLeader();
    long electionTimeout = machine.settings().electionTimeoutNanos();
    if (nanos > electionTimeout) {
      simulation
          .marks()
          .hit(wasLeader ? NodeCoverage.LEADER_STALLED : NodeCoverage.FOLLOWER_STALLED);
      simulation.world(
          simulation.now() + nanos,
          machine.slot(),
          "stall over",
          () ->
              simulation
                  .marks()
                  .hitIf(
                      wasLeader && !machine.isLeader(), NodeCoverage.LEADER_STEPPED_DOWN_STALLED));
    }
    timing.stallUntil(simulation.now() + nanos);
  }

  /// Heals the machine except for its disk, which stays full or stalled permanently.
  void breakDiskPermanently(boolean isFull) {
    machine.heal();
    Marks marks = simulation.marks();
    marks.hit(isFull ? NodeCoverage.LEFT_WITH_FULL_DISK : NodeCoverage.LEFT_WITH_STALLED_DISK);
    if (isFull) {
      machine.disk().full(true);
    } else {
      timing.stallUntil(Long.MAX_VALUE / 2);
    }
  }

  /// Ends any disk stall. A process pause still lasts its full duration.
  void end() {
    timing.endStall();
  }
}
