package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.coverage.SnapshotCoverage;
import io.bowline.raft.testkit.disk.DiskLayout;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The log, term and vote that a node would recover after a power cut at this moment. A write is
/// durable once all its sectors and its files' directory entries are on the simulated disk,
/// regardless of what the storage reported to the node. The cost of tracking is proportional to the
/// amount written.
public final class DurableStateModel {
  /// Number of recently written, durable byte ranges to remember. The simulator picks from them
  /// when it corrupts the disk.
  private static final int MAX_REGIONS = 64;

  /// Maximum number of log blocks in one disk page. Each block occupies at least one sector.
  private static final int BLOCKS_IN_A_PAGE = SimulatedFile.PAGE / SimulatedFile.SECTOR;

  /// A byte range written by one storage call.
  private record Region(SimulatedFile file, long from, long to) {}

  /// One storage call, which writes either the term and vote or log entries.
  private static final class Write {
    private final @Nullable Ballot ballot;
    private final List<TermRun> runs;
    private final long bytes;
    private final List<Region> regions = new ArrayList<>();
    private long writtenBytes;

    /// The offset at which the latest disk write of the last region ended.
    private long writtenTo;

    Write(@Nullable Ballot ballot, List<TermRun> runs, long bytes) {
      this.ballot = ballot;
      this.runs = runs;
      this.bytes = bytes;
    }

    /// Returns the last region if the log writes it in pieces, and some are still missing.
    @Nullable Region unfinishedRegion() {
      Region last = regions.isEmpty() ? null : regions.getLast();
      return last != null && writtenTo < last.to() ? last : null;
    }

    /// Whether recovery could read this write from the page cache. The term and vote are stored in
    /// two copies, and are readable once the first is written.
    boolean isReadable() {
      return ballot == null
          ? writtenBytes >= bytes && unfinishedRegion() == null
          : !regions.isEmpty();
    }

    /// Whether all bytes are in the page cache, including every copy of the term and vote
    /// (durability.md rule F5).
    boolean isComplete(int ballotCopies) {
      return ballot == null ? isReadable() : regions.size() >= ballotCopies;
    }
  }

  /// The log just before a truncation, and the number of durable log writes at that time.
  private record Overwritten(long writes, LogTermModel log) {}

  private final SimulatedDisk disk;
  private final DiskLayout layout;
  private final int ballotCopies;
  private final ArrayDeque<Overwritten> overwritten = new ArrayDeque<>();
  private final ArrayDeque<Write> pending = new ArrayDeque<>();
  private final List<Region> durableRegions = new ArrayList<>();
  private @Nullable Write current;
  private @Nullable Incarnation owner;
  private LogTermModel log = new LogTermModel();
  private Ballot ballot = Ballot.NONE;
  private long logWrites;
  private boolean mayHaveLost;
  private boolean down;
  private boolean writingMetadata;
  private boolean ballotCorrupted;
  private boolean tailMayBeCorrupt;
  private boolean lostTail;

  public DurableStateModel(SimulatedDisk disk, DiskLayout layout) {
    this.disk = disk;
    this.layout = layout;
    this.ballotCopies = Math.max(1, layout.ballotFiles().size());
  }

  /// Sets the replica whose writes the model follows.
  public void setOwner(Incarnation replica) {
    owner = replica;
  }

  /// Starts observing writes to the simulated disk. Writes to snapshot files are ignored, because
  /// this model is told directly when a snapshot is installed.
  public void startObserving() {
    Path snapshots = Names.DIRECTORY.resolve(SnapshotFiles.DIRECTORY);
    Path setAside = Names.DIRECTORY.resolve("set-aside");
    // The scrubber and a rebuild write metadata while a storage call is in progress.
    String identity = Names.DIRECTORY.resolve("identity").toString();
    String peers = Names.DIRECTORY.resolve("peers").toString();
    disk.watch(
        path ->
            path.startsWith(Names.DIRECTORY)
                && !path.startsWith(snapshots)
                && !path.startsWith(setAside)
                && !path.toString().startsWith(identity)
                && !path.toString().startsWith(peers),
        this::wrote);
  }

  public void beginWrite(Ballot next) {
    beginWrite(new Write(next, List.of(), 0));
  }

  public void beginWrite(List<EntryBatch> batches) {
    List<TermRun> runs = new ArrayList<>();
    long bytes = 1;
    for (EntryBatch batch : batches) {
      runs.addAll(batch.termRuns());
      bytes += batch.byteLength();
    }
    beginWrite(new Write(null, runs, bytes));
  }

  private void beginWrite(Write write) {
    current = write;
    pending.add(write);
  }

  /// Replaces the log with the entries covered by a durable snapshot.
  public void resetToSnapshot(LogTermModel snapshot) {
    applyDurableWrites();
    replaced(snapshot, ballot);
  }

  /// Stops attributing disk writes to the previous storage call.
  public void detachCurrentWrite() {
    current = null;
  }

  /// Sets whether the current disk writes are identity or peer metadata, which this model ignores.
  public void setWritingMetadata(boolean now) {
    writingMetadata = now;
  }

  /// Attributes a written byte range to the current storage call.
  void wrote(SimulatedFile file, long from, long to, long bytes) {
    if (tryContinueBlock(file, from, to, bytes) || to == from) {
      return;
    }
    // The log reuses old files by rewriting them from the start, so forget the byte ranges
    // recorded for this file's earlier contents.
    durableRegions.removeIf(before -> before.file() == file && before.from() >= from);
    if (layout.sharesLog()) {
      // Catch up now, because the cleaner may delete a segment at any time after a write.
      applyDurableWrites();
    }
    // A blocking write to a shared log takes the queued writes along, so it cannot be ignored.
    if (current != null && owner != null && (!writingMetadata || layout.sharesLog())) {
      long end = layout.endOfOwnWrite(file, from, to, owner, current.ballot);
      if (end > from) {
        current.regions.add(new Region(file, from, end));
        current.writtenBytes += bytes;
        current.writtenTo = from + bytes;
      }
    }
  }

  /// Counts a further piece of a block in full, because an entry may hold any bytes, such as zeros.
  ///
  /// @return false if no block of this file is unfinished
  private boolean tryContinueBlock(SimulatedFile file, long from, long to, long bytes) {
    Region begun = current == null ? null : current.unfinishedRegion();
    if (current == null || owner == null || begun == null || begun.file() != file) {
      return false;
    }
    if (to > Math.max(from, begun.to())) { // Another block may start in this piece.
      long end = layout.endOfOwnWrite(file, begun.to(), to, owner, /* ballot= */ null);
      current.regions.set(current.regions.size() - 1, new Region(file, begun.from(), end));
    }
    current.writtenBytes += from + bytes - current.writtenTo;
    current.writtenTo = from + bytes;
    return true;
  }

  public LogTermModel log() {
    applyDurableWrites();
    return log;
  }

  public Ballot ballot() {
    applyDurableWrites();
    return ballot;
  }

  /// Whether recovery may return this term and vote. The value of an unfinished write is allowed
  /// too: it is stored in two copies, and the first may already be on disk (durability.md rule F5).
  public boolean mayBeRead(Ballot read) {
    applyDurableWrites();
    return read.equals(ballot) || pending.stream().anyMatch(write -> read.equals(write.ballot));
  }

  private void applyDurableWrites() {
    if (down) {
      // Do not update the model while the node is down: after a crash no page is dirty, so lost
      // writes would look durable.
      return;
    }
    for (Write first = pending.peek(); first != null && isOnDisk(first); first = pending.peek()) {
      pending.remove();
      markDurable(first);
    }
  }

  private void markDurable(Write write) {
    if (write.ballot == null) {
      durableRegions.addAll(write.regions);
      while (durableRegions.size() > MAX_REGIONS) {
        durableRegions.removeFirst();
      }
    }
    if (write.ballot != null) {
      ballot = write.ballot;
    }
    logWrites += write.runs.isEmpty() ? 0 : 1;
    append(log, write);
    while (!overwritten.isEmpty()
        && overwritten.element().writes() <= logWrites - BLOCKS_IN_A_PAGE) {
      overwritten.remove();
    }
  }

  private void append(LogTermModel to, Write write) {
    if (!write.runs.isEmpty() && write.runs.getFirst().first() <= to.last()) {
      overwritten.add(new Overwritten(logWrites, to.copy()));
    }
    to.append(write.runs);
  }

  private boolean isOnDisk(Write write) {
    if (!write.isComplete(ballotCopies)) {
      return false;
    }
    for (Region region : write.regions) {
      if (!region.file().isOnDisk(region.from(), region.to())
          || !disk.hasDurableName(region.file())) {
        return false;
      }
    }
    return true;
  }

  /// Allows the next recovery to find the log's last page corrupted, as by a torn write.
  public void allowCorruptTail() {
    tailMayBeCorrupt = true;
  }

  /// Whether the recovered log could result from losing blocks in the last disk page of the
  /// expected log. If a lost block had overwritten entries, the old entries reappear.
  private boolean isExplainedByTailLoss(LogTermModel candidate, LogTermModel found) {
    return isPrefixOf(found, candidate)
        || overwritten.stream().anyMatch(before -> isPrefixOf(found, before.log()));
  }

  private boolean isPrefixOf(LogTermModel found, LogTermModel candidate) {
    return found.last() == 0 || candidate.contains(found.last(), found.lastTerm());
  }

  /// Records a crash. Set `lossy` if writes that were not fsynced may be lost.
  public void crashed(boolean lossy) {
    applyDurableWrites();
    mayHaveLost |= lossy;
    current = null;
    down = true;
  }

  /// Resets the model to the contents of a replacement disk.
  public void replaced(LogTermModel held, Ballot vote) {
    pending.clear();
    durableRegions.clear();
    overwritten.clear();
    current = null;
    log = held.copy();
    ballot = vote;
  }

  /// Whether the log has a block whose corruption recovery is sure to detect. The same process must
  /// have written a later block; otherwise recovery would take the damage for a write that a crash
  /// interrupted.
  public boolean canCorruptBlock() {
    applyDurableWrites();
    return durableRegions.size() > 2;
  }

  /// Whether all writes are durable, so that the page cache and the disk agree.
  public boolean isFullyDurable() {
    applyDurableWrites();
    return pending.isEmpty();
  }

  /// Asks whether a fault may corrupt the file that holds the term and vote. Returns true at most
  /// once, and only while the node is running and not writing that file.
  public boolean tryReserveBallotCorruption() {
    applyDurableWrites();
    boolean isFullyDurable =
        !down && !ballotCorrupted && pending.stream().noneMatch(w -> w.ballot != null);
    ballotCorrupted |= isFullyDurable;
    return isFullyDurable;
  }

  /// Corrupts a durable block. Mode 0 flips bits in one byte, 1 zeroes the block, and 2 overwrites
  /// it with the newest block.
  public void corruptBlock(int mode, Prng random) {
    Region place = durableRegions.get(random.nextInt(durableRegions.size() - 2));
    Region other = durableRegions.getLast();
    if (mode == 0) {
      long at = place.from() + random.nextLong(place.to() - place.from());
      place.file().damage(at, new byte[] {(byte) (1 + random.nextInt(255))}, true);
    } else {
      byte[] bytes = new byte[(int) (place.to() - place.from())];
      if (mode == 2) {
        other.file().read(ByteBuffer.wrap(bytes), other.from());
      }
      place.file().damage(place.from(), bytes, false);
    }
  }

  /// Simulates a misdirected write: zeroes one durable block and writes its bytes over another.
  public void misdirect(Prng random) {
    int from = random.nextInt(durableRegions.size() - 2);
    Region place = durableRegions.get(from);
    int onto = random.nextInt(durableRegions.size() - 2);
    Region other = durableRegions.get(onto);
    byte[] bytes = new byte[(int) (place.to() - place.from())];
    place.file().read(ByteBuffer.wrap(bytes), place.from());
    place.file().damage(place.from(), new byte[bytes.length], false);
    // Do not write past the end of the target block, because the newest block may follow it and
    // must stay intact.
    if (onto != from) {
      long length = Math.min(bytes.length, other.to() - other.from());
      other.file().damage(other.from(), Arrays.copyOf(bytes, (int) length), false);
    }
  }

  /// Whether any recovery has lost durable entries to a corrupt last page.
  public boolean hasLostTail() {
    return lostTail;
  }

  public boolean isDown() {
    return down;
  }

  private void recordCoverage(LogTermModel found, Ballot vote, Marks marks) {
    if (pending.isEmpty()) {
      return;
    }
    Write first = pending.element();
    boolean noneKept = found.isSameAs(log) && vote.equals(ballot);
    marks.hit(noneKept ? LogCoverage.RECOVERED_ALL_UNFORCED_LOST : LogCoverage.RECOVERED_UNFORCED);
    if (first.ballot != null) {
      boolean kept = vote.equals(first.ballot);
      marks.hit(kept ? LogCoverage.RECOVERED_UNFORCED_BALLOT : LogCoverage.RECOVERED_LOST_BALLOT);
    }
    boolean overwrites = !first.runs.isEmpty() && first.runs.getFirst().first() <= log.last();
    marks.hitIf(overwrites, LogCoverage.RECOVERED_UNFORCED_OVERWRITE);
  }

  /// Checks a recovered state and resets the model to it. Recovery must return the durable state
  /// plus a prefix of the pending writes, and all readable writes if the crash lost nothing.
  /// Alternatively, a durable snapshot from the leader replaces a log that lacks its last entry
  /// (durability.md rule D-i).
  ///
  /// @param before the entry just before the first recovered entry
  /// @return the violation, or `null` if there is none
  public @Nullable String checkRecovery(
      LogTermModel found, EntryId before, Ballot vote, Marks marks) {
    applyDurableWrites();
    recordCoverage(found, vote, marks);
    Ballot known = ballot;
    LogTermModel candidate = log.copy();
    boolean agrees = candidate.isSameAs(found) && known.equals(vote);
    boolean readable = true;
    for (Write write : pending) {
      readable &= write.isReadable();
      if (readable && !mayHaveLost) {
        // Recovery must include this write, because a process crash does not lose the page cache.
        agrees = false;
      }
      known = write.ballot == null ? known : write.ballot;
      append(candidate, write);
      agrees |= candidate.isSameAs(found) && known.equals(vote);
    }
    boolean isInstalled =
        before.index() > 0
            && found.last() == before.index()
            && !candidate.contains(before.index(), before.term());
    marks.hitIf(isInstalled, SnapshotCoverage.RECOVERED_BEFORE_INSTALL);
    agrees |= isInstalled && known.equals(vote);
    lostTail |= !agrees && tailMayBeCorrupt;
    agrees |= tailMayBeCorrupt && isExplainedByTailLoss(candidate, found) && known.equals(vote);
    tailMayBeCorrupt = false;
    String wrong =
        agrees
            ? null
            : "recovered "
                + found
                + " and "
                + vote
                + ", but the durable state is "
                + log
                + " and "
                + ballot
                + ", or with pending writes "
                + candidate
                + " and "
                + known;
    pending.clear();
    durableRegions.clear();
    current = null;
    log = found.copy();
    ballot = vote;
    mayHaveLost = false;
    down = false;
    return wrong;
  }
}
