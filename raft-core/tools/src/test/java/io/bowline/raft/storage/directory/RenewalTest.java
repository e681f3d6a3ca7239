package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.bootstrap;
import static io.bowline.raft.storage.directory.StorageFixture.recovered;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.group.PeersFile;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Tests renewal, which turns a stopped directory into a new replica that keeps its log and may
/// rejoin only the group that wrote that log.
class RenewalTest {
  private static final List<String> LOG = List.of("1@1:100", "2@1:100", "3@2:100");

  private final CrashDisk disk = new CrashDisk();
  private final SplittableRandom random = new SplittableRandom(26);

  /// Creates a member that has voted in a later term than that of its last entry.
  private RaftStorage member() throws StorageException {
    RaftStorage storage = bootstrap(disk, PACKED);
    saveBallot(storage, 2);
    append(storage, Entries.batch(1, 1, 2, 100));
    append(storage, Entries.batch(3, 2, 1, 100));
    saveBallot(storage, 5);
    return storage;
  }

  private Identity stoppedMember() throws StorageException {
    try (RaftStorage storage = member()) {
      return storage.identity();
    }
  }

  private Renewal.Renewed renew(CrashDisk on) throws IOException {
    return Renewal.renew(on, DIRECTORY, random);
  }

  private void assertRefused(Reason reason, String message) {
    int before = disk.operations();
    assertThatThrownBy(() -> renew(disk))
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(
            DirectoryRefusedException.class, no -> assertThat(no.reason()).isEqualTo(reason));
    assertThat(disk.operations()).as("writes").isEqualTo(before);
  }

  private static void assertJoiningWithLog(RaftStorage storage, Identity was)
      throws StorageException {
    assertThat(storage.identity().incarnation()).isNotEqualTo(was.incarnation());
    assertThat(storage.identity().founding())
        .isEqualTo(Founding.rejoining(Objects.requireNonNull(was.founding().record())));
    assertThat(storage.identity().past().joined()).isTrue();
    assertThat(storage.ballot()).isEqualTo(new Ballot(2, null));
    assertThat(recovered(storage)).isEqualTo(LOG);
  }

  @Test
  void renewalOfFencedDirectoryKeepsLogAndDropsVote() throws IOException {
    RaftStorage copy = member();
    copy.fence("a copy");
    copy.close();

    Renewal.Renewed renewed = renew(disk);

    assertThat(renewed.was()).isEqualTo(copy.identity().incarnation());
    assertThat(renewed.last()).isEqualTo(new EntryId(3, 2));
    assertJoiningWithLog(resume(disk.afterPowerCut(false)), copy.identity());
  }

  @Test
  void renewsDirectoryWithoutBallotAndPeersFiles() throws IOException {
    Identity was = stoppedMember();
    disk.overwrite(StorageFixture.BALLOT, new byte[8192]);
    disk.lose(StorageFixture.BALLOT_COPY);
    disk.lose(DIRECTORY.resolve(PeersFile.NAME));

    renew(disk);

    assertJoiningWithLog(resume(disk), was);
  }

  @Test
  void termAfterRenewalIsTheHighestOfAnyEntryIncludingOverwrittenOnes() throws IOException {
    try (RaftStorage storage = member()) {
      append(storage, Entries.batch(3, 1, 1, 100));
    }

    assertThat(renew(disk).last()).isEqualTo(new EntryId(3, 1));

    assertThat(resume(disk).ballot()).isEqualTo(new Ballot(2, null));
  }

  @Test
  void renewedReplicaCanJoinOnlyTheGroupThatWroteItsLog() throws IOException {
    Identity was = stoppedMember();
    renew(disk);
    RaftStorage storage = resume(disk);
    Membership other =
        StorageFixture.bootstrapRecord(storage).naming(StorageFixture.NODE, new Incarnation(1, 1));

    assertThatThrownBy(() -> storage.saveFounding(Founding.complete(other)))
        .hasMessageContaining("the log belongs to bootstrap ID " + was.founding().id());
    storage.saveFounding(was.founding());
    append(storage, Entries.batch(4, 2, 1, 100));

    assertThat(recovered(resume(disk.afterPowerCut(false)))).hasSize(4);
  }

  @Test
  void unbootstrappedReplicaCanJoinAnyGroupAfterRenewal() throws IOException {
    try (RaftStorage storage =
        StorageFixture.on(disk, PACKED)
            .bootstrap(
                StorageFixture.CLUSTER,
                StorageFixture.GROUP,
                StorageFixture.NODE,
                StorageFixture.INITIAL,
                random)) {
      storage.saveFounding(Founding.written(StorageFixture.bootstrapRecord(storage)));
    }

    renew(disk);

    assertThat(resume(disk).identity().founding()).isEqualTo(Founding.JOINING);
  }

  @Test
  void refusesMissingRunningOrCorruptDirectory() throws IOException {
    assertRefused(Reason.NO_DIRECTORY, "holds no storage");
    RaftStorage running = member();
    assertRefused(Reason.RUNNING, "stop its node first");
    running.close();
    byte[] log = disk.content(StorageFixture.segment(1)).clone();
    log[512 + 128 + 50] ^= 1;
    disk.overwrite(StorageFixture.segment(1), log);
    assertRefused(Reason.DAMAGED, "index 1 is faulty");
  }

  @Test
  void refusesADirectoryThatHasEntriesButNeverCompletedBootstrap() throws IOException {
    RaftStorage fresh =
        StorageFixture.on(disk, PACKED)
            .bootstrap(
                StorageFixture.CLUSTER,
                StorageFixture.GROUP,
                StorageFixture.NODE,
                StorageFixture.INITIAL,
                random);
    byte[] older = disk.content(StorageFixture.IDENTITY).clone();
    saveBallot(StorageFixture.completeBootstrap(fresh), 1);
    append(fresh, Entries.batch(1, 1, 1, 100));
    fresh.close();
    disk.overwrite(StorageFixture.IDENTITY, older);

    assertRefused(Reason.NOT_FOUNDED, "join with an empty directory");
  }

  @Test
  void refusesToRenewTheOnlyVoterOfTheLatestMembership() throws IOException {
    try (RaftStorage storage = member()) {
      Member self =
          Objects.requireNonNull(
              StorageFixture.bootstrapRecord(storage).member(StorageFixture.NODE));
      append(storage, Entries.membership(4, 5, Membership.of(self)));
    }

    assertRefused(Reason.ONLY_VOTER, "bowline disaster");
  }

  @Test
  void crashLeavesDirectoryUnchangedFullyRenewedOrBlockedFromStarting() throws IOException {
    Identity was = stoppedMember();
    CrashDisk uninterrupted = disk.afterProcessCrash();
    renew(uninterrupted);
    int fencedCount = 0;
    for (int cut = 0; cut < uninterrupted.operations(); cut++) {
      CrashDisk cutOff = disk.afterProcessCrash();
      cutOff.cutBefore(cut);
      assertThatThrownBy(() -> renew(cutOff)).isInstanceOf(CrashDisk.PowerCut.class);
      for (CrashDisk left : cutOff.sampleCrashStates(new Random(cut), 4)) {
        try (RaftStorage storage = resume(left.copy())) {
          if (storage.identity().incarnation().equals(was.incarnation())) {
            assertThat(storage.ballot()).isEqualTo(new Ballot(5, StorageFixture.SELF));
            assertThat(recovered(storage)).isEqualTo(LOG);
          } else {
            assertJoiningWithLog(storage, was);
          }
        } catch (StorageException e) {
          assertThat(e).hasMessageContaining("`bowline renew` did not finish");
          fencedCount++;
        }
        renew(left);
        assertJoiningWithLog(resume(left.afterPowerCut(false)), was);
      }
    }
    assertThat(fencedCount).isPositive();
  }
}
