package io.bowline.raft.testkit.cluster;

import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// A disk image that can be installed in a machine, with the contents that the checks expect.
///
/// @param log the log that recovery should find
/// @param vote the term and vote that recovery should find
public record DiskCopy(SimulatedDisk disk, LogTermModel log, Ballot vote) {
  /// Copies the durable contents of a machine's disk.
  public static DiskCopy of(Cluster cluster, int slot) {
    return of(cluster, slot, cluster.node(slot).disk().durableCopy(new Prng(0)));
  }

  /// Copies a machine's disk including unsynced data.
  public static DiskCopy includingUnsynced(Cluster cluster, int slot) {
    return of(cluster, slot, cluster.node(slot).disk().cachedCopy(new Prng(0)));
  }

  private static DiskCopy of(Cluster cluster, int slot, SimulatedDisk copy) {
    DurableStateModel durable = cluster.protocol().node(slot).durable();
    return new DiskCopy(copy, durable.log().copy(), durable.ballot());
  }

  /// Copies a disk for installation in a different machine, which must reject it.
  public static DiskCopy forAnotherNode(Cluster cluster, int slot) {
    return new DiskCopy(of(cluster, slot).disk(), new LogTermModel(), Ballot.NONE);
  }

  /// Copies a machine's data directory and gives the copy a new ID (incarnation), keeping its log
  /// (identity.md rule 16). Returns null if the node is down, a write is in progress or the storage
  /// refuses the new ID.
  static @Nullable DiskCopy renewed(Cluster cluster, int slot, Prng random) {
    DurableStateModel durable = cluster.protocol().node(slot).durable();
    if (cluster.node(slot).node() == null || !durable.isFullyDurable()) {
      return null;
    }
    DiskCopy copy = of(cluster, slot);
    try {
      cluster.layout().renew(copy.disk().process(), random);
    } catch (IOException _) {
      return null;
    }
    return new DiskCopy(copy.disk(), copy.log(), new Ballot(copy.log().lastTerm(), null));
  }

  /// Returns an empty disk.
  public static DiskCopy empty() {
    SimulatedDisk empty = new SimulatedDisk(new Prng(0), SimulatedDisk.IMMEDIATE_FSYNC);
    return new DiskCopy(empty, new LogTermModel(), Ballot.NONE);
  }

  /// Replaces a machine's disk with this image and tells the checks that its previous data is lost.
  public void installIn(Cluster cluster, int slot) {
    put(cluster, slot);
    cluster.protocol().replaced(slot);
    cluster.protocol().markCorrupted(slot);
    cluster.node(slot).script().onDiskReplaced();
  }

  /// Replaces a machine's disk before bootstrap completes, when no acknowledged data can be lost.
  public void installBeforeBootstrap(Cluster cluster, int slot) {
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
