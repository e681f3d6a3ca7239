package io.bowline.raft.storage.group;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.INITIAL;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.OTHER;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.bootstrap;
import static io.bowline.raft.storage.directory.StorageFixture.bootstrapRecord;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.file.Path;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/// Tests that a data directory durably stores its bootstrap progress, the starts of this replica
/// and its peers, and the mark that bars a replica from running (identity.md rules 1 to 12,
/// durability.md rule F0).
class DirectoryMetadataTest {
  private static final Path IDENTITY = DIRECTORY.resolve(IdentityFile.NAME);
  private static final Path PEERS = DIRECTORY.resolve(PeersFile.NAME);

  private static RaftStorage fresh(CrashDisk disk) throws StorageException {
    return StorageFixture.on(disk)
        .bootstrap(CLUSTER, GROUP, NODE, INITIAL, new SplittableRandom(1));
  }

  /// A storage operation to interrupt with a power cut.
  private interface Step {
    void run(RaftStorage storage) throws StorageException;
  }

  /// Cuts the power at each disk operation of the step, and returns the distinct recovered states.
  private static Set<String> afterEachCut(Step step) throws StorageException {
    TreeSet<String> seen = new TreeSet<>();
    CrashDisk intact = new CrashDisk();
    RaftStorage first = fresh(intact);
    int from = intact.operations();
    step.run(first);
    for (int cut = from; cut <= intact.operations(); cut++) {
      CrashDisk disk = new CrashDisk();
      RaftStorage storage = fresh(disk);
      disk.cutBefore(cut);
      boolean ended = false;
      try {
        step.run(storage);
        ended = true;
      } catch (CrashDisk.PowerCut _) {
        // The simulated power cut is expected. The state that it leaves is checked below.
      }
      for (boolean survives : new boolean[] {true, false}) {
        String found = recoveredState(disk.afterPowerCut(survives));
        seen.add(found);
        if (ended) {
          assertThat(found).isEqualTo(recoveredState(intact.afterPowerCut(false)));
        }
      }
    }
    return seen;
  }

  private static String recoveredState(CrashDisk disk) {
    try {
      RaftStorage storage = resume(disk);
      return storage.identity().founding().state() + " " + storage.remembered().values();
    } catch (StorageException e) {
      return String.valueOf(e.getMessage()).replaceAll("\\. Ways.*", "");
    }
  }

  @Test
  void metadataUpdatesAreAtomicUnderPowerCut() throws Exception {
    assertThat(
            afterEachCut(
                storage -> storage.saveFounding(Founding.written(bootstrapRecord(storage)))))
        .containsExactlyInAnyOrder("FRESH []", "WRITTEN []");
    assertThat(
            afterEachCut(
                storage -> storage.saveFounding(Founding.complete(bootstrapRecord(storage)))))
        .containsExactlyInAnyOrder("COMPLETE []", "FRESH []");
    assertThat(
            afterEachCut(
                storage -> storage.remember(OTHER.incarnation(), new BootId(2, 3), _ -> false)))
        .containsExactlyInAnyOrder("FRESH []", "FRESH [BootId[counter=2, nonce=3]]");
    assertThat(afterEachCut(storage -> storage.fence("told by n2")))
        .containsExactlyInAnyOrder(DIRECTORY + " is fenced: told by n2", "FRESH []");
  }

  @Test
  void failedUpdateThrowsAndKeepsInMemoryState() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = fresh(disk);
    disk.failFsync(1);
    assertThatThrownBy(() -> storage.saveFounding(Founding.written(bootstrapRecord(storage))))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining(IDENTITY + " cannot be replaced")
        .hasMessageContaining("Input/output error");
    assertThat(storage.identity().founding()).isEqualTo(Founding.FRESH);
  }

  @Test
  void startFailsIfATermIsStoredButTheIdentityFilePredatesBootstrap() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = fresh(disk);
    byte[] old = disk.content(IDENTITY);
    StorageFixture.completeBootstrap(storage);
    saveBallot(storage, 3);
    disk.overwrite(IDENTITY, old);
    assertThatThrownBy(() -> resume(disk.afterProcessCrash()))
        .hasMessageContaining("is fenced: it holds term 3, but its bootstrap state is FRESH")
        .hasMessageContaining("docs/operations/copies.md");

    append(storage, Entries.batch(1, 3, 1, 10));
    disk.overwrite(IDENTITY, old);
    assertThatThrownBy(() -> resume(disk.afterProcessCrash()))
        .hasMessageContaining("holds term 3 and entries");
  }

  @Test
  void onlySoleVoterStartsWithoutPeersFile() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk);
    storage.remember(OTHER.incarnation(), new BootId(2, 3), _ -> false);
    storage.close();

    byte[] intact = disk.content(PEERS);
    for (int at = 0; at < intact.length; at++) {
      CrashDisk corrupt = disk.afterProcessCrash();
      byte[] bytes = intact.clone();
      bytes[at] ^= 0x10;
      corrupt.overwrite(PEERS, bytes);
      assertThatThrownBy(() -> resume(corrupt))
          .isInstanceOf(StorageException.class)
          .hasMessageContaining(PEERS.toString())
          .hasMessageContaining("docs/operations/copies.md");
    }
    CrashDisk missing = disk.afterProcessCrash();
    missing.delete(PEERS);
    assertThatThrownBy(() -> resume(missing)).hasMessageContaining(PEERS + ": it is missing");

    CrashDisk alone = new CrashDisk();
    Membership one = Membership.of(Member.voter(NODE, "localhost:1"));
    StorageFixture.on(alone).bootstrap(CLUSTER, GROUP, NODE, one, new SplittableRandom(1)).close();
    alone.delete(PEERS);
    RaftStorage again = resume(alone);
    assertThat(again.remembered()).isEmpty();
    again.remember(OTHER.incarnation(), new BootId(2, 3), _ -> false);
    again.close();
    assertThat(resume(alone).remembered()).hasSize(1);
  }

  @Test
  void olderBootIdDoesNotReplaceNewerOne() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk);
    storage.remember(OTHER.incarnation(), new BootId(3, 5), _ -> false);
    storage.remember(OTHER.incarnation(), new BootId(2, 4), _ -> false);
    storage.close();

    assertThat(resume(disk).remembered())
        .containsExactly(entry(OTHER.incarnation(), new BootId(3, 5)));
  }

  @Test
  void peersFileMayBeMissingOnlyIfTheLatestMembershipHasNoOtherVoter() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage =
        StorageFixture.on(disk)
            .bootstrap(CLUSTER, GROUP, NODE, StorageFixture.INITIAL, new SplittableRandom(1));
    Membership two = StorageFixture.bootstrapRecord(storage);
    Membership one = Membership.of(two.members().getFirst());
    storage.saveFounding(Founding.complete(one));
    StorageFixture.saveBallot(storage, 1);
    StorageFixture.append(storage, Entries.membership(1, 1, two));
    CrashDisk grown = disk.afterProcessCrash();
    StorageFixture.append(storage, Entries.membership(2, 1, one));
    CrashDisk shrunk = disk.afterProcessCrash();

    grown.lose(StorageFixture.DIRECTORY.resolve(PeersFile.NAME));
    shrunk.lose(StorageFixture.DIRECTORY.resolve(PeersFile.NAME));

    assertThatThrownBy(() -> resume(grown)).hasMessageContaining("peers: it is missing");
    assertThat(resume(shrunk).remembered()).isEmpty();
  }

  @Test
  void corruptIdentityIsRejectedWithFileName() throws Exception {
    CrashDisk disk = new CrashDisk();
    bootstrap(disk).close();
    byte[] intact = disk.content(IDENTITY);
    for (int at = 0; at < intact.length; at++) {
      byte[] bytes = intact.clone();
      bytes[at] ^= 0x41;
      disk.overwrite(IDENTITY, bytes);
      assertThatThrownBy(() -> resume(disk))
          .isInstanceOf(StorageException.class)
          .hasMessageContaining(IDENTITY.toString());
    }
  }

  @Test
  void copiedDirectoryAndItsOriginalGetDifferentBootIdsOnRestart() throws Exception {
    CrashDisk original = new CrashDisk();
    bootstrap(original).close();
    CrashDisk copy = original.afterProcessCrash();
    BootId met = resume(original).identity().current();

    for (int start = 0; start < 10; start++) {
      SplittableRandom random = new SplittableRandom(100 + start);
      RaftStorage again = StorageFixture.on(copy).resume(CLUSTER, GROUP, NODE, random);
      assertThat(again.identity().holds(met)).as("start " + start).isFalse();
      assertThat(again.identity().startCounter()).isGreaterThanOrEqualTo(met.counter());
      again.close();
    }
  }

  @Test
  void fullPeersFileEvictsOldestNonMemberAndRejectsWritesAfterClose() throws Exception {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = bootstrap(disk);
    for (int i = 0; i < PeersFile.MAX_PEERS; i++) {
      storage.remember(new Incarnation(i, i), new BootId(1, i), _ -> false);
    }
    assertThat(storage.remember(new Incarnation(1, 1), new BootId(2, 1), _ -> false)).isNull();
    assertThat(
            storage.remember(
                new Incarnation(-1, 1), new BootId(1, 1), new Incarnation(0, 0)::equals))
        .isEqualTo(new Incarnation(2, 2));
    storage.remember(new Incarnation(7, 7), new BootId(2, 7), _ -> false);
    storage.close();
    assertThatThrownBy(() -> storage.remember(new Incarnation(7, 7), new BootId(3, 7), _ -> false))
        .isInstanceOf(StorageException.class);
    assertThatThrownBy(() -> storage.fence("late")).isInstanceOf(StorageException.class);

    assertThat(resume(disk).remembered())
        .hasSize(PeersFile.MAX_PEERS)
        .doesNotContainKey(new Incarnation(2, 2))
        .containsEntry(new Incarnation(7, 7), new BootId(2, 7));
  }
}
