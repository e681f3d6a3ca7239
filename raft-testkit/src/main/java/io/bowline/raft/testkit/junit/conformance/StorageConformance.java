package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.storage.StorageProvider;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Conformance tests for a storage implementation. Extend this class and implement {@code medium()}.
 *
 * <pre>{@code
 * class MyStorageTest extends StorageConformance {
 *   @Override
 *   protected StorageMedium medium() {
 *     return StorageMedium.onDisk(disk -> new MyStorage(disk, Path.of("/data")));
 *   }
 * }
 * }</pre>
 *
 * <p>For a storage built on {@link io.bowline.raft.disk.Disk}, the tests also inject a crash or I/O
 * error at every disk mutation. For any other storage, implement {@link StorageMedium} and declare
 * whether it survives process kills and power cuts; tests that do not apply are skipped with a
 * reason. All random choices use fixed seeds, so failures are reproducible.
 */
public abstract class StorageConformance extends StorageDeaths {
  private static final int ENDLESS = 2_000;
  private static final int LARGE = 24_000;

  /**
   * The first disk mutation at which the recovery tests crash the workload. They advance in strides
   * and, after each crash, inject a fault at every mutation of the recovery.
   */
  private static final int FIRST = 8;

  private static final int STRIDE = 15;
  private static final int ENOUGH = 80;

  /** Creates the test instance; JUnit calls this once per test. */
  protected StorageConformance() {}

  private SimulatedDiskMedium disk(long seed) {
    StorageMedium medium = medium();
    assumeTrue(medium instanceof SimulatedDiskMedium, "the storage is not built on Disk");
    return ((SimulatedDiskMedium) medium).another(seed);
  }

  /**
   * Runs appends, term and vote writes, overwrites and an idle call, with enough data to need a
   * second segment. Returns false at the first failed write.
   */
  private static boolean live(StorageDriver storage) {
    return storage.trySave(new Ballot(1, StorageFixture.SELF)) == null
        && storage.tryAppend(TestEntries.commands(1, 1, 2, 100)) == null
        && storage.tryAppend(TestEntries.commands(3, 1, 2, 700), TestEntries.commands(5, 1, 1, 9))
            == null
        && storage.trySave(new Ballot(2, null)) == null
        && storage.tryAppend(TestEntries.commands(4, 2, 1, 1_500)) == null
        && storage.tryIdle() == null
        && storage.tryAppend(TestEntries.commands(5, 2, 1, LARGE)) == null
        && storage.tryAppend(TestEntries.commands(6, 2, 1, LARGE)) == null
        && storage.tryAppend(TestEntries.commands(7, 2, 1, LARGE)) == null
        && storage.trySave(new Ballot(3, StorageFixture.STRANGER)) == null
        && storage.tryAppend(TestEntries.commands(7, 3, 3, 40)) == null;
  }

  /**
   * Runs the workload up to the crash point. Returns {@code null} if the workload finishes without
   * reaching it.
   */
  private @Nullable StorageFixture struck(long seed, CrashPoint strike) throws StorageException {
    StorageFixture place = place(disk(seed));
    SimulatedDiskMedium medium = (SimulatedDiskMedium) place.medium();
    StorageDriver storage = place.bootstrap();
    medium.current().arm(strike);
    try {
      live(storage);
    } catch (SimulatedCrash killed) {
      return place;
    }
    assertTrue(strike.at() < ENDLESS, "the workload made too many disk mutations");
    return medium.current().isStruck() ? place : null;
  }

  private static void lose(StorageFixture place, double survival) {
    ((SimulatedDiskMedium) place.medium()).powerCut(survival);
  }

  /** Asserts that a recovered storage accepts new entries and makes them durable. */
  private static void requireUsable(StorageFixture place, StorageDriver storage, String story)
      throws StorageException {
    storage.saveNextTerm(null);
    long next = place.model().lastIndex() + 1;
    storage.append(TestEntries.commands(next, place.model().ballot().term(), 2, 90));
    lose(place, 0);
    place.recover(story + ", then two entries and a power cut").close();
  }

  @Test
  final void aDeathAtAnyChangeOfTheDiskLosesNothingThatWasCompleted() throws StorageException {
    for (End how : List.of(End.KILL, End.POWER_CUT)) {
      int at = 1;
      for (StorageFixture place = struck(at, CrashPoint.kill(at)); place != null; ) {
        String story = how + " before disk mutation " + at;
        if (how == End.KILL) {
          place.medium().killProcess();
        } else {
          lose(place, 0);
        }
        requireUsable(place, place.recover(story), story);
        at++;
        place = struck(at, CrashPoint.kill(at));
      }
      assertTrue(at > 1, "the storage never wrote to its disk");
    }
  }

  @Test
  final void aTornWriteIsNeverHalfAnEntry() throws StorageException {
    int at = 1;
    for (StorageFixture place = struck(at, CrashPoint.tear(at)); place != null; ) {
      lose(place, 1);
      place.recover("write " + at + " was torn after half of its sectors");
      place = struck(++at, CrashPoint.tear(at));
    }
    at = 1;
    for (StorageFixture place = struck(at, CrashPoint.kill(at)); place != null; ) {
      lose(place, 0.5);
      String story =
          "a power cut before disk mutation " + at + " lost half of the unsynced sectors";
      requireUsable(place, place.recover(story), story);
      place = struck(++at, CrashPoint.kill(at));
    }
  }

  /** After a write or fsync fails, every later write must fail too (durability D-e). */
  @Test
  final void afterAFailedWriteOrForceNothingIsCompletedAnyMore() throws StorageException {
    int poisoned = 0;
    for (End how : List.of(End.KILL, End.POWER_CUT)) {
      int at = 1;
      boolean struck = true;
      while (struck) {
        assertTrue(at < ENDLESS, "the workload made too many disk mutations");
        StorageFixture place = place(disk(at));
        StorageDriver storage = place.bootstrap();
        CrashingDisk process = ((SimulatedDiskMedium) place.medium()).current();
        process.arm(CrashPoint.fail(at));
        boolean whole = live(storage);
        struck = process.isStruck();
        String story = "write or fsync " + at + " failed";
        if (!whole) {
          assertTrue(struck, "a write failed although no fault was injected");
          requirePoisoned(place, storage, story);
          poisoned++;
        }
        end(place, storage, how);
        place.recover(story + ", then " + how);
        lose(place, 0);
        place.recover(story + ", then " + how + " and a power cut");
        at++;
      }
    }
    assertTrue(poisoned > 0, "the storage never reported an injected write or fsync failure");
  }

  /**
   * Asserts that further writes fail. They bypass the model, because they must leave nothing on
   * disk.
   */
  private void requirePoisoned(StorageFixture place, StorageDriver storage, String story) {
    StorageDriver.Pending ballot = new StorageDriver.Pending(() -> {});
    storage.storage().saveBallot(new Ballot(9, StorageFixture.STRANGER), ballot);
    requireFailure(ballot, "a term and vote write after " + story);
    if (place.model().ballot().term() > 0) { // Appends are not allowed in term 0.
      StorageDriver.Pending append = new StorageDriver.Pending(() -> {});
      storage.storage().append(List.of(TestEntries.commands(1, 1, 1, 33)), 0, append);
      requireFailure(append, "an append after " + story);
    }
  }

  private void requireFailure(StorageDriver.Pending pending, String what) {
    assertNotNull(pending.require(patience(), what).failure(), what + " was reported as durable");
  }

  /** Recovery also writes to the disk, so it must be restartable after a crash at any point. */
  @Test
  final void aDeathInRecoveryIsRecoveredFrom() throws StorageException {
    for (int before = FIRST; before < ENOUGH; before += STRIDE) {
      boolean struck = true;
      for (int at = 1; struck; at++) {
        StorageFixture place = struck(at, CrashPoint.kill(before));
        if (place == null) {
          break;
        }
        place.medium().killProcess();
        SimulatedDiskMedium medium = (SimulatedDiskMedium) place.medium();
        StorageProvider process = medium.process(CrashPoint.kill(at));
        String story =
            "disk mutation "
                + before
                + " of the workload, then mutation "
                + at
                + " of the recovery";
        struck = !opens(place, process, story);
        assertTrue(at < ENDLESS, "recovery made too many disk mutations");
        if (at % 2 == 0) {
          lose(place, at % 4 == 0 ? 0 : 0.5);
        } else {
          medium.killProcess();
        }
        place.recover("killed before " + story);
        lose(place, 0);
        place.recover("a power cut after " + story);
      }
    }
  }

  /**
   * Opens the storage and checks it against the model. Returns false if the process crashes while
   * doing so.
   */
  private static boolean opens(StorageFixture place, StorageProvider process, String story)
      throws StorageException {
    try {
      place.requireLegal(place.resume(process), story);
      return true;
    } catch (SimulatedCrash killed) {
      return false;
    }
  }

  /**
   * A storage must not serve recovered data that it failed to make durable (durability D-e, D-h).
   */
  @Test
  final void aRecoveryThatCannotWriteDoesNotServe() throws StorageException {
    int refused = 0;
    for (int before = FIRST; before < ENOUGH; before += STRIDE) {
      boolean struck = true;
      for (int at = 1; struck; at++) {
        StorageFixture place = struck(at, CrashPoint.kill(before));
        if (place == null) {
          break;
        }
        place.medium().killProcess();
        SimulatedDiskMedium medium = (SimulatedDiskMedium) place.medium();
        String story = "write or fsync " + at + " of the recovery failed";
        try {
          place.requireLegal(place.resume(medium.process(CrashPoint.fail(at))), story);
        } catch (StorageException said) {
          refused++;
        }
        struck = medium.current().isStruck();
        assertTrue(at < ENDLESS, "recovery made too many disk mutations");
        lose(place, 0);
        place.recover("a power cut after " + story);
      }
    }
    assertTrue(refused > 0, "recovery never reported an injected I/O failure");
  }

  @Test
  final void aBootstrapThatIsCutLeavesAPlaceThatOpens() throws StorageException {
    for (double survival : new double[] {0, 0.5, 1}) {
      boolean struck = true;
      for (int at = 1; struck; at++) {
        StorageFixture place = place(disk(at));
        SimulatedDiskMedium medium = (SimulatedDiskMedium) place.medium();
        try {
          place.bootstrap(medium.process(CrashPoint.kill(at)));
        } catch (SimulatedCrash killed) {
          // Expected. The state left on disk is checked below.
        }
        struck = medium.current().isStruck();
        assertTrue(at < ENDLESS, "bootstrap made too many disk mutations");
        lose(place, survival);
        StorageProvider next = medium.process();
        StorageDriver storage = next.exists() ? place.resume(next) : place.bootstrap(next);
        place.requireLegal(storage, "bootstrap crashed before disk mutation " + at);
        StorageFixture.found(storage.storage());
        requireUsable(place, storage, "bootstrap crashed before disk mutation " + at);
      }
    }
  }

  /**
   * On a full disk, the storage must notify its listener and wait for free space, without failing a
   * write or losing data (durability D-e).
   */
  @Test
  final void aFullDiskIsToldAndIsNoFailedWrite() throws StorageException {
    StorageFixture place = place(disk(1));
    SimulatedDiskMedium medium = (SimulatedDiskMedium) place.medium();
    StorageDriver storage = inTermOne(place);
    storage.append(TestEntries.commands(1, 1, 1, LARGE));
    medium.full(true);

    StorageDriver.Pending held = null;
    while (held == null) {
      EntryBatch next = TestEntries.commands(place.model().lastIndex() + 1, 1, 1, LARGE);
      StorageDriver.Pending append = storage.beginAppend(next);
      StorageDriver.End end = append.poll(storage.lacksRoom() ? 20 : patience().toMillis());
      if (end == null) {
        held = append;
      } else {
        assertNull(end.failure(), "a full disk must delay the write, not fail it");
        assertTrue(place.model().lastIndex() < ENDLESS, "appends keep succeeding on a full disk");
      }
    }
    assertTrue(
        storage.wasToldOfLack(),
        "an append is waiting for disk space, but the listener was not notified");

    medium.full(false);
    storage.storage().seekRoom();
    String waited = "the append that waited for disk space";
    assertNull(held.require(patience(), waited).failure(), waited);
    assertTrue(
        !storage.lacksRoom(), "disk space is available again, but the listener was not notified");
    storage.append(TestEntries.commands(place.model().lastIndex() + 1, 1, 1, LARGE));
    lose(place, 0);
    place.recover("after the disk was temporarily full");
  }
}
