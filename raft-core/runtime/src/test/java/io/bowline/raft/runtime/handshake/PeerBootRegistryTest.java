package io.bowline.raft.runtime.handshake;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.StorageFixture;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests that the ID of a peer's current startup is written to disk once, before Raft messages from
/// the peer are accepted.
class PeerBootRegistryTest {
  private static final Incarnation MEMBER = StorageFixture.OTHER.incarnation();

  private final RaftStorage storage = StorageFixture.bootstrap(new CrashDisk());
  private final ArrayDeque<Runnable> background = new ArrayDeque<>();
  private final List<Object> results = new ArrayList<>();
  private final PeerBootRegistry registry =
      new PeerBootRegistry(
          storage,
          background::add,
          Runnable::run,
          MEMBER::equals,
          (_, failure) -> results.add(failure));

  PeerBootRegistryTest() throws StorageException {}

  private void remember(Incarnation replica, long bootCounter) {
    registry.remember(replica, new BootId(bootCounter, 0), () -> results.add(bootCounter));
  }

  @Test
  void ignoresBootIdIfThePeerRestartsAgainWhileItIsBeingStored() {
    remember(MEMBER, 1);
    remember(MEMBER, 2);
    assertThat(results).isEmpty();

    background.removeLast().run();
    background.removeLast().run();
    remember(MEMBER, 2);

    assertThat(results).containsExactly(2L, 2L);
    assertThat(background).isEmpty();
  }

  @Test
  void reportsFailedBootIdWrite() {
    remember(MEMBER, 1);
    storage.close();

    background.remove().run();

    assertThat(results).singleElement().isInstanceOf(StorageException.class);
  }

  @Test
  void storesBootIdOfANonMemberBeforeAcceptingItsMessages() {
    Incarnation added = new Incarnation(0, 1);
    remember(added, 5);
    assertThat(results).isEmpty();

    background.remove().run();

    assertThat(results).containsExactly(5L);
    assertThat(storage.remembered()).containsEntry(added, new BootId(5, 0));
  }

  @Test
  void evictsOldestNonMemberWhenFull() {
    remember(MEMBER, 5);
    for (int i = 0; i < RaftStorage.MAX_REMEMBERED_PEERS; i++) {
      remember(new Incarnation(0, i), 5);
    }
    background.forEach(Runnable::run);

    assertThat(registry.latest(new Incarnation(0, 0))).isNull();
    assertThat(registry.isStale(new Incarnation(0, 1), new BootId(4, 0))).isTrue();
    assertThat(registry.isStale(MEMBER, new BootId(4, 0))).isTrue();
  }
}
