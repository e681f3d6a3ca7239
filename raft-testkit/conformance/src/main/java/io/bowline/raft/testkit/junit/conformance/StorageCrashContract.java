package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests that completed writes survive a process kill or power cut, and that overwritten entries
/// never reappear.
abstract class StorageCrashContract extends StorageIdentityContract {
  private static final int RANDOM_RUNS = 4;

  @Test
  final void completedWritesSurviveProcessKill() throws StorageException {
    assumeTrue(newFixture().medium().survivesKill(), "the medium does not survive a process kill");
    crashAfterEachCall(StopMode.KILL);
  }

  @Test
  final void completedWritesSurvivePowerCut() throws StorageException {
    assumeTrue(newFixture().medium().survivesPowerCut(), "the medium does not survive a power cut");
    crashAfterEachCall(StopMode.POWER_CUT);
  }

  private void crashAfterEachCall(StopMode how) throws StorageException {
    for (int calls = 1; calls <= 6; calls++) {
      StorageFixture fixture = newFixture();
      StorageDriver storage = bootstrapInTermOne(fixture);
      for (int call = 1; call <= calls; call++) {
        long next = fixture.model().lastIndex() + 1;
        if (call % 3 == 0) {
          storage.idle();
        } else {
          storage.append(
              TestEntries.commands(next, 1, call, 200 * call),
              TestEntries.commands(next + call, 1, 1, 10));
        }
      }
      stop(fixture, storage, how);
      fixture.recover(how + " after " + calls + " completed calls");
    }
  }

  /// Raft paper §5.3: a node that has acknowledged an overwrite must not show the old entries
  /// again.
  @Test
  final void overwrittenEntriesNeverReappear() throws StorageException {
    for (StopMode how : supportedStopModes(medium())) {
      for (StopMode again : supportedStopModes(medium())) {
        StorageFixture fixture = newFixture();
        StorageDriver storage = bootstrapInTermOne(fixture);
        storage.append(TestEntries.commands(1, 1, 8, 60));
        storage.saveNextTerm(null);
        storage.append(TestEntries.commands(4, 2, 1, 60));
        stop(fixture, storage, how);
        String scenario = how + " after overwriting from index 4";
        StorageDriver next = fixture.recover(scenario);
        next.append(TestEntries.commands(5, 2, 1, 60));
        stop(fixture, next, again);
        fixture.recover(scenario + ", one more entry, and " + again);
      }
    }
  }

  /// A node may vote only once per term, so a saved term and vote must never be lost (Raft paper
  /// §5.2).
  @Test
  final void termAndVoteNeverRegress() throws StorageException {
    for (StopMode how : supportedStopModes(medium())) {
      StorageFixture fixture = newFixture();
      StorageDriver storage = fixture.bootstrap();
      Ballot last = Ballot.NONE;
      for (int term = 1; term <= 6; term++) {
        for (@Nullable Peer vote : new @Nullable Peer[] {null, StorageFixture.OTHER_PEER}) {
          last = new Ballot(term, vote);
          storage.save(last);
          stop(fixture, storage, how);
          storage = fixture.resume();
          assertEquals(last, storage.storage().ballot(), how + " after saving the term and vote");
        }
      }
      for (int start = 0; start < 3; start++) {
        stop(fixture, storage, how);
        storage = fixture.resume();
        assertEquals(
            last,
            storage.storage().ballot(),
            how + " with no term and vote write since the last restart");
      }
    }
  }

  /// Data read during recovery may exist only in the page cache, so recovery must make it durable
  /// (durability.md rule D-h).
  @Test
  final void recoveredDataSurvivesPowerCut() throws StorageException {
    StorageMedium first = newFixture().medium();
    assumeTrue(
        first.survivesKill() && first.survivesPowerCut(),
        "the medium must survive both a process kill and a power cut");
    if (first instanceof SimulatedDiskMedium) {
      for (int at = 1; checkRecoveredDataIsDurable(CrashPoint.kill(at)); at++) {
        assertTrue(at < 1_000, "the appends made too many disk mutations");
      }
    } else {
      checkRecoveredDataIsDurable(CrashPoint.NEVER);
    }
  }

  /// Crashes during an append, recovers, cuts the power and recovers again. Returns whether the
  /// crash point was reached.
  private boolean checkRecoveredDataIsDurable(CrashPoint crashPoint) throws StorageException {
    StorageFixture fixture = newFixture();
    StorageDriver storage = bootstrapInTermOne(fixture);
    boolean triggered = true;
    try {
      if (fixture.medium() instanceof SimulatedDiskMedium disk) {
        disk.current().arm(crashPoint);
      }
      storage.append(TestEntries.commands(1, 1, 4, 300));
      storage.append(TestEntries.commands(5, 1, 4, 900));
      triggered = false;
    } catch (SimulatedCrash _) {
      // This is the injected crash. Data that was not fsynced now exists only in the page cache.
    }
    fixture.medium().killProcess();
    fixture.recover("killed during an append at " + crashPoint);
    fixture.medium().powerCut();
    fixture.recover("a power cut right after recovering from " + crashPoint);
    return triggered;
  }

  /// Runs random histories of writes, snapshots, concurrent reads, crashes and restarts.
  @Test
  final void randomOperationsAndRestartsMatchModel() throws StorageException {
    for (int seed = 1; seed <= RANDOM_RUNS; seed++) {
      new StorageHistory(newFixture(), seed, patience()).run(seed == RANDOM_RUNS);
    }
  }
}
