package io.bowline.raft.runtime.handshake;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Fixture;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a peer's boot ID is written once, before the peer is admitted. */
class PeerBootRegistryTest {
  private static final Incarnation MEMBER = Fixture.OTHER.incarnation();

  private final RaftStorage storage = Fixture.bootstrap(new CrashDisk());
  private final ArrayDeque<Runnable> background = new ArrayDeque<>();
  private final List<Object> heard = new ArrayList<>();
  private final PeerBootRegistry memory =
      new PeerBootRegistry(storage, background::add, Runnable::run, MEMBER::equals, heard::add);

  PeerBootRegistryTest() throws StorageException {}

  private void meets(Incarnation directory, long start) {
    memory.remember(directory, new StartPair(start, 0), () -> heard.add(start));
  }

  @Test
  void aStartThatIsOvertakenOnItsWayToTheDiskNeverCounts() {
    meets(MEMBER, 1);
    meets(MEMBER, 2);
    assertThat(heard).isEmpty();

    background.removeLast().run();
    background.removeLast().run();
    meets(MEMBER, 2);

    assertThat(heard).containsExactly(2L, 2L);
    assertThat(background).isEmpty();
  }

  @Test
  void aStartThatCannotBeWrittenIsAFailure() {
    meets(MEMBER, 1);
    storage.close();

    background.remove().run();

    assertThat(heard).singleElement().isInstanceOf(StorageException.class);
  }

  @Test
  void theStartOfOneThatIsNoMemberYetIsDurableBeforeItPasses() {
    Incarnation added = new Incarnation(0, 1);
    meets(added, 5);
    assertThat(heard).isEmpty();

    background.remove().run();

    assertThat(heard).containsExactly(5L);
    assertThat(storage.remembered()).containsEntry(added, new StartPair(5, 0));
  }

  @Test
  void ofManyTheOldestIsForgottenButNoMember() {
    meets(MEMBER, 5);
    for (int i = 0; i < RaftStorage.MOST_REMEMBERED; i++) {
      meets(new Incarnation(0, i), 5);
    }
    background.forEach(Runnable::run);

    assertThat(memory.of(new Incarnation(0, 0))).isNull();
    assertThat(memory.isStale(new Incarnation(0, 1), new StartPair(4, 0))).isTrue();
    assertThat(memory.isStale(MEMBER, new StartPair(4, 0))).isTrue();
  }
}
