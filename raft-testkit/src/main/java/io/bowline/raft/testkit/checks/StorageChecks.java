package io.bowline.raft.testkit.checks;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.SegmentedStorage;
import io.bowline.raft.testkit.checks.coverage.LogCoverage;
import io.bowline.raft.testkit.checks.model.DurableStateModel;
import io.bowline.raft.testkit.checks.model.LogTermModel;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.simulation.Marks;
import io.bowline.raft.testkit.simulation.Names;
import io.bowline.raft.testkit.simulation.Prng;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.Simulation;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks every call of one node to its storage, over all its lives: log matching, the guard of
 * truncations, one completion for each write in their order, and at each start what was recovered
 * against what the disk must have given.
 */
public final class StorageChecks {
  /** Stages are late by less. */
  private static final long HAND_OFF_NANOS = 500_000_000L;

  /** No run has so many elections; who says more than 2^32 above one's own term is not believed. */
  private static final long MOST_TERM = 1L << 33;

  private final Simulation simulation;
  private final ProtocolChecks protocol;
  private final SimulatedDisk disk;
  private final int slot;
  private final DurableStateModel durable;
  private final Marks marks;
  private LogTermModel log = new LogTermModel();
  private long largestBatch;
  private long appendedAt;
  private long cachedAt;
  private long cachedIndex;
  private long cachedBytes;
  private boolean failed;
  private boolean syncing;
  private final WriteOrderChecks writes;
  private final MembershipLogChecks memberships;
  private final BootCounterChecks starts = new BootCounterChecks();
  private final LogHintChecks hints;
  private final SnapshotChecks snapshots;
  private @Nullable Identity identity;

  public StorageChecks(
      Simulation simulation, ProtocolChecks protocol, SimulatedDisk disk, int slot) {
    this.simulation = simulation;
    this.protocol = protocol;
    this.disk = disk;
    this.slot = slot;
    this.durable = new DurableStateModel(disk);
    this.marks = simulation.marks();
    this.writes = new WriteOrderChecks(simulation, disk, durable, slot);
    this.memberships = new MembershipLogChecks(simulation, protocol, slot);
    this.hints = new LogHintChecks(simulation, disk, slot);
    this.snapshots = new SnapshotChecks(protocol, disk, slot);
    durable.looksOn();
  }

  /** {@code disk(n)}. */
  public DurableStateModel durable() {
    return durable;
  }

  /** All that the node has asked to be written. */
  public LogTermModel log() {
    return log;
  }

  /** Whether no process has read this disk since the last one ended. */
  boolean isDown() {
    return durable.isDown();
  }

  /** Whether a write or a force has failed in this life: no promise may leave any more. */
  boolean hasFailed() {
    return failed;
  }

  /** What its log notes beside its entries. */
  public LogHintChecks hints() {
    return hints;
  }

  /** How often it was started, by the world's count. */
  public BootCounterChecks starts() {
    return starts;
  }

  /** Which directory this is; {@code null} before the first start. */
  @Nullable Incarnation incarnation() {
    return identity == null ? null : identity.incarnation();
  }

  /** This life, as its identity says; {@code null} before the first one. */
  @Nullable StartPair start() {
    return identity == null ? null : identity.current();
  }

  /** Whether its directory was started so before, or is now. */
  boolean holds(StartPair start) {
    return identity != null && identity.holds(start);
  }

  /** The membership in force by its log; {@code null} before the group is founded. */
  public @Nullable Membership effective() {
    return protocol.members().inForce(log, log.last());
  }

  /** The writes of this node. */
  WriteOrderChecks writes() {
    return writes;
  }

  // Lives.

  public void crashed(boolean lossy) {
    durable.crashed(lossy);
    writes.crashed();
    syncing = false;
  }

  void opened(RaftStorage storage) {
    failed = false;
    syncing = false;
    writes.opened();
    LogTermModel recovered = snapshots.whole(storage.log());
    String wrong = durable.recovered(recovered, storage.log().before(), storage.ballot(), marks);
    if (wrong != null) {
      throw fail("RECOVERED_LOG", wrong);
    }
    protocol.recovered(slot, recovered, storage.ballot().term());
    log = recovered;
    largestBatch = 0;
    cachedIndex = -1;
    protocol.bounds().leadsNoLonger(slot);
    Identity found = storage.identity();
    String uncounted = starts.opened(found, disk.counts().replaced);
    if (uncounted != null) {
      throw fail("STARTS_COUNTED", uncounted);
    }
    hints.opened();
    identity = found;
    protocol.starts().opened(slot, storage.remembered());
    protocol.foundings().opened(slot, found.incarnation());
    protocol.wrote(slot, found.founding());
    snapshots.opened(storage);
    memberships.opened(recovered, storage.log());
  }

  /**
   * What a start would read now from the disk alone must be what this one has read (durability
   * D-h).
   */
  public void requireDurableRecovery(Path directory, StorageOptions options) {
    try {
      RaftStorage twin =
          new SegmentedStorage(disk.onDisk(new Prng(1)).mount(), directory, options, Runnable::run)
              .resume(Names.CLUSTER, Names.GROUP, Names.id(slot), new Prng(2));
      if (!snapshots.whole(twin.log()).isSameAs(durable.log())
          || !durable.mayBeRead(twin.ballot())) {
        throw fail(
            "RECOVERED_IS_DURABLE",
            "read "
                + durable.log()
                + " and "
                + durable.ballot()
                + ", the disk holds "
                + twin.log().runs()
                + " and "
                + twin.ballot());
      }
    } catch (StorageException e) {
      throw fail("RECOVERED_IS_DURABLE", "what was read does not stand on the disk: " + e);
    }
  }

  private SimulationFailure fail(String check, String what) {
    return simulation.failure(check, "n" + (slot + 1) + ": " + what);
  }

  // Memory.

  /** So many bytes were in memory when it had applied so far. */
  void cached(long index, long bytes) {
    hints.applied(index);
    cachedAt = simulation.now();
    cachedIndex = index;
    cachedBytes = bytes;
  }

  /** The largest batch that this life was given to write. */
  public long largestBatch() {
    return largestBatch;
  }

  /** What was in memory when it last said so. */
  long cachedBytes() {
    return cachedBytes;
  }

  /** If all that it held then was durable, and nothing was on its way here: it was little. */
  public void census() {
    long quiet = simulation.now() - HAND_OFF_NANOS;
    boolean rested = !writes.isBusy() && !syncing && appendedAt < cachedAt && cachedAt < quiet;
    if (rested && cachedIndex == log.last() && protocol.promises().isAwakeSince(slot, cachedAt)) {
      protocol.bounds().cached(slot, cachedBytes, largestBatch);
    }
  }

  // Writes.

  /** A call that writes a file of its own, beside ballot and log. */
  interface Aside {
    void write() throws StorageException;
  }

  void aside(Aside call) throws StorageException {
    durable.aside(true);
    try {
      call.write();
    } finally {
      durable.aside(false);
    }
  }

  /** Its founding is that now, durably. */
  void founded(Founding next) {
    protocol.wrote(slot, next);
  }

  /** That start of a peer's directory is durable here. */
  void remembers(Incarnation directory, StartPair start) {
    protocol.starts().remembers(slot, directory, start);
  }

  /** It is told that it is a copy: only then may it be. */
  void fenced() {
    marks.hit(LogCoverage.COPY_FENCED);
    if (!protocol.isSpoilt(slot)) {
      throw fail("COPY_FENCED", "is fenced, and its disk is the one that it always had");
    }
  }

  private void requireFounded(String what) {
    if (!protocol.foundings().isComplete(slot)) {
      throw fail("FOUNDED_FIRST", "writes " + what + " before its founding is complete");
    }
  }

  Completion savesBallot(Ballot ballot, Completion done) {
    requireFounded("a ballot");
    if (ballot.term() > MOST_TERM) {
      throw fail("TERM_BURNT", "enters a term that nobody has reached: " + ballot);
    }
    Ballot before = durable.ballot();
    if (ballot.term() < before.term()
        || (ballot.term() == before.term()
            && before.votedFor() != null
            && !before.votedFor().equals(ballot.votedFor()))) {
      throw fail("MONOTONIC_BALLOT", ballot + " is written over " + before);
    }
    marks.hitIf(ballot.votedFor() == null, LogCoverage.BALLOT_WITHOUT_VOTE);
    boolean entered = ballot.term() == before.term() && before.votedFor() == null;
    marks.hitIf(entered, LogCoverage.VOTE_IN_TERM_ENTERED_BEFORE);
    durable.begins(ballot);
    return writes.once(ended(done), List.of(), LogCoverage.BALLOT_WRITE_FAILED);
  }

  Completion appends(List<EntryBatch> batches, long commitIndex, Completion done) {
    if (commitIndex > durable.log().last()) {
      throw fail(
          "HINTS_ARE_DURABLE",
          "commit position " + commitIndex + " is above what is durable, " + durable.log());
    }
    hints.notes(commitIndex, durable.log().last());
    requireFounded("entries");
    for (EntryBatch batch : batches) {
      if (!batch.isEmpty()) {
        requireBallotFirst(batch.last());
        appends(batch);
      }
    }
    durable.begins(batches);
    return writes.once(ended(done), batches, LogCoverage.LOG_WRITE_FAILED);
  }

  void compacts(RaftStorage storage, long upTo) {
    durable.log(); // what it knows of files that go
    snapshots.compacts(storage, upTo);
  }

  /** The whole log goes, and begins anew behind that snapshot. */
  Completion installs(SnapshotMeta snapshot, Completion done) {
    log = snapshots.installs(snapshot, log);
    memberships.installed(snapshot.membership());
    durable.beginsWith(log);
    return writes.once(ended(done), List.of(), LogCoverage.LOG_WRITE_FAILED);
  }

  Completion syncs(Completion done) {
    durable.beginsSync();
    syncing = true;
    return failure -> {
      syncing = false;
      appendedAt = simulation.now(); // what has waited behind it comes now
      marks.hitIf(failure != null, LogCoverage.SYNC_FAILED);
      ended(done).completed(failure);
    };
  }

  void closes() {
    durable.beginsSync();
  }

  /**
   * The one in which it writes, as its ballot says: the entries may be older, and an earlier
   * leader's own ones may come back to it from a later leader (§5.4.2).
   */
  long term() {
    return durable.ballot().term();
  }

  private void requireBallotFirst(EntryId last) {
    if (last.term() > durable.ballot().term()) {
      throw fail("BALLOT_FIRST", "writes " + last + ", its disk says " + durable.ballot());
    }
  }

  private void appends(EntryBatch batch) {
    long first = batch.firstIndex();
    if (first > log.last() + 1) {
      throw fail("LOG_WITHOUT_GAP", first + " is written behind " + log);
    }
    if (first <= log.last()) {
      protocol.truncates(slot, first, log, batch);
      if (log.termAt(first) == batch.termAt(first)) {
        throw fail("WRITTEN_ONCE", first + "@" + batch.termAt(first) + " is written again");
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
      memberships.appends(at, term());
    }
    log.append(batch.termRuns());
    largestBatch = Math.max(largestBatch, batch.byteLength());
    appendedAt = simulation.now();
    if (protocol.leads(slot, term())) {
      protocol.bounds().appended(slot, batch, protocol.commitIndex());
    }
    tell();
  }

  private void tell() {
    if (simulation.isObserved()) {
      RunObserver observer = simulation.observer();
      observer.log(simulation.now(), slot, log.last(), log.lastTerm(), durable.log().last());
    }
  }

  /** Notes how it ended, before the node hears of it. */
  private Completion ended(Completion done) {
    return failure -> {
      failed |= failure != null;
      if (failure != null) {
        boolean led = protocol.leads(slot, marks.newestTerm);
        marks.hit(led ? LogCoverage.FORCE_FAILED_ON_LEADER : LogCoverage.FORCE_FAILED_ON_FOLLOWER);
      }
      tell();
      done.completed(failure);
    };
  }
}
