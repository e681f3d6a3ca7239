package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.LogShape;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Names;
import java.nio.file.Path;
import java.util.List;

/**
 * Checks the snapshots of one node. The checks know each log from its first entry on, also where
 * the node has only the end of it: what went stood for something committed, and is known from
 * there.
 */
final class SnapshotChecks {
  private final ProtocolChecks protocol;
  private final SimulatedDisk disk;
  private final int slot;
  private final Marks marks;

  SnapshotChecks(ProtocolChecks protocol, SimulatedDisk disk, int slot) {
    this.protocol = protocol;
    this.disk = disk;
    this.slot = slot;
    this.marks = protocol.marks();
  }

  /** That log, and what stood before its first entry. */
  LogTermModel whole(LogShape found) {
    LogTermModel whole = upTo(found.before());
    whole.append(found.runs());
    return whole;
  }

  /** Only what is committed may be gone from a log. */
  LogTermModel upTo(EntryId last) {
    LogTermModel runs = new LogTermModel();
    if (last.index() > 0) {
      if (!protocol.committed().holds(last.index(), last.term())) {
        throw protocol.fail(
            "SNAPSHOT_IS_COMMITTED",
            slot,
            "has a snapshot of " + last + ", committed are " + protocol.committed());
      }
      runs.extendFrom(protocol.committed(), last.index());
    }
    return runs;
  }

  /** A start has read that: what the log lacks some snapshot has. */
  void opened(RaftStorage storage) {
    long before = storage.log().before().index();
    marks.hitIf(before > 0, SnapshotCoverage.RECOVERED_COMPACTED);
    protocol.kept().opened(slot, () -> kept(storage));
    requireJoined(storage, before);
  }

  private void requireJoined(RaftStorage storage, long before) {
    List<EntryId> kept = kept(storage);
    protocol.kept().logBegins(slot, before);
    boolean joins = before == 0 || (!kept.isEmpty() && kept.get(0).index() >= before);
    if (!joins && !protocol.isSpoilt(slot) && disk.counts().rotten == 0) {
      throw protocol.fail(
          "SNAPSHOT_JOINS_LOG",
          slot,
          "has a log that begins behind " + before + ", and snapshots of " + kept);
    }
  }

  private static List<EntryId> kept(RaftStorage storage) {
    SnapshotFiles snapshots = storage.snapshots();
    return snapshots == null ? List.of() : snapshots.kept();
  }

  /** The log reaches back to the older one of those that are kept (durability F7). */
  void compacts(RaftStorage storage, long upTo) {
    long before = storage.beginsBehind();
    storage.compact(upTo);
    long now = storage.beginsBehind();
    marks.hitIf(now > before, SnapshotCoverage.LOG_COMPACTED);
    protocol.kept().logBegins(slot, now);
    List<EntryId> kept = kept(storage);
    long oldest = kept.isEmpty() ? 0 : kept.get(kept.size() - 1).index();
    if (now > before && now > oldest) {
      throw protocol.fail(
          "LOG_REACHES_BACK", slot, "compacts its log to " + now + ", snapshots are " + kept);
    }
  }

  /** An install drops a whole log: only one that does not hold what the snapshot stands for. */
  LogTermModel installs(SnapshotMeta snapshot, LogTermModel log) {
    EntryId last = snapshot.last();
    if (log.holds(last.index(), last.term())) {
      throw protocol.fail(
          "SUFFIX_STAYS", slot, "drops " + log + " for a snapshot of " + last + ", which it holds");
    }
    requireDurable();
    marks.hit(SnapshotCoverage.SNAPSHOT_INSTALLED);
    return upTo(last);
  }

  /** durability F7: a power cut takes nothing of a snapshot that has its name. */
  private void requireDurable() {
    Path directory = Names.DIRECTORY.resolve(SnapshotFiles.DIRECTORY);
    for (String name : disk.list(directory)) {
      SimulatedFile file = disk.named(directory.resolve(name));
      if (name.endsWith(".snapshot") && file != null && !file.isOnDisk(0, file.size())) {
        throw protocol.fail(
            "SNAPSHOT_IS_DURABLE", slot, "drops its log, and " + name + " is not on its disk");
      }
    }
  }
}
