package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.disk.DiskLayout;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.engine.Marks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Checks one node's storage calls, across restarts.
///
/// The node must write no term, vote or entry before bootstrap completes. The term never decreases,
/// a vote never changes within a term, and a term is durable before its entries are written
/// (durability.md rule O2). Entries are written once and without gaps, and the commit index stored
/// with them covers only durable entries (durability.md rule O5). Each restart must recover a state
/// that the [DurableStateModel] allows.
public final class StorageChecks {
  /// Upper bound on the time to pass work from one of a node's executors to another.
  private static final long HAND_OFF_NANOS = 500_000_000L;

  /// A term above this value indicates that the node accepted a corrupted term from a message.
  /// Elections never get this far, and a node must ignore any term more than 2^32 above its own.
  private static final long MAX_TERM = 1L << 33;

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final SimulatedDisk disk;
  private final DiskLayout layout;
  private final int slot;
  private final DurableStateModel durable;
  private final Marks marks;
  private LogTermModel log = new LogTermModel();
  private long largestBatch;
  private long appendedAt;
  private long storedAt;
  private long cachedAt;
  private long cachedIndex;
  private long cachedBytes;
  private boolean failed;
  private boolean syncing;
  private final WriteOrderChecks writes;
  private final MembershipLogChecks memberships;
  private final BootCounterChecks bootCounter = new BootCounterChecks();
  private final LogBlockMetadataChecks hints;
  private final SnapshotChecks snapshots;
  private final UnstoredEntryChecks unstored;
  private @Nullable Identity identity;

  public StorageChecks(
      Simulation simulation,
      ProtocolChecks protocol,
      SimulatedDisk disk,
      DiskLayout layout,
      int slot) {
    this.layout = layout;
    this.simulation = simulation;
    this.protocol = protocol;
    this.disk = disk;
    this.slot = slot;
    this.durable = new DurableStateModel(disk, layout);
    this.marks = simulation.marks();
    this.writes = new WriteOrderChecks(simulation, disk, layout, durable, slot);
    this.memberships = new MembershipLogChecks(simulation, protocol, slot, layout.sharesLog());
    this.hints = new LogBlockMetadataChecks(simulation, disk, layout, slot);
    this.snapshots = new SnapshotChecks(protocol, disk, slot);
    this.unstored = new UnstoredEntryChecks(protocol, slot);
    durable.startObserving();
    disk.beforeSnapshotPublished(this::checkPublication);
  }

  /// A snapshot may be written before the log has its entries, but only under a temporary name.
  private void checkPublication(Path file) {
    if (identity != null
        && !isDown()
        && file.startsWith(layout.snapshotDirectory(identity.incarnation()))) {
      long index = Long.parseLong(file.getFileName().toString().split("-", 2)[0]);
      unstored.requireStored(index, "publishes a snapshot");
    }
  }

  /// Returns the state that the node would recover after a power cut.
  public DurableStateModel durable() {
    return durable;
  }

  /// Returns the log as submitted to storage, including entries that are not yet durable.
  public LogTermModel log() {
    return log;
  }

  /// Whether the node's process has ended and no new process has recovered from its disk yet.
  boolean isDown() {
    return durable.isDown();
  }

  /// Whether a write or fsync has failed since the last start, after which the node must stop
  /// sending.
  boolean hasFailed() {
    return failed;
  }

  public LogBlockMetadataChecks hints() {
    return hints;
  }

  public UnstoredEntryChecks unstored() {
    return unstored;
  }

  public BootCounterChecks bootCounter() {
    return bootCounter;
  }

  /// Returns the replica's incarnation (the ID of its data directory), or `null` before the first
  /// start.
  @Nullable Incarnation incarnation() {
    return identity == null ? null : identity.incarnation();
  }

  /// Returns the boot ID, which identifies the replica's latest start, or `null` before the first
  /// start.
  @Nullable BootId bootId() {
    return identity == null ? null : identity.current();
  }

  /// Whether the ID identifies the replica's current start or one of the earlier starts recorded on
  /// its disk.
  boolean hasBootId(BootId bootId) {
    return identity != null && identity.holds(bootId);
  }

  /// Returns the latest membership in the node's log, or `null` before bootstrap.
  public @Nullable Membership effectiveMembership() {
    return protocol.members().effectiveAt(log, log.last());
  }

  /// Returns the replica's finished snapshot files, oldest first.
  public List<SimulatedFile> snapshotFiles() {
    if (identity == null) {
      return List.of();
    }
    Path directory = layout.snapshotDirectory(identity.incarnation());
    return disk.list(directory).stream()
        .filter(name -> name.endsWith(".snapshot"))
        .map(name -> Objects.requireNonNull(disk.fileAt(directory.resolve(name))))
        .toList();
  }

  /// Also checks that compaction keeps a second snapshot to fall back on. Not for a run with disk
  /// faults, because a repair deletes that snapshot.
  public void requireFallbackSnapshot() {
    snapshots.requireFallback();
  }

  public SyncedPositionChecks syncedPosition() {
    return snapshots.syncedPosition();
  }

  public WriteOrderChecks writes() {
    return writes;
  }

  public void crashed(boolean lossy) {
    durable.crashed(lossy);
    writes.crashed();
    cachedBytes = 0; // the last size may include entries whose write never ended
    syncing = false;
  }

  /// Records that a rebuild has replaced the replica with an empty one.
  public void rebuilt() {
    durable.replaced(new LogTermModel(), Ballot.NONE);
    // A rebuild opens the new replica once to create it.
    bootCounter.onStartAttempt();
  }

  void opened(RaftStorage storage) {
    failed = false;
    syncing = false;
    writes.opened();
    LogTermModel recovered = snapshots.withCompactedPrefix(storage.log());
    String wrong =
        durable.checkRecovery(recovered, storage.log().before(), storage.ballot(), marks);
    if (wrong != null) {
      throw fail("RECOVERED_LOG", wrong);
    }
    protocol.recovered(slot, recovered, storage.ballot().term());
    unstored.opened();
    log = recovered;
    largestBatch = 0;
    cachedIndex = -1;
    protocol.resourceLimits().resetUncommitted(slot);
    Identity found = storage.identity();
    String uncounted = bootCounter.checkOnOpen(found, disk.counts().replaced);
    if (uncounted != null) {
      throw fail("STARTS_COUNTED", uncounted);
    }
    hints.opened(found.incarnation());
    durable.setOwner(found.incarnation());
    identity = found;
    protocol.peerBootIds().opened(slot, storage.remembered());
    protocol.bootstrap().opened(slot, found.incarnation());
    protocol.onBootstrapSaved(slot, found.founding());
    snapshots.opened(storage);
    memberships.opened(recovered, storage.log());
  }

  /// Checks that the recovered state is durable, by recovering it again without the page cache
  /// (durability.md rule D-h).
  public void requireDurableRecovery(StorageOptions options) {
    try {
      RaftStorage twin =
          layout
              .openOffline(
                  disk.durableCopy(new Prng(1)).mount(), Names.id(slot), options, new Prng(3))
              .resume(Names.CLUSTER, Names.GROUP, Names.id(slot), new Prng(2));
      if (!snapshots.withCompactedPrefix(twin.log()).isSameAs(durable.log())
          || !durable.mayBeRead(twin.ballot())) {
        throw fail(
            "RECOVERED_IS_DURABLE",
            "recovered "
                + durable.log()
                + " and "
                + durable.ballot()
                + ", but the disk holds "
                + twin.log().runs()
                + " and "
                + twin.ballot());
      }
    } catch (StorageException e) {
      throw fail("RECOVERED_IS_DURABLE", "recovery fails without the page cache: " + e);
    }
  }

  private SimulationFailure fail(String check, String what) {
    return simulation.failure(check, "n" + (slot + 1) + ": " + what);
  }

  /// Records how many bytes of recent log entries the node cached in memory when it had applied
  /// `index`.
  void recordCacheSize(long index, long bytes) {
    hints.applied(index);
    cachedIndex = index;
    recordCacheSize(bytes);
  }

  /// Records a later size of that cache, which shrinks when the log stores applied entries.
  public void recordCacheSize(long bytes) {
    cachedAt = simulation.now();
    cachedBytes = bytes;
  }

  /// Returns the bytes of the largest batch written since the last start.
  public long largestBatch() {
    return largestBatch;
  }

  /// Returns the last reported size of the node's in-memory cache of recent log entries.
  public long cachedBytes() {
    return cachedBytes;
  }

  /// Checks the last reported size of the node's entry cache against its limit. The check is
  /// skipped if any entry was still waiting to become durable, because such entries cannot be
  /// evicted.
  public void checkTailCache() {
    long quiet = simulation.now() - HAND_OFF_NANOS;
    long since = Math.max(cachedAt, storedAt);
    boolean idle = !writes.isBusy() && !syncing && appendedAt < cachedAt && since < quiet;
    if (idle && cachedIndex == log.last() && protocol.persistence().isAwakeSince(slot, cachedAt)) {
      protocol.resourceLimits().checkTailCache(slot, cachedBytes, largestBatch);
    }
  }

  /// A write to a metadata file other than the log and the term-and-vote file.
  interface MetadataWrite {
    void write() throws StorageException;
  }

  void writeMetadata(MetadataWrite call) throws StorageException {
    durable.setWritingMetadata(true);
    try {
      call.write();
    } finally {
      durable.setWritingMetadata(false);
    }
  }

  /// Records that the node has durably saved its progress in bootstrapping the group.
  void onBootstrapSaved(Founding next) {
    protocol.onBootstrapSaved(slot, next);
  }

  /// Records that the node has durably saved the ID of a peer's latest start.
  void onPeerBootIdSaved(Incarnation directory, BootId bootId) {
    protocol.peerBootIds().onBootIdSaved(slot, directory, bootId);
  }

  /// Checks that a replica is fenced (barred from the group as an outdated copy) only if its disk
  /// was really replaced or corrupted.
  void fenced() {
    marks.hit(LogCoverage.COPY_FENCED);
    if (!protocol.isCorrupted(slot)) {
      throw fail(
          "COPY_FENCED",
          "was barred from the group as a restored copy, but its disk was never replaced");
    }
  }

  private void requireBootstrapped(String what) {
    if (!protocol.bootstrap().isComplete(slot)) {
      throw fail("FOUNDED_FIRST", "wrote " + what + " before completing bootstrap");
    }
  }

  Completion onSaveBallot(Ballot ballot, Completion done) {
    requireBootstrapped("its term and vote");
    if (ballot.term() > MAX_TERM) {
      throw fail("TERM_BURNT", "entered an impossibly high term: " + ballot);
    }
    Ballot before = durable.ballot();
    if (ballot.term() < before.term()
        || (ballot.term() == before.term()
            && before.votedFor() != null
            && !before.votedFor().equals(ballot.votedFor()))) {
      throw fail(
          "MONOTONIC_BALLOT",
          "lowered its term or changed its vote, from " + before + " to " + ballot);
    }
    marks.hitIf(ballot.votedFor() == null, LogCoverage.BALLOT_WITHOUT_VOTE);
    boolean entered = ballot.term() == before.term() && before.votedFor() == null;
    marks.hitIf(entered, LogCoverage.VOTE_IN_TERM_ENTERED_BEFORE);
    durable.beginWrite(ballot);
    return writes.beginWrite(recordingResult(done), List.of(), LogCoverage.BALLOT_WRITE_FAILED);
  }

  Completion onAppend(List<EntryBatch> batches, long commitIndex, Completion done) {
    if (commitIndex > durable.log().last()) {
      throw fail(
          "HINTS_ARE_DURABLE",
          "commit hint " + commitIndex + " is beyond the durable log " + durable.log());
    }
    long required = Math.min(unstored.requiredIndex(hints.applied()), durable.log().last());
    hints.checkCommitHint(commitIndex, required, snapshots::hasSnapshotAt);
    requireBootstrapped("entries");
    for (EntryBatch batch : batches) {
      if (!batch.isEmpty()) {
        requireBallotFirst(batch.last());
        onAppend(batch);
      }
    }
    durable.beginWrite(batches);
    return writes.beginWrite(recordingResult(done), batches, LogCoverage.LOG_WRITE_FAILED);
  }

  void compactAndCheck(RaftStorage storage, long upTo) {
    // This call makes the model of the durable log catch up with the disk, which must happen
    // before compaction deletes files.
    durable.log();
    snapshots.compactAndCheck(storage, upTo);
  }

  /// Checks a snapshot installation that discards the entire log.
  Completion onInstall(SnapshotMeta snapshot, Completion done) {
    log = snapshots.onInstall(snapshot, log, snapshotFiles());
    protocol.time().reset(slot);
    memberships.installed(snapshot.membership());
    durable.resetToSnapshot(log);
    return writes.beginWrite(recordingResult(done), List.of(), LogCoverage.LOG_WRITE_FAILED);
  }

  Completion onSync(Completion done) {
    durable.detachCurrentWrite();
    syncing = true;
    return failure -> {
      syncing = false;
      // Update the time of the last append, because any appends that were queued behind this sync
      // start now.
      appendedAt = simulation.now();
      marks.hitIf(failure != null, LogCoverage.SYNC_FAILED);
      recordingResult(done).completed(failure);
    };
  }

  /// Records that the storage has failed, possibly in a write of another group.
  void onFailure() {
    failed = true;
  }

  void onClose() {
    durable.detachCurrentWrite();
  }

  /// Returns the node's current term as stored on its disk. It cannot be inferred from the entries
  /// being written, because a later leader may send the node entries of older terms, even ones that
  /// the node itself created (Raft paper, section 5.4.2).
  long term() {
    return durable.ballot().term();
  }

  private void requireBallotFirst(EntryId last) {
    if (last.term() > durable.ballot().term()) {
      throw fail(
          "BALLOT_FIRST",
          "wrote entry " + last + ", but its durable term and vote are " + durable.ballot());
    }
  }

  private void onAppend(EntryBatch batch) {
    long first = batch.firstIndex();
    if (first > log.last() + 1) {
      throw fail("LOG_WITHOUT_GAP", "writing index " + first + " leaves a gap after " + log);
    }
    if (first <= log.last()) {
      protocol.checkTruncation(slot, first, log, batch);
      if (log.termAt(first) == batch.termAt(first)) {
        throw fail(
            "WRITTEN_ONCE",
            "entry "
                + first
                + "@"
                + batch.termAt(first)
                + " is written again although the log already contains it");
      }
      memberships.truncated(first);
    }
    long prevTerm = log.termAt(first - 1);
    EntryBatch.Cursor cursor = batch.cursor();
    while (cursor.next()) {
      protocol.entry(cursor, prevTerm);
      prevTerm = cursor.term();
    }
    for (EntryBatch.MembershipAt at : batch.memberships()) {
      memberships.onAppend(at, term());
    }
    protocol.time().onAppend(slot, batch);
    log.append(batch.termRuns());
    largestBatch = Math.max(largestBatch, batch.byteLength());
    appendedAt = simulation.now();
    if (protocol.isLeader(slot, term())) {
      protocol.resourceLimits().appended(slot, batch, protocol.commitIndex());
    }
    notifyObserver();
  }

  private void notifyObserver() {
    if (simulation.isObserved()) {
      RunObserver observer = simulation.observer();
      observer.log(simulation.now(), slot, log.last(), log.lastTerm(), durable.log().last());
    }
  }

  /// Wraps a completion to record the write's result before the node sees it.
  private Completion recordingResult(Completion done) {
    return failure -> {
      storedAt = simulation.now();
      failed |= failure != null;
      if (failure != null) {
        boolean led = protocol.isLeader(slot, marks.newestTerm);
        marks.hit(led ? LogCoverage.FORCE_FAILED_ON_LEADER : LogCoverage.FORCE_FAILED_ON_FOLLOWER);
      }
      notifyObserver();
      done.completed(failure);
    };
  }
}
