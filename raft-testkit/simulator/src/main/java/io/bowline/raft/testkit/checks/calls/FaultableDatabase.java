package io.bowline.raft.testkit.checks.calls;

import io.bowline.raft.SyncableState;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.service.Replica;

/// A database around a node's state machine, as the faults and checks of a run see it. A run has
/// one only if its `RunExtension` supplies it.
public interface FaultableDatabase<C, R> extends SyncableState {
  /// Which calls fail in a corrupt database. Corruption lasts until [#replaceDamagedDatabase].
  public enum Corruption {
    /// A cold block: queries, snapshots and scans fail, but no command reads it.
    TABLE,
    /// A block of the node's records, which only [#stored] reads.
    RECORDS,
    /// A compaction has read a corrupt block, so every write and sync fails too.
    MERGE,
    /// Like [#MERGE], but the device failed the read.
    BAD_SECTOR
  }

  /// Returns this database with the timers, queries and other interfaces of its state machine.
  Replica<C, R> withAllInterfaces();

  /// Corrupts the database. `check` runs just before the node discards it.
  void corrupt(Corruption kind, Runnable check);

  /// Fails batches and reopenings with `EIO` until the action runs, or the files are new.
  Runnable failReads(Runnable check);

  /// Whether the database is corrupt, or seems so to its node.
  boolean isCorrupt();

  boolean failsQueries();

  /// Fills or frees the database's disk. Batches still fit, but syncs fail.
  void setFull(boolean full);

  /// Starts or ends a shortage in which writes stop the database, and reopening it fails.
  void setLacksDescriptors(boolean lacks);

  boolean hasStopped();

  /// Loses some of the newest unsynced transactions, and returns whether it lost any.
  boolean powerCut(Prng random);
}
