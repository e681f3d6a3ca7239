package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.Peer;
import io.bowline.raft.testkit.simulation.Prng;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Tests that completed writes survive a process kill or power cut, and that overwritten entries
 * never reappear.
 */
abstract class StorageDeaths extends StorageFoundings {
  private static final int RANDOM_LIVES = 4;
  private static final int STEPS = 120;

  @Test
  final void whatWasCompletedOutlivesTheProcess() throws StorageException {
    assumeTrue(place().medium().survivesKill(), "the medium does not survive a process kill");
    dieAfterEachCall(End.KILL);
  }

  @Test
  final void whatWasCompletedOutlivesAPowerCut() throws StorageException {
    assumeTrue(place().medium().survivesPowerCut(), "the medium does not survive a power cut");
    dieAfterEachCall(End.POWER_CUT);
  }

  private void dieAfterEachCall(End how) throws StorageException {
    for (int calls = 1; calls <= 6; calls++) {
      StorageFixture place = place();
      StorageDriver storage = inTermOne(place);
      for (int call = 1; call <= calls; call++) {
        long next = place.model().lastIndex() + 1;
        if (call % 3 == 0) {
          storage.idle();
        } else {
          storage.append(
              TestEntries.commands(next, 1, call, 200 * call),
              TestEntries.commands(next + call, 1, 1, 10));
        }
      }
      end(place, storage, how);
      place.recover(how + " after " + calls + " completed calls");
    }
  }

  /**
   * Raft paper §5.3: a node that has acknowledged an overwrite must not show the old entries again.
   */
  @Test
  final void whatWasOverwrittenNeverComesBack() throws StorageException {
    for (End how : endsOf(medium())) {
      for (End again : endsOf(medium())) {
        StorageFixture place = place();
        StorageDriver storage = inTermOne(place);
        storage.append(TestEntries.commands(1, 1, 8, 60));
        storage.saveNextTerm(null);
        storage.append(TestEntries.commands(4, 2, 1, 60));
        end(place, storage, how);
        String story = how + " after overwriting from index 4";
        StorageDriver next = place.recover(story);
        next.append(TestEntries.commands(5, 2, 1, 60));
        end(place, next, again);
        place.recover(story + ", one more entry, and " + again);
      }
    }
  }

  /**
   * A node may vote only once per term, so a saved term and vote must never be lost (Raft paper
   * §5.2).
   */
  @Test
  final void aBallotNeverGoesBack() throws StorageException {
    for (End how : endsOf(medium())) {
      StorageFixture place = place();
      StorageDriver storage = place.bootstrap();
      Ballot last = Ballot.NONE;
      for (int term = 1; term <= 6; term++) {
        for (@Nullable Peer vote : new @Nullable Peer[] {null, StorageFixture.STRANGER}) {
          last = new Ballot(term, vote);
          storage.save(last);
          end(place, storage, how);
          storage = place.resume();
          assertEquals(last, storage.storage().ballot(), how + " after saving the term and vote");
        }
      }
      for (int start = 0; start < 3; start++) {
        end(place, storage, how);
        storage = place.resume();
        assertEquals(
            last,
            storage.storage().ballot(),
            how + " with no term and vote write since the last restart");
      }
    }
  }

  /**
   * Data read during recovery may exist only in the page cache, so recovery must make it durable
   * (durability D-h).
   */
  @Test
  final void whatAStartHasFoundOutlivesAPowerCut() throws StorageException {
    StorageMedium first = place().medium();
    assumeTrue(
        first.survivesKill() && first.survivesPowerCut(),
        "the medium must survive both a process kill and a power cut");
    if (first instanceof SimulatedDiskMedium) {
      for (int at = 1; foundOutlives(CrashPoint.kill(at)); at++) {
        assertTrue(at < 1_000, "the appends made too many disk mutations");
      }
    } else {
      foundOutlives(CrashPoint.NEVER);
    }
  }

  /**
   * Crashes during an append, recovers, cuts the power and recovers again. Returns whether the
   * crash point was reached.
   */
  private boolean foundOutlives(CrashPoint strike) throws StorageException {
    StorageFixture place = place();
    StorageDriver storage = inTermOne(place);
    boolean struck = true;
    try {
      if (place.medium() instanceof SimulatedDiskMedium disk) {
        disk.current().arm(strike);
      }
      storage.append(TestEntries.commands(1, 1, 4, 300));
      storage.append(TestEntries.commands(5, 1, 4, 900));
      struck = false;
    } catch (SimulatedCrash killed) {
      // Expected. Unsynced data now exists only in the page cache.
    }
    place.medium().killProcess();
    place.recover("killed during an append at " + strike);
    place.medium().powerCut();
    place.recover("a power cut right after recovering from " + strike);
    return struck;
  }

  /** Compares the storage with the model across random operations, crashes and restarts. */
  @Test
  final void aLongLifeEqualsTheModel() throws StorageException {
    for (int seed = 1; seed <= RANDOM_LIVES; seed++) {
      StorageFixture place = place();
      Prng random = new Prng(seed);
      List<End> ends = endsOf(place.medium());
      StorageDriver storage = inTermOne(place);
      for (int step = 0; step < STEPS; step++) {
        int what = random.nextInt(20);
        if (what < 10) {
          storage.append(batches(place, storage, random));
        } else if (what < 12) {
          storage.saveNextTerm(random.nextBoolean() ? StorageFixture.SELF : null);
        } else if (what < 13) {
          storage.idle();
        } else if (what < 18) {
          readSomewhere(place, storage, random);
        } else {
          End how = ends.get(random.nextInt(ends.size()));
          end(place, storage, how);
          storage = place.recover("seed " + seed + ", step " + step + ", " + how);
        }
      }
      storage.requireModel();
    }
  }

  private static EntryBatch[] batches(StorageFixture place, StorageDriver storage, Prng random) {
    long last = place.model().lastIndex();
    long first = last + 1;
    if (last > 0 && random.nextInt(4) == 0) {
      storage.saveNextTerm(null); // An overwrite always comes from a later term.
      first = Math.max(1, last - random.nextInt(6));
    }
    EntryBatch[] batches = new EntryBatch[1 + random.nextInt(3)];
    for (int i = 0; i < batches.length; i++) {
      int bytes = random.nextInt(15) == 0 ? random.nextInt(40_000) : random.nextInt(300);
      long term = place.model().ballot().term();
      batches[i] = TestEntries.commands(first, term, 1 + random.nextInt(4), bytes);
      first = batches[i].lastIndex() + 1;
    }
    return batches;
  }

  private static void readSomewhere(StorageFixture place, StorageDriver storage, Prng random)
      throws StorageException {
    long last = place.model().lastIndex();
    if (last > 0) {
      long first = 1 + random.nextLong(last);
      EntryBatch batch = storage.storage().read(first, random.logUniform(1, 50_000));
      assertEquals(
          place.model().log().subList((int) first - 1, (int) first - 1 + batch.count()),
          TestEntries.of(batch));
    }
  }
}
