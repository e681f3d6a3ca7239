package io.bowline.raft.testkit.cluster;

import io.bowline.raft.testkit.disk.DiskTiming;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Simulation;

/** For how long a machine's process gets no turn, and its disk completes no force. */
final class PauseDurations {
  private final Cluster cluster;
  private final Simulation simulation;
  private final SimulatedNode machine;
  private final DiskTiming timing;
  private long pausedUntil;

  PauseDurations(Cluster cluster, SimulatedNode machine, DiskTiming timing) {
    this.cluster = cluster;
    this.simulation = cluster.simulation();
    this.machine = machine;
    this.timing = timing;
  }

  long pausedUntil() {
    return pausedUntil;
  }

  /** Whether process, disk or clock stand still. */
  boolean isOn() {
    long now = simulation.now();
    return pausedUntil > now || machine.clock().standsUntil() > now || isStalled();
  }

  /** Whether its disk completes no force now. */
  boolean isStalled() {
    return timing.isStalledAt(simulation.now());
  }

  /** Its process gets no turn for so long; its clock goes on. */
  void pause(long nanos) {
    Life life = machine.life();
    if (life == null) {
      return;
    }
    int slot = machine.slot();
    pausedUntil = Math.max(pausedUntil, simulation.now() + nanos);
    boolean led = machine.leads();
    simulation.marks().hitIf(led, NodeCoverage.LEADER_PAUSED);
    long term = simulation.marks().newestTerm;
    life.pauseUntil(pausedUntil);
    cluster.frozen(slot, nanos);
    cluster.protocol().promises().paused(slot, pausedUntil);
    machine.tell("paused");
    simulation.world(pausedUntil, slot, "resumes", () -> resumed(led, term));
  }

  /** A process starts: the machine runs, and so does its clock. */
  void started() {
    if (simulation.now() < pausedUntil) {
      pausedUntil = simulation.now();
      machine.clock().goOn(pausedUntil);
    }
  }

  private void resumed(boolean led, long term) {
    machine.tell("resumed");
    boolean over = led && simulation.marks().newestTerm > term;
    simulation.marks().hitIf(over, NodeCoverage.LEADER_PAUSED_PAST_ITS_TERM);
  }

  /** Its disk completes no force for so long. */
  void stall(long nanos) {
    boolean led = machine.leads();
    long patience = machine.settings().electionTimeoutNanos();
    if (nanos > patience) {
      simulation.marks().hit(led ? NodeCoverage.LEADER_STALLED : NodeCoverage.FOLLOWER_STALLED);
      simulation.world(
          simulation.now() + nanos,
          machine.slot(),
          "stall over",
          () ->
              simulation
                  .marks()
                  .hitIf(led && !machine.leads(), NodeCoverage.LEADER_STEPPED_DOWN_STALLED));
    }
    timing.stallUntil(simulation.now() + nanos);
  }

  /** From now on its disk has no room, or completes no force; all else of it is whole. */
  void talksOn(boolean isFull) {
    machine.heal();
    Marks marks = simulation.marks();
    marks.hit(isFull ? NodeCoverage.LEFT_WITH_FULL_DISK : NodeCoverage.LEFT_WITH_STALLED_DISK);
    if (isFull) {
      machine.disk().full(true);
    } else {
      timing.stallUntil(Long.MAX_VALUE / 2);
    }
  }

  /** Its disk is as fast as it was. */
  void end() {
    timing.stallUntil(0);
  }
}
