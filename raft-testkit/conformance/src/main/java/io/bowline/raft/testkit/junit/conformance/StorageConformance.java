package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.StorageProvider;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Conformance tests for a storage implementation. Extend this class and implement `medium()`.
///
/// ```java
/// class MyStorageTest extends StorageConformance {
///   @Override
///   protected StorageMedium medium() {
///     return StorageMedium.onDisk(disk -> new MyStorage(disk, Path.of("/data")));
///   }
/// }
/// ```
///
/// For a storage built on [io.bowline.raft.disk.Disk], the tests also inject a crash or I/O error
/// at every disk mutation. For any other storage, implement [StorageMedium] and declare whether it
/// survives process kills and power cuts; tests that do not apply are skipped with a reason. All
/// random choices use fixed seeds, so only failures of concurrent reads depend on timing.
///
/// If the storage supports snapshots, the tests also compact the log and install snapshots while
/// another thread reads, and stop between publishing a snapshot and installing it. They accept a
/// storage that discards fewer entries than `compact` allows, or none.
///
/// Without `Disk`, the tests stop a storage only between calls. They then cannot detect a write
/// that takes two steps, and leaves an invalid log if the process dies between them.
public abstract class StorageConformance extends StorageSnapshotContract {
  private static final int MAX_DISK_OPERATIONS = 2_000;
  private static final int LARGE_ENTRY_BYTES = 24_000;

  /// The number of the first disk mutation at which the recovery tests crash the workload. Later
  /// crashes follow every [#CRASH_POINT_STRIDE] mutations.
  private static final int FIRST_CRASH_POINT = 8;

  private static final int CRASH_POINT_STRIDE = 15;
  private static final int CRASH_POINT_LIMIT = 80;

  /// Creates the test instance; JUnit calls this once per test.
  protected StorageConformance() {}

  private SimulatedDiskMedium disk(long seed) {
    StorageMedium medium = medium();
    assumeTrue(medium instanceof SimulatedDiskMedium, "the storage is not built on Disk");
    return ((SimulatedDiskMedium) medium).withEmptyDisk(seed);
  }

  /// Exercises the storage with appends, term and vote writes, overwrites and a call to `idle()`,
  /// using enough data to need a second log file. Returns false at the first failed write.
  private static boolean runWorkload(StorageDriver storage) {
    return storage.trySave(new Ballot(1, StorageFixture.SELF)) == null
        && storage.tryAppend(TestEntries.commands(1, 1, 2, 100)) == null
        && storage.tryAppend(TestEntries.commands(3, 1, 2, 700), TestEntries.commands(5, 1, 1, 9))
            == null
        && storage.trySave(new Ballot(2, null)) == null
        && storage.tryAppend(TestEntries.commands(4, 2, 1, 1_500)) == null
        && storage.tryIdle() == null
        && storage.tryAppend(TestEntries.commands(5, 2, 1, LARGE_ENTRY_BYTES)) == null
        && storage.tryAppend(TestEntries.commands(6, 2, 1, LARGE_ENTRY_BYTES)) == null
        && storage.tryAppend(TestEntries.commands(7, 2, 1, LARGE_ENTRY_BYTES)) == null
        && storage.trySave(new Ballot(3, StorageFixture.OTHER_PEER)) == null
        && storage.tryAppend(TestEntries.commands(7, 3, 3, 40)) == null;
  }

  /// Runs the workload up to the crash point. Returns `null` if the workload finishes without
  /// reaching it.
  private @Nullable StorageFixture runUntilCrash(long seed, CrashPoint crashPoint)
      throws StorageException {
    StorageFixture fixture = newFixture(disk(seed));
    SimulatedDiskMedium medium = (SimulatedDiskMedium) fixture.medium();
    StorageDriver storage = fixture.bootstrap();
    medium.current().arm(crashPoint);
    try {
      runWorkload(storage);
    } catch (SimulatedCrash _) {
      return fixture;
    }
    assertTrue(crashPoint.at() < MAX_DISK_OPERATIONS, "the workload made too many disk mutations");
    return medium.current().isTriggered() ? fixture : null;
  }

  private static void cutPower(StorageFixture fixture, double survival) {
    ((SimulatedDiskMedium) fixture.medium()).powerCut(survival);
  }

  /// Asserts that a recovered storage accepts new entries and makes them durable.
  private static void requireUsable(StorageFixture fixture, StorageDriver storage, String scenario)
      throws StorageException {
    storage.saveNextTerm(null);
    long next = fixture.model().lastIndex() + 1;
    storage.append(TestEntries.commands(next, fixture.model().ballot().term(), 2, 90));
    cutPower(fixture, 0);
    fixture.recover(scenario + ", then two entries and a power cut").close();
  }

  @Test
  final void crashAtAnyDiskMutationKeepsCompletedWrites() throws StorageException {
    for (StopMode how : List.of(StopMode.KILL, StopMode.POWER_CUT)) {
      int at = 1;
      for (StorageFixture fixture = runUntilCrash(at, CrashPoint.kill(at)); fixture != null; ) {
        String scenario = how + " before disk mutation " + at;
        if (how == StopMode.KILL) {
          fixture.medium().killProcess();
        } else {
          cutPower(fixture, 0);
        }
        requireUsable(fixture, fixture.recover(scenario), scenario);
        at++;
        fixture = runUntilCrash(at, CrashPoint.kill(at));
      }
      assertTrue(at > 1, "the storage never wrote to its disk");
    }
  }

  @Test
  final void tornWriteNeverExposesPartialEntry() throws StorageException {
    int at = 1;
    for (StorageFixture fixture = runUntilCrash(at, CrashPoint.tear(at)); fixture != null; ) {
      cutPower(fixture, 1);
      fixture.recover("write " + at + " was torn after half of its sectors");
      fixture = runUntilCrash(++at, CrashPoint.tear(at));
    }
    at = 1;
    for (StorageFixture fixture = runUntilCrash(at, CrashPoint.kill(at)); fixture != null; ) {
      cutPower(fixture, 0.5);
      String scenario =
          "a power cut before disk mutation " + at + " lost half of the unsynced sectors";
      requireUsable(fixture, fixture.recover(scenario), scenario);
      fixture = runUntilCrash(++at, CrashPoint.kill(at));
    }
  }

  /// After a write or fsync fails, every later write must fail too (durability.md rule D-e).
  @Test
  final void allWritesFailAfterWriteOrFsyncFailure() throws StorageException {
    int poisoned = 0;
    for (StopMode how : List.of(StopMode.KILL, StopMode.POWER_CUT)) {
      int at = 1;
      boolean triggered = true;
      while (triggered) {
        assertTrue(at < MAX_DISK_OPERATIONS, "the workload made too many disk mutations");
        StorageFixture fixture = newFixture(disk(at));
        StorageDriver storage = fixture.bootstrap();
        CrashingDisk process = ((SimulatedDiskMedium) fixture.medium()).current();
        process.arm(CrashPoint.fail(at));
        boolean succeeded = runWorkload(storage);
        triggered = process.isTriggered();
        String scenario = "write or fsync " + at + " failed";
        if (!succeeded) {
          assertTrue(triggered, "a write failed although no fault was injected");
          assertWritesFail(fixture, storage, scenario);
          poisoned++;
        }
        stop(fixture, storage, how);
        fixture.recover(scenario + ", then " + how);
        cutPower(fixture, 0);
        fixture.recover(scenario + ", then " + how + " and a power cut");
        at++;
      }
    }
    assertTrue(poisoned > 0, "the storage never reported an injected write or fsync failure");
  }

  /// Asserts that the storage rejects further writes after an I/O error. These writes are not added
  /// to the expected contents, because they must leave nothing on disk.
  private void assertWritesFail(StorageFixture fixture, StorageDriver storage, String scenario) {
    StorageDriver.Pending ballot = new StorageDriver.Pending(() -> {});
    storage.storage().saveBallot(new Ballot(9, StorageFixture.OTHER_PEER), ballot);
    requireFailure(ballot, "a term and vote write after " + scenario);
    if (fixture.model().ballot().term() > 0) { // Appends are not allowed in term 0.
      StorageDriver.Pending append = new StorageDriver.Pending(() -> {});
      storage.storage().append(List.of(TestEntries.commands(1, 1, 1, 33)), 0, append);
      requireFailure(append, "an append after " + scenario);
    }
  }

  private void requireFailure(StorageDriver.Pending pending, String what) {
    assertNotNull(
        pending.awaitResult(patience(), what).failure(), what + " was reported as durable");
  }

  /// Recovery also writes to the disk, so it must be restartable after a crash at any point.
  @Test
  final void recoversFromCrashDuringRecovery() throws StorageException {
    for (int before = FIRST_CRASH_POINT; before < CRASH_POINT_LIMIT; before += CRASH_POINT_STRIDE) {
      boolean triggered = true;
      for (int at = 1; triggered; at++) {
        StorageFixture fixture = runUntilCrash(at, CrashPoint.kill(before));
        if (fixture == null) {
          break;
        }
        fixture.medium().killProcess();
        SimulatedDiskMedium medium = (SimulatedDiskMedium) fixture.medium();
        StorageProvider process = medium.process(CrashPoint.kill(at));
        String scenario =
            "disk mutation "
                + before
                + " of the workload, then mutation "
                + at
                + " of the recovery";
        triggered = !tryRecover(fixture, process, scenario);
        assertTrue(at < MAX_DISK_OPERATIONS, "recovery made too many disk mutations");
        if (at % 2 == 0) {
          cutPower(fixture, at % 4 == 0 ? 0 : 0.5);
        } else {
          medium.killProcess();
        }
        fixture.recover("killed before " + scenario);
        cutPower(fixture, 0);
        fixture.recover("a power cut after " + scenario);
      }
    }
  }

  /// Opens the storage and compares what it recovered with the expected contents. Returns false if
  /// the injected crash occurs while doing so.
  private static boolean tryRecover(
      StorageFixture fixture, StorageProvider process, String scenario) throws StorageException {
    try {
      fixture.assertValidRecovery(fixture.resume(process), scenario);
      return true;
    } catch (SimulatedCrash _) {
      return false;
    }
  }

  /// A storage must not serve recovered data that it failed to make durable (durability.md rules
  /// D-e, D-h).
  @Test
  final void openFailsWhenRecoveryCannotWrite() throws StorageException {
    int refused = 0;
    for (int before = FIRST_CRASH_POINT; before < CRASH_POINT_LIMIT; before += CRASH_POINT_STRIDE) {
      boolean triggered = true;
      for (int at = 1; triggered; at++) {
        StorageFixture fixture = runUntilCrash(at, CrashPoint.kill(before));
        if (fixture == null) {
          break;
        }
        fixture.medium().killProcess();
        SimulatedDiskMedium medium = (SimulatedDiskMedium) fixture.medium();
        String scenario = "write or fsync " + at + " of the recovery failed";
        try {
          fixture.assertValidRecovery(
              fixture.resume(medium.process(CrashPoint.fail(at))), scenario);
        } catch (StorageException _) {
          refused++;
        }
        triggered = medium.current().isTriggered();
        assertTrue(at < MAX_DISK_OPERATIONS, "recovery made too many disk mutations");
        cutPower(fixture, 0);
        fixture.recover("a power cut after " + scenario);
      }
    }
    assertTrue(refused > 0, "recovery never reported an injected I/O failure");
  }

  @Test
  final void storageIsUsableAfterCrashDuringBootstrap() throws StorageException {
    for (double survival : new double[] {0, 0.5, 1}) {
      boolean triggered = true;
      for (int at = 1; triggered; at++) {
        StorageFixture fixture = newFixture(disk(at));
        SimulatedDiskMedium medium = (SimulatedDiskMedium) fixture.medium();
        try {
          fixture.bootstrap(medium.process(CrashPoint.kill(at)));
        } catch (SimulatedCrash _) {
          // The injected fault is expected to cause this. The state left on disk is checked below.
        }
        triggered = medium.current().isTriggered();
        assertTrue(at < MAX_DISK_OPERATIONS, "bootstrap made too many disk mutations");
        cutPower(fixture, survival);
        StorageProvider next = medium.process();
        StorageDriver storage = next.exists() ? fixture.resume(next) : fixture.bootstrap(next);
        fixture.assertValidRecovery(storage, "bootstrap crashed before disk mutation " + at);
        StorageFixture.completeBootstrap(storage.storage());
        requireUsable(fixture, storage, "bootstrap crashed before disk mutation " + at);
      }
    }
  }

  /// On a full disk, the storage must notify its listener and wait for free space, without failing
  /// a write or losing data (durability.md rule D-e).
  @Test
  final void fullDiskNotifiesListenerAndDelaysWrite() throws StorageException {
    StorageFixture fixture = newFixture(disk(1));
    SimulatedDiskMedium medium = (SimulatedDiskMedium) fixture.medium();
    StorageDriver storage = bootstrapInTermOne(fixture);
    storage.append(TestEntries.commands(1, 1, 1, LARGE_ENTRY_BYTES));
    medium.setFull(true);

    StorageDriver.Pending held = null;
    while (held == null) {
      EntryBatch next =
          TestEntries.commands(fixture.model().lastIndex() + 1, 1, 1, LARGE_ENTRY_BYTES);
      StorageDriver.Pending append = storage.beginAppend(next);
      StorageDriver.WriteResult end =
          append.poll(storage.isDiskFull() ? 20 : patience().toMillis());
      if (end == null) {
        held = append;
      } else {
        assertNull(end.failure(), "a full disk must delay the write, not fail it");
        assertTrue(
            fixture.model().lastIndex() < MAX_DISK_OPERATIONS,
            "appends keep succeeding on a full disk");
      }
    }
    assertTrue(
        storage.wasDiskFullReported(),
        "an append is waiting for disk space, but the listener was not notified");

    medium.setFull(false);
    storage.storage().retryAllocation();
    String waited = "the append that waited for disk space";
    assertNull(held.awaitResult(patience(), waited).failure(), waited);
    assertTrue(
        !storage.isDiskFull(), "disk space is available again, but the listener was not notified");
    storage.append(TestEntries.commands(fixture.model().lastIndex() + 1, 1, 1, LARGE_ENTRY_BYTES));
    cutPower(fixture, 0);
    fixture.recover("after the disk was temporarily full");
  }
}
