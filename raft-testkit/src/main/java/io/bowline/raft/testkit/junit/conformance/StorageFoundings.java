package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests that a storage persists its bootstrap state, boot IDs and fencing (identity 1 to 6, 11,
 * 12).
 */
abstract class StorageFoundings extends StorageRules {
  private static final Incarnation MET = StorageFixture.STRANGER.incarnation();

  /** The ways in which a process can stop. */
  enum End {
    CLOSE,
    KILL,
    POWER_CUT
  }

  static List<End> endsOf(StorageMedium medium) {
    List<End> ends = new ArrayList<>(List.of(End.CLOSE));
    if (medium.survivesKill()) {
      ends.add(End.KILL);
    }
    if (medium.survivesPowerCut()) {
      ends.add(End.POWER_CUT);
    }
    return ends;
  }

  static void end(StorageFixture place, StorageDriver storage, End how) {
    switch (how) {
      case CLOSE -> storage.close();
      case KILL -> place.medium().killProcess();
      case POWER_CUT -> place.medium().powerCut();
    }
  }

  /**
   * A replica must not store a term, vote or entry until its bootstrap is complete (durability O2).
   */
  @Test
  final void nothingIsWrittenBeforeTheFoundingIsComplete() throws StorageException {
    StorageFixture place = place();
    StorageDriver storage = place.fresh(place.medium().process());
    assertEquals(Founding.FRESH, storage.storage().identity().founding());
    refusesWrites(storage.storage());

    storage.storage().saveFounding(Founding.written(StorageFixture.record(storage.storage())));
    refusesWrites(storage.storage());

    storage.storage().saveFounding(Founding.complete(StorageFixture.record(storage.storage())));
    storage.saveNextTerm(StorageFixture.SELF);
    storage.append(TestEntries.commands(1, 1, 1, 10));
  }

  private static void refusesWrites(RaftStorage storage) {
    assertThrows(
        IllegalStateException.class,
        () -> storage.saveBallot(new Ballot(1, StorageFixture.SELF), failure -> {}),
        "saving a term and vote must fail before bootstrap is complete");
    assertThrows(
        IllegalStateException.class,
        () -> storage.append(List.of(TestEntries.commands(1, 1, 1, 10)), 0, failure -> {}),
        "appending must fail before bootstrap is complete");
  }

  /**
   * Each bootstrap step is durable when its call returns, and a completed bootstrap cannot be
   * changed.
   */
  @Test
  final void theFoundingIsKept() throws StorageException {
    for (End how : endsOf(medium())) {
      StorageFixture place = place();
      StorageDriver storage = place.fresh(place.medium().process());
      Membership record = StorageFixture.record(storage.storage());
      Membership other = record.naming(StorageFixture.OTHER, new Incarnation(1, 1));
      for (Founding step :
          List.of(Founding.written(other), Founding.written(record), Founding.complete(record))) {
        storage.storage().saveFounding(step);
        assertEquals(step, storage.storage().identity().founding());
        end(place, storage, how);
        storage = place.resume();
        assertEquals(step, storage.storage().identity().founding(), how + " after " + step);
      }
      RaftStorage complete = storage.storage();
      assertThrows(
          IllegalStateException.class, () -> complete.saveFounding(Founding.complete(other)));
      assertEquals(Founding.complete(record), complete.identity().founding());
    }
  }

  /**
   * A node stores the boot IDs of its peers to detect a peer that was restored from an old copy.
   */
  @Test
  final void theStartsOfOthersAreRemembered() throws StorageException {
    for (End how : endsOf(medium())) {
      StorageFixture place = place();
      StorageDriver storage = place.bootstrap();
      assertEquals(Map.of(), storage.storage().remembered());
      for (StartPair pair : List.of(new StartPair(3, 5), new StartPair(4, -9))) {
        storage.storage().remember(MET, pair, any -> false);
        end(place, storage, how);
        storage = place.resume();
        assertEquals(Map.of(MET, pair), storage.storage().remembered(), how + " after " + pair);
      }
    }
  }

  /**
   * The restart counter alone cannot reveal a restored copy, because restarting the copy raises its
   * counter too.
   */
  @Test
  final void eachStartHasANonceThatOnlyItsDirectoryHolds() throws StorageException {
    StorageFixture place = place();
    List<StartPair> starts = new ArrayList<>();
    StorageDriver storage = place.bootstrap();
    for (int start = 1; start <= 4; start++) {
      Identity now = storage.storage().identity();
      starts.add(now.current());
      for (StartPair earlier : starts) {
        assertTrue(now.holds(earlier), "boot " + start + " lost the earlier boot ID " + earlier);
        assertFalse(now.holds(new StartPair(earlier.counter(), earlier.nonce() + 1)));
      }
      assertFalse(
          now.holds(new StartPair(start + 1, now.current().nonce())),
          "a future boot ID must not be recognized");
      storage.close();
      storage = place.resume();
    }
    assertEquals(4, starts.stream().map(StartPair::nonce).distinct().count(), "nonces " + starts);
    assertNotEquals(starts.get(3), storage.storage().identity().current());
  }

  @Test
  final void whatIsFencedTakesNothingAndIsNotOpenedAgain() throws StorageException {
    for (End how : endsOf(medium())) {
      StorageFixture place = place();
      StorageDriver storage = inTermOne(place);

      storage.storage().fence("n2 remembers a boot ID that this replica does not have");

      StorageDriver.Pending vote = new StorageDriver.Pending(() -> {});
      storage.storage().saveBallot(new Ballot(9, StorageFixture.SELF), vote);
      assertNotNull(
          vote.require(patience(), "a vote on a fenced storage").failure(),
          "a fenced storage must not save a vote");
      end(place, storage, how);
      StorageException said = assertThrows(StorageException.class, place::resume);
      assertTrue(String.valueOf(said.getMessage()).contains("n2 remembers"), said.getMessage());
    }
  }
}
