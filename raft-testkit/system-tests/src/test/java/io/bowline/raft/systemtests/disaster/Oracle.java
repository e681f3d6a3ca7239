package io.bowline.raft.systemtests.disaster;

import io.bowline.raft.systemtests.disaster.History.Backup;
import io.bowline.raft.systemtests.disaster.Rows.Row;
import io.bowline.raft.systemtests.disaster.StoredReplica.Block;
import io.bowline.raft.systemtests.disaster.StoredReplica.Entry;
import io.bowline.raft.systemtests.disaster.StoredReplica.Snapshot;
import io.bowline.raft.systemtests.disaster.Topology.Directory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/// Computes how many of one group's writes each [Verdict] requires.
///
/// The oracle knows what a recovery cannot: the undamaged files, the damage, and which writes were
/// committed. It pairs each intact state with each log that may continue it, and calls no reader of
/// Bowline.
final class Oracle {
  /// A database stores its applied index under this key, at offset 2 of a value of this size.
  private static final byte[] POSITION_KEY = {0};

  private static final int POSITION_BYTES = 58;

  /// The committed entries of a replica or of the archive.
  ///
  /// @param intact the indexes whose bytes are intact
  /// @param damaged the indexes whose bytes are not
  /// @param usable the intact indexes that the runbook counts
  /// @param trustedUpTo later entries may have been overwritten by a block whose header is lost
  /// @param snapshot the index of the replica's newest intact snapshot, or 0
  private record Log(
      Set<Long> intact, Set<Long> damaged, Set<Long> usable, long trustedUpTo, long snapshot) {
    long reach(long from) {
      long index = from;
      while (usable.contains(index + 1)) {
        index++;
      }
      return index;
    }
  }

  private final Damage damage;
  private final History history;
  private final String group;
  private final List<Row> writes;

  /// The highest index that each verdict requires.
  private final Map<Verdict, Long> required = new EnumMap<>(Verdict.class);

  /// The changes of term across a lost block of a host directory, at which a salvage may cut a log.
  /// They are the usual reason for [Verdict#SHORT], and serve only to explain it.
  private final List<String> doubtfulTermChanges = new ArrayList<>();

  private boolean hasUntraceableCut;

  Oracle(Damage damage, String group) throws IOException {
    this.damage = damage;
    this.history = damage.history;
    this.group = group;
    this.writes = history.writes().get(group);

    // Any log can continue these: the empty state, the databases and the backups.
    List<Long> states = new ArrayList<>(List.of(0L));
    List<Log> logs = new ArrayList<>();
    Log archive = readArchive();
    for (Backup backup : history.backups()) {
      if (backup.group().equals(group) && !damage.hits(backup.file())) {
        states.add(backup.index());
        if (backup.file().startsWith(Topology.ARCHIVE)) {
          require(Verdict.EDGE, archive.reach(backup.index()));
        }
      }
    }
    // A sole voter has stored every entry of a backup, and of the archive that continues one.
    long backedUp = Math.max(Collections.max(states), required.getOrDefault(Verdict.EDGE, 0L));
    long owed = history.topology().voters() == 1 ? backedUp : 0;
    for (String node : damage.survivingNodes()) {
      Directory directory = history.topology().directory(node, group);
      states.add(appliedIndex(damage.root.resolve(directory.database(group))));
      StoredReplica replica = StoredReplica.readAll(history.root(), directory).get(group);
      if (replica != null) {
        logs.add(readReplica(directory, replica));
        Optional<Block> cut = damage.firstZeroedIn(directory.log());
        hasUntraceableCut |=
            cut.isPresent()
                && owed <= replica.highestIndexBefore(cut.get())
                && !leavesTrace(directory, cut.get());
      }
    }
    for (long state : states) {
      require(Verdict.EDGE, state);
      logs.forEach(log -> pair(state, log));
    }
    logs.add(archive);
    requireAll(logs);
  }

  /// Returns whether any file of the host shows that its log went on from the zeroed block.
  private boolean leavesTrace(Directory directory, Block cut) throws IOException {
    for (var stored : StoredReplica.readAll(history.root(), directory).entrySet()) {
      StoredReplica replica = stored.getValue();
      // Even a corrupt snapshot has its index in its name.
      long reached = appliedIndex(damage.root.resolve(directory.database(stored.getKey())));
      for (Snapshot snapshot : replica.snapshots) {
        reached = Math.max(reached, snapshot.index());
      }
      if (reached > replica.highestIndexBefore(cut)) {
        return true;
      }
    }
    return StoredReplica.isProvenElsewhere(history.root(), directory, cut);
  }

  /// Returns whether a surviving log of the group has lost its end without a trace, which deceives
  /// any plan (disaster.md rule 11). An old copy cannot deceive one here, because a history always
  /// writes to a majority of other members too.
  boolean hasUntraceableCut() {
    return hasUntraceableCut;
  }

  /// Also pairs the replica's full snapshots with its log.
  private Log readReplica(Directory directory, StoredReplica replica) {
    // Only a host directory can be salvaged without its identity file.
    boolean opens = directory.isShared() || !damage.hits(directory.log().resolve("identity"));
    List<Block> beforeDamage = replica.blocks.stream().takeWhile(b -> !damage.hits(b)).toList();
    boolean losesHeader = replica.blocks.stream().anyMatch(damage::hitsHeaderOf);
    long commit = beforeDamage.stream().mapToLong(Block::commit).max().orElse(0);
    List<Snapshot> snapshots =
        replica.snapshots.stream().filter(snapshot -> !damage.hits(snapshot.file())).toList();
    Log log =
        new Log(
            new HashSet<>(),
            new HashSet<>(),
            new HashSet<>(),
            losesHeader ? commit : Long.MAX_VALUE,
            snapshots.stream().mapToLong(Snapshot::index).max().orElse(0));
    for (Entry entry : replica.entries.headMap(lastCommitted(replica), true).values()) {
      boolean isIntact = !damage.hits(entry.block());
      (isIntact ? log.intact : log.damaged).add(entry.index());
      if (opens && (directory.isShared() ? isIntact : beforeDamage.contains(entry.block()))) {
        log.usable.add(entry.index());
      }
      if (directory.isShared() && isIntact && changesTermAcrossDamage(replica, entry)) {
        doubtfulTermChanges.add(directory.node() + " after " + (entry.index() - 1));
      }
    }
    for (Snapshot snapshot : snapshots.stream().filter(Snapshot::isFull).toList()) {
      require(Verdict.ALL, snapshot.index());
      if (opens) {
        pair(snapshot.index(), log);
      }
    }
    return log;
  }

  private boolean changesTermAcrossDamage(StoredReplica replica, Entry entry) {
    Entry previous = replica.entries.get(entry.index() - 1);
    if (previous != null) {
      return previous.term() != entry.term() && damage.hitsBetween(previous.block(), entry.block());
    }
    // The record that names the compacted entry may be anywhere in the log.
    return damage.hitsAnyIn(entry.block().file().getParent())
        && replica.snapshots.stream()
            .anyMatch(one -> one.index() == entry.index() - 1 && one.term() != entry.term());
  }

  /// A log that has a committed write also has the committed entries before it.
  private long lastCommitted(StoredReplica replica) {
    long last = 0;
    for (Row write : writes) {
      Entry entry = replica.entries.get(write.index());
      if (entry != null && entry.payload().contains(write.key())) {
        last = write.index();
      }
    }
    return last;
  }

  private Log readArchive() throws IOException {
    Set<Long> intact = new HashSet<>();
    Set<Long> usable = new HashSet<>();
    for (Path segment : Damage.archiveSegments(history.root(), Topology.ARCHIVE)) {
      if (Topology.isArchiveOf(group, segment.getParent())) {
        boolean isPastDamage = false;
        for (Entry entry : StoredReplica.readArchived(history.root(), segment)) {
          isPastDamage |= damage.hits(entry.block());
          if (!damage.hits(entry.block())) {
            intact.add(entry.index());
          }
          if (!isPastDamage) {
            usable.add(entry.index());
          }
        }
      }
    }
    return new Log(intact, Set.of(), usable, Long.MAX_VALUE, 0);
  }

  /// Requires the entries that continue a state, from each verdict that has no excuse.
  private void pair(long state, Log log) {
    long reach = log.reach(state);
    if (reach < log.snapshot) {
      require(Verdict.PROMISED, reach);
    } else if (log.reach(log.snapshot) < reach
        || (log.damaged.contains(state) && state < log.snapshot)) {
      require(Verdict.BEFORE_SNAPSHOT, reach);
    } else {
      require(Verdict.GAP, reach);
      require(Verdict.EDGE, Math.min(reach, Math.max(log.trustedUpTo, log.snapshot)));
    }
  }

  private void requireAll(List<Log> logs) {
    Set<Long> intact = new HashSet<>();
    logs.forEach(log -> intact.addAll(log.intact));
    while (intact.contains(required.get(Verdict.ALL) + 1)) {
      required.merge(Verdict.ALL, 1L, Long::sum);
    }
  }

  /// Requires an index from a verdict, and from all better ones.
  private void require(Verdict worst, long index) {
    for (Verdict verdict : Verdict.values()) {
      if (verdict.compareTo(worst) <= 0) {
        required.merge(verdict, index, Math::max);
      }
    }
  }

  /// Returns 0 unless RocksDB can read every row.
  private static long appliedIndex(Path database) {
    if (!Files.exists(database.resolve("CURRENT"))) {
      return 0;
    }
    RocksDB.loadLibrary();
    String path = database.toString();
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try (Options listing = new Options();
        DBOptions options = new DBOptions()) {
      List<ColumnFamilyDescriptor> families =
          RocksDB.listColumnFamilies(listing, path).stream()
              .map(ColumnFamilyDescriptor::new)
              .toList();
      try (RocksDB db = RocksDB.openReadOnly(options, path, families, handles)) {
        return scanForPosition(db, handles);
      }
    } catch (RocksDBException _) {
      return 0;
    }
  }

  private static long scanForPosition(RocksDB db, List<ColumnFamilyHandle> families)
      throws RocksDBException {
    long index = 0;
    for (ColumnFamilyHandle family : families) {
      try (RocksIterator rows = db.newIterator(family)) {
        for (rows.seekToFirst(); rows.isValid(); rows.next()) {
          if (Arrays.equals(rows.key(), POSITION_KEY) && rows.value().length == POSITION_BYTES) {
            index = ByteBuffer.wrap(rows.value()).order(ByteOrder.LITTLE_ENDIAN).getLong(2);
          }
        }
        rows.status();
      }
    }
    return index;
  }

  /// Returns the number of writes that a verdict requires.
  int requiredWrites(Verdict verdict) {
    long index = required.getOrDefault(verdict, 0L);
    return (int) writes.stream().filter(write -> write.index() <= index).count();
  }

  Verdict judge(int keptWrites) {
    return Arrays.stream(Verdict.values())
        .filter(verdict -> keptWrites >= requiredWrites(verdict))
        .findFirst()
        .orElseThrow();
  }

  @Override
  public String toString() {
    return Arrays.stream(Verdict.values())
            .map(verdict -> verdict + " " + requiredWrites(verdict))
            .toList()
        + (doubtfulTermChanges.isEmpty()
            ? ""
            : ", with doubtful term changes " + doubtfulTermChanges);
  }
}
