package io.bowline.raft.testkit.cluster;

import io.bowline.raft.model.Ballot;
import io.bowline.raft.storage.directory.Renewal;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A disk that may be put into a machine, and what the checks know of it.
 *
 * @param log that a start reads from it
 * @param vote likewise
 */
public record DiskCopy(SimulatedDisk disk, LogTermModel log, Ballot vote) {
  /** What stands on that machine's disk now. */
  public static DiskCopy of(Cluster cluster, int slot) {
    return of(cluster, slot, cluster.node(slot).disk().onDisk(new Prng(0)));
  }

  /** What a process on that machine sees now. */
  public static DiskCopy asSeen(Cluster cluster, int slot) {
    return of(cluster, slot, cluster.node(slot).disk().asSeen(new Prng(0)));
  }

  private static DiskCopy of(Cluster cluster, int slot, SimulatedDisk copy) {
    DurableStateModel durable = cluster.protocol().node(slot).durable();
    return new DiskCopy(copy, durable.log().copy(), durable.ballot());
  }

  /** One that must not be read as its owner's own. */
  public static DiskCopy ofAnother(Cluster cluster, int slot) {
    return new DiskCopy(of(cluster, slot).disk(), new LogTermModel(), Ballot.NONE);
  }

  /**
   * That machine's directory under a new incarnation, with its log (identity 16); null if its
   * process is in a write, or the directory is none that can be renewed.
   */
  static @Nullable DiskCopy renewed(Cluster cluster, int slot, Prng random) {
    DurableStateModel durable = cluster.protocol().node(slot).durable();
    if (cluster.node(slot).node() == null || !durable.rests()) {
      return null;
    }
    DiskCopy copy = of(cluster, slot);
    try {
      Renewal.renew(copy.disk().process(), Names.DIRECTORY, random);
    } catch (IOException refused) {
      return null;
    }
    return new DiskCopy(copy.disk(), copy.log(), new Ballot(copy.log().lastTerm(), null));
  }

  /** Nothing. */
  public static DiskCopy empty() {
    SimulatedDisk empty = new SimulatedDisk(new Prng(0), SimulatedDisk.FORCE_AT_ONCE);
    return new DiskCopy(empty, new LogTermModel(), Ballot.NONE);
  }

  /** It takes the place of that machine's disk: nobody may count on what that one held. */
  public void into(Cluster cluster, int slot) {
    put(cluster, slot);
    cluster.protocol().replaced(slot);
    cluster.protocol().spoilt(slot);
    cluster.node(slot).script().hasAnotherDisk();
  }

  /** The same before anybody was promised anything: nothing is lost. */
  public void intoBeforeFounding(Cluster cluster, int slot) {
    put(cluster, slot);
    cluster.wire().forget(slot);
  }

  private void put(Cluster cluster, int slot) {
    SimulatedNode machine = cluster.node(slot);
    machine.disk().replaceWith(disk);
    cluster.service().discardState(slot);
    machine.checks().durable().replaced(log, vote);
  }
}
