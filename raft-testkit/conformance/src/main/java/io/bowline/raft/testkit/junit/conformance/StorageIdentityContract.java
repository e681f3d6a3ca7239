package io.bowline.raft.testkit.junit.conformance;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// Tests that a storage persists its bootstrap state, its boot IDs (a counter and nonce for each
/// start), and whether it is fenced, that is, barred from further use (identity.md rules 1 to 6,
/// 11, 12).
abstract class StorageIdentityContract extends StorageContract {
  private static final Incarnation PEER_INCARNATION = StorageFixture.OTHER_PEER.incarnation();

  /// The ways in which a process can stop.
  enum StopMode {
    CLOSE,
    KILL,
    POWER_CUT
  }

  static List<StopMode> supportedStopModes(StorageMedium medium) {
    List<StopMode> ends = new ArrayList<>(List.of(StopMode.CLOSE));
    if (medium.survivesKill()) {
      ends.add(StopMode.KILL);
    }
    if (medium.survivesPowerCut()) {
      ends.add(StopMode.POWER_CUT);
    }
    return ends;
  }

  static void stop(StorageFixture fixture, StorageDriver storage, StopMode how) {
    switch (how) {
      case CLOSE -> storage.close();
      case KILL -> fixture.medium().killProcess();
      case POWER_CUT -> fixture.medium().powerCut();
    }
  }

  /// A replica must not store a term, vote or entry until its bootstrap is complete (durability.md
  /// rule O2).
  @Test
  final void rejectsWritesUntilBootstrapIsComplete() throws StorageException {
    StorageFixture fixture = newFixture();
    StorageDriver storage = fixture.createFresh(fixture.medium().process());
    assertEquals(Founding.FRESH, storage.storage().identity().founding());
    assertRejectsWrites(storage.storage());

    storage
        .storage()
        .saveFounding(Founding.written(StorageFixture.bootstrapMembership(storage.storage())));
    assertRejectsWrites(storage.storage());

    storage
        .storage()
        .saveFounding(Founding.complete(StorageFixture.bootstrapMembership(storage.storage())));
    storage.saveNextTerm(StorageFixture.SELF);
    storage.append(TestEntries.commands(1, 1, 1, 10));
  }

  private static void assertRejectsWrites(RaftStorage storage) {
    assertThrows(
        IllegalStateException.class,
        () -> storage.saveBallot(new Ballot(1, StorageFixture.SELF), _ -> {}),
        "saving a term and vote must fail before bootstrap is complete");
    assertThrows(
        IllegalStateException.class,
        () -> storage.append(List.of(TestEntries.commands(1, 1, 1, 10)), 0, _ -> {}),
        "appending must fail before bootstrap is complete");
  }

  /// A storage records its progress in forming a new group (bootstrap). Each step must be durable
  /// when its call returns, and the result cannot be changed once bootstrap is complete.
  @Test
  final void bootstrapStateSurvivesRestart() throws StorageException {
    for (StopMode how : supportedStopModes(medium())) {
      StorageFixture fixture = newFixture();
      StorageDriver storage = fixture.createFresh(fixture.medium().process());
      Membership record = StorageFixture.bootstrapMembership(storage.storage());
      Membership other = record.naming(StorageFixture.OTHER, new Incarnation(1, 1));
      for (Founding step :
          List.of(Founding.written(other), Founding.written(record), Founding.complete(record))) {
        storage.storage().saveFounding(step);
        assertEquals(step, storage.storage().identity().founding());
        stop(fixture, storage, how);
        storage = fixture.resume();
        assertEquals(step, storage.storage().identity().founding(), how + " after " + step);
      }
      RaftStorage complete = storage.storage();
      assertThrows(
          IllegalStateException.class, () -> complete.saveFounding(Founding.complete(other)));
      assertEquals(Founding.complete(record), complete.identity().founding());
    }
  }

  /// A node stores each peer's boot ID to detect a peer whose data was restored from an old copy.
  @Test
  final void peerBootIdsSurviveRestart() throws StorageException {
    for (StopMode how : supportedStopModes(medium())) {
      StorageFixture fixture = newFixture();
      StorageDriver storage = fixture.bootstrap();
      assertEquals(Map.of(), storage.storage().remembered());
      for (BootId bootId : List.of(new BootId(3, 5), new BootId(4, -9))) {
        storage.storage().remember(PEER_INCARNATION, bootId, _ -> false);
        stop(fixture, storage, how);
        storage = fixture.resume();
        assertEquals(
            Map.of(PEER_INCARNATION, bootId),
            storage.storage().remembered(),
            how + " after " + bootId);
      }
    }
  }

  @Test
  final void fullPeerTableEvictsLeastRecentNonMember() throws StorageException {
    StorageFixture fixture = newFixture();
    RaftStorage storage = fixture.bootstrap().storage();
    for (int peer = 1; peer <= RaftStorage.MAX_REMEMBERED_PEERS; peer++) {
      storage.remember(new Incarnation(1, peer), new BootId(1, peer), _ -> false);
    }
    Incarnation member = new Incarnation(1, 1);
    assertNull(storage.remember(new Incarnation(1, 2), new BootId(2, 2), member::equals));

    Incarnation evicted = storage.remember(PEER_INCARNATION, new BootId(1, 1), member::equals);

    assertEquals(new Incarnation(1, 3), evicted, "peer 1 is a member, and peer 2 was just updated");
    assertEquals(RaftStorage.MAX_REMEMBERED_PEERS, storage.remembered().size());
    assertFalse(storage.remembered().containsKey(evicted), "the evicted peer is still stored");
  }

  /// A replica that forgot that it is joining could bootstrap a second group.
  @Test
  final void joiningStateSurvivesRestart() throws StorageException {
    StorageFixture fixture = newFixture();
    Membership self = Membership.of(Member.voter(StorageFixture.NODE, "n1:1"));
    StorageProvider process = fixture.medium().process();
    RaftStorage created =
        process.join(
            StorageFixture.CLUSTER,
            StorageFixture.GROUP,
            StorageFixture.NODE,
            self,
            fixture.random());
    Identity first = created.identity();
    created.close();

    for (Identity found : List.of(first, process.owner(), fixture.resume().storage().identity())) {
      assertEquals(Founding.JOINING, found.founding());
      assertTrue(found.past().joined(), "past().joined() must be true after join");
      assertEquals(self, found.list());
      assertEquals(first.incarnation(), found.incarnation());
    }
  }

  /// Each start needs a random nonce. The restart counter alone cannot reveal data restored from an
  /// old copy, because restarting the copy raises its counter too.
  @Test
  final void eachBootRecordsUniqueNonce() throws StorageException {
    StorageFixture fixture = newFixture();
    List<BootId> starts = new ArrayList<>();
    StorageDriver storage = fixture.bootstrap();
    for (int start = 1; start <= 4; start++) {
      Identity now = storage.storage().identity();
      starts.add(now.current());
      for (BootId earlier : starts) {
        assertTrue(now.holds(earlier), "boot " + start + " lost the earlier boot ID " + earlier);
        assertFalse(now.holds(new BootId(earlier.counter(), earlier.nonce() + 1)));
      }
      assertFalse(
          now.holds(new BootId(start + 1, now.current().nonce())),
          "a future boot ID must not be recognized");
      storage.close();
      storage = fixture.resume();
    }
    assertEquals(
        4,
        starts.stream().map(BootId::nonce).distinct().count(),
        "each start must have a different nonce, but the starts were " + starts);
    assertNotEquals(starts.get(3), storage.storage().identity().current());
  }

  @Test
  final void fencedStorageRejectsWritesAndReopening() throws StorageException {
    for (StopMode how : supportedStopModes(medium())) {
      StorageFixture fixture = newFixture();
      StorageDriver storage = bootstrapInTermOne(fixture);

      storage.storage().fence("n2 remembers a boot ID that this replica does not have");

      StorageDriver.Pending vote = new StorageDriver.Pending(() -> {});
      storage.storage().saveBallot(new Ballot(9, StorageFixture.SELF), vote);
      assertNotNull(
          vote.awaitResult(patience(), "a vote on a fenced storage").failure(),
          "a fenced storage must not save a vote");
      stop(fixture, storage, how);
      StorageException error = assertThrows(StorageException.class, fixture::resume);
      assertTrue(String.valueOf(error.getMessage()).contains("n2 remembers"), error.getMessage());
    }
  }
}
