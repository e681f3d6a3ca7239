package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.junit.conformance.StorageIdentityContract.StopMode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/// Makes a random sequence of the calls that a node could make, and compares everything that the
/// storage reports with what it was given.
///
/// The sequence obeys Raft, so that it cannot fail a correct storage. It overwrites only entries
/// above the commit index, compacts only up to a published snapshot, and never gives two entries
/// the same index and term. The seed determines the sequence, but not the timing of concurrent
/// reads.
final class StorageHistory {
  private static final int STEPS = 150;
  private static final int REPORTED_STEPS = 8;

  /// More entries than a storage is likely to scan or delete at once.
  private static final int LONG_LOG_ENTRIES = 12_000;

  private final StorageFixture fixture;
  private final long seed;
  private final Prng random;
  private final ExpectedLog log = new ExpectedLog();
  private final ConcurrentLogReader reader;
  private final List<SnapshotMeta> snapshots = new ArrayList<>();
  private final Map<Incarnation, BootId> peerBootIds = new HashMap<>();
  private final List<String> steps = new ArrayList<>();

  /// Terms up to the saved one that have no entries yet.
  private final TreeSet<Long> unusedTerms = new TreeSet<>();

  private StorageDriver driver;

  StorageHistory(StorageFixture fixture, long seed, Duration patience) throws StorageException {
    this.fixture = fixture;
    this.seed = seed;
    this.random = new Prng(seed);
    this.driver = fixture.bootstrap();
    this.reader = new ConcurrentLogReader(random.split("reader"), patience);
  }

  /// Runs the history. A failure names the seed and the last steps.
  void run(boolean endsWithLongLog) {
    try (reader) {
      for (int step = 0; step < STEPS; step++) {
        takeRandomStep();
        log.assertRandomRead(storage(), random);
      }
      if (endsWithLongLog) {
        appendAndCompactLongLog();
      }
      restart();
      loseNewestSnapshots();
    } catch (IOException | RuntimeException | AssertionError e) {
      List<String> last = steps.subList(Math.max(0, steps.size() - REPORTED_STEPS), steps.size());
      throw new AssertionError("seed " + seed + ", after " + last + ": " + e, e);
    }
  }

  private void takeRandomStep() throws IOException {
    int choice = random.nextInt(25);
    switch (choice) {
      case 0, 1 -> vote();
      case 2 -> rememberPeer();
      case 3 -> {
        steps.add("idle");
        driver.complete("idle()", done -> storage().idle(log.commitIndex(), done));
        if (storage().hasUnsavedLogEnd()) {
          steps.add("save the log's end");
          driver.complete("saveLogEnd()", storage()::saveLogEnd);
        }
      }
      case 4, 5, 6 -> restart();
      case 7, 8, 9 -> log.commit(indexFromCommit());
      case 18, 19, 20, 21, 22 -> compact(indexFromCommit(), random.chance(0.2));
      case 23, 24 -> installSnapshot();
      default -> append();
    }
  }

  private RaftStorage storage() {
    return driver.storage();
  }

  /// Returns a random index from the commit index to the last index.
  private long indexFromCommit() {
    return random.nextLong(log.commitIndex(), log.lastIndex() + 1);
  }

  private void vote() {
    Ballot saved = fixture.model().ballot();
    if (saved.term() == 0 || saved.votedFor() != null) {
      raiseTerm();
    } else {
      Incarnation candidate = Incarnation.draw(random);
      save(new Ballot(saved.term(), new Peer(StorageFixture.OTHER, candidate)));
    }
  }

  /// Skips a term at times, so that a later overwrite can have a lower term than the old entry.
  private void raiseTerm() {
    long term = fixture.model().ballot().term() + (random.chance(0.05) ? 1L << 32 : 1);
    unusedTerms.add(term);
    if (random.nextBoolean()) {
      unusedTerms.add(++term);
    }
    save(new Ballot(term, random.nextBoolean() ? StorageFixture.SELF : null));
  }

  private void save(Ballot ballot) {
    steps.add("save " + ballot);
    driver.save(ballot);
  }

  /// Chooses the term of an entry that follows `index`, and saves that term if it is new.
  private long termAfter(long index) {
    long previous = log.idAt(index).term();
    if (previous > 0 && index == log.lastIndex() && random.chance(0.7)) {
      return previous;
    }
    if (unusedTerms.higher(previous) == null) {
      raiseTerm();
    }
    long term =
        random.nextBoolean() ? unusedTerms.last() : unusedTerms.tailSet(previous, false).first();
    unusedTerms.remove(term);
    return term;
  }

  private void rememberPeer() throws StorageException {
    Incarnation peer = Incarnation.draw(new Prng(random.nextInt(4)));
    BootId bootId = new BootId(steps.size() + 1, random.nextLong());
    steps.add("remember " + peer);
    storage().remember(peer, bootId, _ -> true);
    peerBootIds.put(peer, bootId);
    assertEquals(peerBootIds, storage().remembered(), "remembered()");
  }

  /// Appends up to three batches. Each may overwrite entries, and may span two terms.
  private void append() {
    long oldLast = log.lastIndex();
    List<EntryBatch> batches = new ArrayList<>();
    for (int left = 1 + random.nextInt(3); left > 0; left--) {
      long after = Math.max(log.commitIndex(), log.lastIndex() - random.nextInt(8));
      after = random.chance(0.25) ? after : log.lastIndex();
      addToExpectedLog(after, 1 + random.nextInt(4), 40_000);
      if (random.nextBoolean()) {
        addToExpectedLog(log.lastIndex(), 1 + random.nextInt(4), 300);
      }
      batches.add(log.range(after + 1, log.lastIndex()));
    }
    if (batches.stream().anyMatch(batch -> batch.firstIndex() <= oldLast)) {
      reader.readDuring(storage(), log.committed(), log.discardableUpTo(), () -> write(batches));
    } else {
      write(batches);
    }
  }

  private void addToExpectedLog(long after, int count, int maxBytes) {
    EntryId first = new EntryId(after + 1, termAfter(after));
    log.append(TestEntries.random(first, count, maxBytes, timeAfter(after), random));
  }

  /// Returns a time in nanoseconds since 1970, which needs all the digits of a long.
  private long timeAfter(long index) {
    return Math.max(log.timeAt(index), 1_700_000_000_000_000_000L) + random.nextInt(1_000_000);
  }

  private void write(List<EntryBatch> batches) {
    steps.add("append " + batches);
    driver.complete("an append", done -> storage().append(batches, log.commitIndex(), done));
  }

  /// Commits and publishes a snapshot at `index`, and compacts up to it or less far.
  private void compact(long index, boolean crashes) throws IOException {
    log.commit(index);
    if (index > (snapshots.isEmpty() ? 0 : snapshots.getLast().last().index())) {
      publish(log.idAt(index), log.timeAt(index));
    }
    long upTo = random.nextBoolean() ? index : index - random.nextInt(20);
    if (upTo <= 0) {
      return;
    }
    steps.add("compact " + upTo);
    EntryBatch committed = log.committed();
    log.allowDiscarding(upTo);
    if (crashes) {
      crashDuring(() -> storage().compact(upTo));
    } else {
      reader.readDuring(storage(), committed, log.discardableUpTo(), () -> storage().compact(upTo));
      log.assertHoldsEntriesAfter(storage().compactedIndex(), driver);
    }
  }

  /// Installs a snapshot that conflicts with an uncommitted entry, or lies beyond the log.
  private void installSnapshot() throws IOException {
    long after = random.nextBoolean() ? indexFromCommit() : log.lastIndex();
    long skipped = random.nextBoolean() ? 0 : random.logUniform(1, 1L << 34);
    SnapshotMeta snapshot =
        publish(new EntryId(after + 1 + skipped, termAfter(after)), timeAfter(after));
    steps.add("install " + snapshot.last());
    EntryBatch committed = log.committed();
    log.restartAfter(snapshot);
    if (random.chance(0.4)) {
      crashDuring(() -> storage().resetAfter(snapshot, _ -> {}));
    } else {
      reader.readDuring(
          storage(),
          committed,
          log.discardableUpTo(),
          () -> driver.complete("resetAfter", done -> storage().resetAfter(snapshot, done)));
    }
  }

  private SnapshotMeta publish(EntryId last, long time) throws IOException {
    steps.add("publish " + last);
    SnapshotMeta snapshot = driver.publishSnapshot(last, time);
    snapshots.add(snapshot);
    return snapshot;
  }

  /// Crashes inside the call if the medium is a simulated disk, and otherwise stops before it.
  private void crashDuring(Runnable call) throws IOException {
    if (!(fixture.medium() instanceof SimulatedDiskMedium disk)) {
      steps.add("stop before that call");
      restart();
      return;
    }
    disk.current().arm(CrashPoint.kill((int) random.logUniform(1, 12)));
    try {
      call.run();
    } catch (SimulatedCrash _) {
      steps.add("crash inside that call");
    }
    restart(random.nextBoolean() ? StopMode.KILL : StopMode.POWER_CUT);
  }

  private void appendAndCompactLongLog() throws IOException {
    for (int added = 0; added < LONG_LOG_ENTRIES; added += 500) {
      long after = log.lastIndex();
      addToExpectedLog(after, 500, 10);
      write(List.of(log.range(after + 1, log.lastIndex())));
    }
    restart();
    compact(log.lastIndex() - 100, false);
  }

  /// Leaves only a snapshot from before the log's start, as if the newer ones were corrupt. The
  /// storage may refuse to open, but must not fall back to that snapshot and drop its entries.
  private void loseNewestSnapshots() throws IOException {
    if (snapshots.isEmpty()) {
      return;
    }
    SnapshotMeta oldest = snapshots.getFirst();
    steps.add("lose the snapshots after " + oldest.last());
    driver.snapshots().discardFull(Long.MAX_VALUE);
    driver.publishSnapshot(oldest.last(), oldest.replicatedTime());
    driver.close();
    try {
      driver = fixture.resume();
    } catch (StorageException _) {
      return;
    }
    log.assertMatchesReopened(driver);
  }

  private void restart() throws IOException {
    List<StopMode> modes = StorageIdentityContract.supportedStopModes(fixture.medium());
    restart(modes.get(random.nextInt(modes.size())));
  }

  private void restart(StopMode how) throws IOException {
    steps.add(how + " and resume");
    Identity before = storage().identity();
    StorageIdentityContract.stop(fixture, driver, how);
    driver = fixture.resume();

    Identity now = storage().identity();
    assertEquals(before.incarnation(), now.incarnation(), "identity().incarnation()");
    assertEquals(before.founding(), now.founding(), "identity().founding()");
    assertEquals(before.past(), now.past(), "identity().past()");
    assertTrue(now.startCounter() > before.startCounter(), "the boot counter did not increase");
    assertEquals(
        before.starts().nonces(),
        now.starts().nonces().subList(0, before.starts().nonces().size()),
        "the nonces of the earlier starts");
    assertEquals(peerBootIds, storage().remembered(), "remembered()");
    assertEquals(fixture.model().ballot(), storage().ballot(), "ballot()");
    log.assertMatchesReopened(driver);
    if (!snapshots.isEmpty()) {
      driver.assertNewestSnapshotIs(snapshots.getLast());
    }
  }
}
