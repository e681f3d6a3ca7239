package io.bowline.raft.testkit.checks.safety;

import static io.bowline.raft.testkit.checks.safety.CheckerFixture.assertViolation;
import static io.bowline.raft.testkit.checks.safety.CheckerFixture.commands;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.CorruptFrameException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.disk.SimulatedFile;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.Simulation;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Feeds deliberately wrong writes and recovered states to `StorageChecks` and expects each check
/// to fail.
class StorageChecksTest {
  private final CheckerFixture group = new CheckerFixture(1);
  private final CheckerFixture.Machine machine = group.on(0);

  @Test
  void detectsGapInLog() {
    machine.vote(1, 0);
    machine.append(1, 1, 2);

    assertViolation("LOG_WITHOUT_GAP", () -> machine.append(4, 1, 1));
    machine.append(3, 1, 1);
  }

  @Test
  void excusesOnlyTheCompactedPrefixWhoseStateAFaultDestroyed() {
    SyncedPositionChecks checks = machine.checks().syncedPosition();
    checks.onDurable(10);
    checks.checkCompaction(50, /* mayHaveLostSnapshots= */ true);

    // The directory is renewed, and so counts as intact before its database is refilled.
    checks.checkCompaction(50, false);
    assertViolation("COMPACTED_IS_DURABLE", () -> checks.checkCompaction(51, false));

    // A log that still has those entries needs no excuse.
    checks.opened(machine.storage());
    assertViolation("COMPACTED_IS_DURABLE", () -> checks.checkCompaction(50, false));
  }

  @Test
  void detectsEntryWrittenTwice() {
    machine.vote(1, 0);
    machine.append(1, 1, 2);

    assertViolation("WRITTEN_ONCE", () -> machine.append(2, 1, 2));
    machine.vote(2, 0);
    machine.append(2, 2, 2);
  }

  @Test
  void detectsStoredCommitIndexAboveTheDurableIndex() {
    machine.vote(1, 0);
    machine.append(1, 1, 2);

    machine.append(commands(3, 1, 1, 1), 2);
    assertViolation("HINTS_ARE_DURABLE", () -> machine.append(commands(4, 1, 1, 1), 4));
  }

  @Test
  void detectsStoredCommitIndexBelowTheAppliedIndex() {
    machine.vote(1, 0);
    machine.append(1, 1, 3);
    machine.checks().recordCacheSize(2, 0);

    assertViolation("HINTS_KEEP_UP", () -> machine.append(commands(4, 1, 1, 1), 1));
    machine.append(commands(4, 1, 1, 1), 2);
  }

  @Test
  void detectsBootCounterThatDoesNotIncrease() {
    machine.crash();
    machine.open();
    Identity second = machine.storage().identity();
    BootCounterChecks starts = new BootCounterChecks();
    starts.onStartAttempt();
    starts.onStartAttempt();

    // The stored count of starts may skip a value here, because the first start was interrupted.
    assertThat(starts.checkOnOpen(second, 0)).isNull();
    assertThat(starts.checkOnOpen(second, 0)).startsWith("boot counter went from 2 to 2");
    machine.crash();
    machine.open();
    starts.onStartAttempt();
    assertThat(starts.checkOnOpen(machine.storage().identity(), 0)).isNull();
  }

  @Test
  void detectsBootCounterThatGrowsByMoreThanTheNumberOfStarts() {
    BootCounterChecks starts = new BootCounterChecks();
    machine.crash();
    machine.open();

    assertThat(starts.checkOnOpen(machine.storage().identity(), 0))
        .contains("after 0 start attempts");
    assertThat(starts.checkOnOpen(machine.storage().identity(), 1))
        .isNull(); // The stored count of starts may have any value after the disk was replaced.
  }

  @Test
  void detectsLoweredTermOrChangedVote() {
    machine.saveBallot(new Ballot(2, null));
    machine.saveBallot(new Ballot(2, CheckerFixture.peer(0)));

    assertViolation(
        "MONOTONIC_BALLOT", () -> machine.saveBallot(new Ballot(2, CheckerFixture.peer(1))));
    assertViolation("MONOTONIC_BALLOT", () -> machine.saveBallot(new Ballot(2, null)));
    assertViolation(
        "MONOTONIC_BALLOT", () -> machine.saveBallot(new Ballot(1, CheckerFixture.peer(0))));
    machine.saveBallot(new Ballot(3, CheckerFixture.peer(1)));
  }

  @Test
  void detectsOverlappingWrites() {
    machine.vote(1, 0);
    machine.blockFsyncs();
    machine.append(1, 1, 1);

    assertViolation("WRITES_IN_ORDER", () -> machine.append(2, 1, 1));
    machine.releaseFsyncs();
  }

  @Test
  void detectsWriteCompletedTwice() {
    Completion completion =
        machine.checks().onSaveBallot(new Ballot(1, CheckerFixture.peer(0)), _ -> {});

    completion.completed(null);
    assertViolation("WRITES_IN_ORDER", () -> completion.completed(null));
  }

  @Test
  void detectsBufferModifiedDuringWrite() throws CorruptFrameException {
    long hashing = LongStream.range(1, 500).filter(this::hashesBuffers).findFirst().orElse(0);
    ByteBuffer frames = commands(1, 1, 1, 7).slice(0);
    byte[] bytes = new byte[frames.remaining()];
    frames.get(bytes);
    List<EntryBatch> batches =
        // The batch does not copy the array, so changing the array changes the entries being
        // written.
        List.of(EntryBatch.decode(bytes, 0, bytes.length));
    Completion untouched = appends(new CheckerFixture(1, hashing), batches);
    Completion modified = appends(new CheckerFixture(1, hashing), batches);

    untouched.completed(null);
    bytes[bytes.length - 1]++;
    assertViolation("BUFFERS_STAY", () -> modified.completed(null));
  }

  private boolean hashesBuffers(long seed) {
    return new Simulation(seed).random("hashed buffers 0").nextInt(16) == 0;
  }

  private static Completion appends(CheckerFixture hashed, List<EntryBatch> batches) {
    hashed.on(0).vote(1, 0);
    return hashed.on(0).checks().onAppend(batches, 0, _ -> {});
  }

  @Test
  void detectsEntryWrittenBeforeItsTermIsDurable() {
    machine.vote(1, 0);
    machine.blockFsyncs();
    machine.vote(2, 0);

    assertViolation("BALLOT_FIRST", () -> machine.append(1, 2, 1));
    machine.releaseFsyncs();
    machine.append(1, 2, 1);
  }

  @Test
  void detectsDurableEntriesLostInRecovery() {
    machine.vote(1, 0);
    SimulatedDisk before = machine.disk().durableCopy(new Prng(3));
    machine.append(1, 1, 3);
    machine.powerCut();
    machine.disk().replaceWith(before);

    assertViolation("RECOVERED_LOG", machine::open);
  }

  @Test
  void overwrittenEntriesMayReappearWhenTailIsCorrupt() {
    SimulatedDisk before = overwriteSuffix();
    machine.powerCut();
    machine.checks().durable().allowCorruptTail();
    machine.disk().replaceWith(before);

    machine.open();

    assertThat(machine.checks().log().last()).isEqualTo(3);
  }

  @Test
  void overwrittenEntriesMayNotReappearWhenTailIsIntact() {
    SimulatedDisk before = overwriteSuffix();
    machine.powerCut();
    machine.disk().replaceWith(before);

    assertViolation("RECOVERED_LOG", machine::open);
  }

  @Test
  void overwrittenEntriesMayNotReappearIfTheOverwritePrecedesTheCorruptPage() {
    SimulatedDisk before = overwriteSuffix();
    for (int write = 0; write < SimulatedFile.PAGE / SimulatedFile.SECTOR; write++) {
      machine.append(3 + write, 2, 1);
    }
    machine.powerCut();
    machine.checks().durable().allowCorruptTail();
    machine.disk().replaceWith(before);

    assertViolation("RECOVERED_LOG", machine::open);
  }

  /// Writes three entries, overwrites from index 2, and returns a disk copy from before the
  /// overwrite.
  private SimulatedDisk overwriteSuffix() {
    machine.vote(2, 0);
    machine.append(1, 1, 3);
    SimulatedDisk before = machine.disk().durableCopy(new Prng(3));
    machine.append(2, 2, 1);
    return before;
  }

  @Test
  void detectsVoteLostInRecovery() {
    machine.vote(1, 0);
    SimulatedDisk before = machine.disk().durableCopy(new Prng(3));
    machine.vote(2, 0);
    machine.powerCut();
    machine.disk().replaceWith(before);

    assertViolation("RECOVERED_LOG", machine::open);
  }

  @Test
  void detectsMembershipLostInRecovery() {
    // Build a second disk with a command where the first has a membership entry.
    CheckerFixture.Machine twin = new CheckerFixture(1).on(0);
    twin.vote(1, 0);
    twin.append(1, 1, 1);
    machine.vote(1, 0);
    machine.append(CheckerFixture.membershipEntry(1, 1, CheckerFixture.membership(1)));
    machine.powerCut();
    machine.open();
    machine.powerCut();
    machine.disk().replaceWith(twin.disk());

    assertViolation("RECOVERED_MEMBERSHIPS", machine::open);
  }

  @Test
  void detectsWriteLostInProcessCrash() {
    machine.vote(1, 0);
    SimulatedDisk before = machine.disk().durableCopy(new Prng(3));
    machine.blockFsyncs();
    machine.append(1, 1, 3);
    machine.crash();
    machine.disk().replaceWith(before);

    assertViolation("RECOVERED_LOG", machine::open);
  }

  @Test
  void powerCutMayLoseUnsyncedWrites() {
    machine.vote(1, 0);
    machine.append(1, 1, 2);
    machine.blockFsyncs();
    machine.append(3, 1, 3);
    machine.powerCut();
    machine.releaseFsyncs();

    machine.open();

    assertThat(machine.checks().log().last()).isEqualTo(2);
    machine.requireDurableRecovery();
  }

  @Test
  void recoveredStateMustBeDurable() {
    machine.vote(1, 0);
    SimulatedDisk before = machine.disk().durableCopy(new Prng(3));
    machine.append(1, 1, 3);
    machine.crash();
    machine.open();
    machine.requireDurableRecovery();
    // Roll the disk back, as if the entries had never been fsynced.
    machine.disk().replaceWith(before);

    assertViolation("RECOVERED_IS_DURABLE", machine::requireDurableRecovery);
  }

  @Test
  void allowsRecoveringAVoteWhenOnlyOneOfItsTwoCopiesWasFsynced() {
    machine.vote(1, 0);
    SimulatedDisk before = machine.disk().durableCopy(new Prng(3));
    machine.blockFsyncs();
    machine.vote(2, 0);
    machine.releaseOneFsync();

    // Recovery would already find the vote, although the node is not yet allowed to send it.
    machine.requireDurableRecovery();
    machine.releaseFsyncs();
    machine.requireDurableRecovery();
    machine.disk().replaceWith(before);
    assertViolation("RECOVERED_IS_DURABLE", machine::requireDurableRecovery);
  }

  @Test
  void detectsOversizedCacheWhenAllEntriesAreDurable() {
    long overLimit = NodeSettings.faultFree().tailCacheBytes() + 1;
    machine.vote(1, 0);
    machine.append(1, 1, 3);
    group.simulation.run(Duration.ofSeconds(1));
    // An oversized cache is allowed here, because entry 3 is not applied yet.
    machine.checks().recordCacheSize(2, overLimit);
    group.simulation.run(Duration.ofSeconds(1));
    machine.checks().checkTailCache();
    machine.checks().recordCacheSize(3, overLimit);
    // The oversized cache is not a violation yet, because its entries may still be waiting to be
    // written.
    machine.checks().checkTailCache();

    group.simulation.run(Duration.ofSeconds(1));
    assertViolation("TAIL_BOUND", () -> machine.checks().checkTailCache());
    machine.checks().recordCacheSize(3, overLimit - 1);
    group.simulation.run(Duration.ofSeconds(1));
    machine.checks().checkTailCache();
  }

  @Test
  void checksTheCacheSizeThatFollowsAnEarlyApply() {
    long overLimit = NodeSettings.faultFree().tailCacheBytes() + 1;
    machine.vote(1, 0);
    machine.blockFsyncs();
    machine.append(1, 1, 3);
    group.simulation.run(Duration.ofSeconds(1));
    machine.checks().recordCacheSize(3, overLimit);
    group.simulation.run(Duration.ofSeconds(1));
    machine.releaseFsyncs();
    // The node may not know yet that the write has ended.
    machine.checks().checkTailCache();

    group.simulation.run(Duration.ofSeconds(1));
    assertViolation("TAIL_BOUND", () -> machine.checks().checkTailCache());
    machine.checks().recordCacheSize(overLimit - 1);
    group.simulation.run(Duration.ofSeconds(1));
    machine.checks().checkTailCache();
  }

  @Test
  void forgetsTheCacheSizeOfAProcessThatCrashedDuringAWrite() {
    machine.vote(1, 0);
    machine.blockFsyncs();
    machine.append(1, 1, 3);
    group.simulation.run(Duration.ofSeconds(1));
    machine.checks().recordCacheSize(3, Long.MAX_VALUE);

    machine.checks().crashed(false);
    group.simulation.run(Duration.ofSeconds(1));

    assertThatCode(machine.checks()::checkTailCache).doesNotThrowAnyException();
  }

  @Test
  void skipsCacheCheckWhileSyncIsPending() {
    group.makeLeader(0, 1);
    machine.vote(1, 0);
    machine.append(1, 1, 3);
    group.simulation.run(Duration.ofSeconds(1));
    machine.blockFsyncs();
    machine.storage().idle(0, _ -> {});
    machine
        .checks()
        // An oversized cache is allowed here, because new entries stay in memory until the sync
        // completes.
        .recordCacheSize(3, Long.MAX_VALUE);
    group.simulation.run(Duration.ofSeconds(1));
    machine.checks().checkTailCache();

    machine.releaseFsyncs();
    // The oversized cache is not a violation yet, because the queued entries may be about to reach
    // storage.
    machine.checks().checkTailCache();
    group.simulation.run(Duration.ofSeconds(1));
    machine.checks().recordCacheSize(3, Long.MAX_VALUE);
    group.simulation.run(Duration.ofSeconds(1));
    assertViolation("TAIL_BOUND", () -> machine.checks().checkTailCache());
  }
}
