package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.HostFixture.id;
import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Removal;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.common.StoredGroup;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the salvage of a corrupt host directory.
class HostSalvageTest {
  private static final Path TARGET = Path.of("/data/new");
  private static final int PAGE = 4096;

  private final HostFixture hosts = new HostFixture();
  private final CrashDisk disk = hosts.disk;

  private String salvage(CrashDisk on) throws IOException {
    return hosts.salvage(on, TARGET);
  }

  private String corruptAndSalvage(String... texts) throws IOException {
    hosts.stop();
    Arrays.stream(texts).forEach(text -> hosts.corrupt(1, text));
    return salvage(disk);
  }

  private String corruptAndRecover(String... texts) throws IOException {
    hosts.stop();
    Arrays.stream(texts).forEach(text -> hosts.corrupt(1, text));
    return hosts.recover(1);
  }

  private StoredGroup recovered(String group) throws IOException {
    return HostFixture.stored(disk, DIRECTORY, group);
  }

  /// Returns whether a plan could keep the salvaged replica of group a as one that rejoins.
  private boolean canRejoin() throws IOException {
    return new HostSalvage(disk, DIRECTORY, null, null)
        .groups()
        .iterator()
        .next()
        .asStoppedReplica()
        .flags()
        .contains(Flag.OPENS);
  }

  /// Checks that a plan makes the corrupt replica of group a the only member of a new group.
  private void assertRecoversUpTo(long index) throws IOException {
    assertThat(hosts.recover(1)).contains("recovers a on n1");
    assertThat(recovered("a").identity().founding().isComplete()).isTrue();
    assertThat(recovered("a").log().last().index()).isEqualTo(index + 1);
  }

  private StoredGroup salvaged(String group) throws IOException {
    return HostFixture.stored(disk, TARGET, group);
  }

  private SnapshotFiles snapshots(String group) {
    return Objects.requireNonNull(hosts.replica(group, 1).snapshots());
  }

  @Test
  void corruptEntryOfADestroyedGroupCostsNoOtherGroupAnEntry() throws IOException {
    hosts.create("alone", 1);
    hosts.create("gone", 1);
    Membership record = hosts.create("shared", 3);
    hosts.append("gone", 1, Entries.batch(2, 3, 1, 100));
    hosts.replica("gone", 1).close();
    hosts.host(1).destroy(GroupId.of("gone"));
    saveBallot(hosts.replica("shared", 1), 4);
    hosts.append("shared", 1, Entries.batch(2, 4, 1, 10));

    assertThat(corruptAndSalvage("2@32@3"))
        .contains("alone keeps entries up to 1@3 and MAY LOSE later ones")
        .contains("shared keeps entries up to 2@4 and loses none")
        .doesNotContain("gone");

    Identity shared = salvaged("shared").identity();
    assertThat(shared.incarnation().high()).isNotEqualTo(hosts.incarnation("shared", 1).high());
    assertThat(shared.founding()).isEqualTo(Founding.rejoining(record));
    assertThatThrownBy(() -> hosts.open(disk, DIRECTORY, 1)).hasMessageContaining("is corrupt");

    assertThat(hosts.recover(1)).contains("recovers alone", "recovers shared");
    Identity alone = recovered("alone").identity();
    assertThat(alone.incarnation()).isNotEqualTo(hosts.incarnation("alone", 1));
    assertThat(alone.founding().isComplete()).isTrue();
    assertThat(alone.founding()).isNotEqualTo(hosts.replica("alone", 1).identity().founding());
    assertThat(recovered("alone").log().last()).isEqualTo(new EntryId(2, 1_000_003));
    assertThat(recovered("shared").log().last()).isEqualTo(new EntryId(3, 1_000_004));
  }

  @Test
  void groupThatLostAllItsRecordsContinuesFromItsSnapshot() throws IOException {
    hosts.create("a", 1);
    HostFixture.snapshot(hosts.replica("a", 1), 1);
    hosts.stop();
    disk.lose(StorageFixture.segment(1));

    assertThat(salvage(disk)).contains("a keeps entries up to 1@3 and MAY LOSE later ones");
    assertRecoversUpTo(1);
  }

  @Test
  void lostRecordOfADestructionDoesNotReviveTheGroup() throws IOException {
    hosts.create("gone", 1);
    hosts.replica("gone", 1).close();
    hosts.host(1).destroy(GroupId.of("gone"));
    hosts.create("a", 1);

    // A record begins with its kind, its length and its owner.
    assertThat(
            corruptAndSalvage(
                "\3\0\0\0\0\0\0\0" + (char) (hosts.incarnation("gone", 1).high() & 0xff)))
        .contains("of group gone, because the directory lists it as destroyed");
    assertThat(SharedLogInspection.open(disk, TARGET).groups()).containsExactly(GroupId.of("a"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void groupsKeepTheirLogsIfTheBlockWithTheirOnlyIdentitiesIsCorrupt(boolean inOwner)
      throws IOException {
    hosts.create("a", 1);
    hosts.create("b", 1);
    HostFixture.snapshot(hosts.replica("a", 1), 1);
    for (int i = 0; disk.exists(StorageFixture.segment(1)); i++) { // until the cleaner has run
      saveBallot(hosts.replica("b", 1), 4 + i);
    }

    hosts.append("a", 1, Entries.batch(2, 3, 1, 10));
    Path markers = DIRECTORY.resolve("replicas"); // which older releases do not write
    disk.list(markers).forEach(name -> disk.lose(markers.resolve(name)));

    // The owner's ID is followed by the bootstrap state, a flag and the group ID.
    byte[] bytes = new byte[15];
    ByteBuffer record =
        ByteBuffer.wrap(bytes)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putLong(hosts.incarnation("a", 1).low());
    record.put((byte) 2).put((byte) 0).putInt(1).put((byte) 'a');

    hosts.drill.acceptsLoss = true; // the block also has the only entry of b

    assertThat(
            corruptAndRecover(inOwner ? new String(bytes, StandardCharsets.ISO_8859_1) : "host:1"))
        .contains("from n1's log at 2@3", "from a corrupt block");
    assertThat(recovered("a").log().last().index()).isEqualTo(3);
  }

  @Test
  void entriesAfterALostOneAreGivenUp() throws IOException {
    hosts.create("a", 1);
    hosts.append("a", 1, Entries.batch(2, 3, 1, 100));
    hosts.append("a", 1, Entries.batch(3, 3, 2, 100));

    assertThat(corruptAndSalvage("2@32@3")).contains("keeps entries up to 1@3 and LOSES 2-4\n");
  }

  @Test
  void snapshotCoversALostEntryAndKeepsItsMarks() throws IOException {
    hosts.create("a", 3);
    hosts.append("a", 1, Entries.batch(2, 3, 1, 100));
    hosts.append("a", 1, Entries.batch(3, 3, 2, 100));
    Snapshots.publish(snapshots("a"), 2, 10, 100);
    snapshots("a").marks().setRestoring(true);
    FoundingId id = hosts.replica("a", 1).identity().founding().id();
    snapshots("a").marks().setOutvotedIndex(id, 2);

    assertThat(corruptAndSalvage("2@32@3")).contains("keeps entries up to 4@3 and loses none");

    Path copy = TARGET.resolve("snapshots/" + salvaged("a").identity().incarnation());
    SnapshotFiles files = new SnapshotFiles(disk, copy, 0);
    Snapshots.assertIntact(files, new EntryId(2, 3), 10, 100);
    assertThat(files.marks().isRestoring()).isTrue();
    assertThat(files.marks().outvotedIndex(id)).isEqualTo(2);
  }

  @Test
  void entryThatALostBlockOverwroteIsNotJoinedToItsSuccessor() throws IOException {
    hosts.create("a", 3);
    hosts.append("a", 1, Entries.batch(2, 3, 1, 100));
    saveBallot(hosts.replica("a", 1), 4);
    hosts.append("a", 1, Entries.batch(2, 4, 1, 100));
    hosts.append("a", 1, Entries.batch(3, 4, 1, 100));

    assertThat(corruptAndSalvage("2@42@4")).contains("keeps entries up to 2@3 and LOSES 3-3\n");
  }

  @Test
  void soleVoterThatMayHaveAddedVotersCanRejoinOrBeRecovered() throws IOException {
    hosts.create("a", 1);
    hosts.replica("a", 1).remember(StorageFixture.OTHER.incarnation(), new BootId(1, 1), _ -> true);
    hosts.append("a", 1, Entries.batch(2, 3, 1, 100));

    assertThat(corruptAndSalvage("2@32@3")).contains("MAY LOSE later ones");
    assertThat(canRejoin()).isTrue();
    assertRecoversUpTo(1);
  }

  @Test
  void soleVoterThatMayHavePromotedItsLearnerCanRejoinOrBeRecovered() throws IOException {
    createSoleVoterWithLearner();
    hosts.append("a", 1, Entries.batch(5, 3, 1, 100));

    assertThat(corruptAndSalvage("learner:2", "5@35@3"))
        .contains("a keeps entries up to 4@3 and MAY LOSE later ones");
    assertThat(canRejoin()).isTrue();
    assertRecoversUpTo(4);

    GroupId group = GroupId.of("a");
    try (SharedLog log = hosts.open(disk, DIRECTORY, 1)) {
      RaftStorage revived = log.storageProvider(group).resume(CLUSTER, group, id(1), hosts.random);
      assertThat(revived.identity().founding().isComplete()).isTrue();
      assertThat(revived.log().last()).isEqualTo(new EntryId(5, 1_000_003));
      assertThat(Entries.texts(revived.read(3, 10_000))).startsWith("3@3:100", "4@3:100");
    }
  }

  @Test
  void soleVoterThatHasALearnerButLosesNothingIsRecovered() throws IOException {
    createSoleVoterWithLearner();

    assertThat(corruptAndSalvage("learner:2")).contains("a keeps entries up to 4@3 and loses none");
    assertThat(canRejoin()).isFalse();
    assertRecoversUpTo(4);
  }

  /// Adds the learner in entry 2, which a snapshot covers, and then appends entries 3 and 4.
  private void createSoleVoterWithLearner() throws IOException {
    Member voter = hosts.create("a", 1).members().getFirst();
    Member learner = Member.voter(id(2), "learner:2").as(Member.Role.LEARNER);
    Membership grown =
        Membership.of(voter, learner.withIncarnation(StorageFixture.OTHER.incarnation()));
    hosts.append("a", 1, Entries.membership(2, 3, grown));
    HostFixture.snapshot(hosts.replica("a", 1), 2, new MembershipAt(new EntryId(2, 3), grown));
    hosts.append("a", 1, Entries.batch(3, 3, 2, 100));
  }

  @Test
  void soleVoterThatKnowsAPeerButLosesNothingIsRecovered() throws IOException {
    hosts.create("a", 1);
    hosts.replica("a", 1).remember(StorageFixture.OTHER.incarnation(), new BootId(1, 1), _ -> true);
    hosts.create("b", 3);
    hosts.append("b", 1, Entries.batch(2, 3, 1, 100));
    saveBallot(hosts.replica("a", 1), 4);
    hosts.append("a", 1, Entries.batch(2, 4, 1, 10));

    assertThat(corruptAndSalvage("2@32@3")).contains("a keeps entries up to 2@4 and loses none");
    assertThat(canRejoin()).isFalse();
    assertRecoversUpTo(2);
  }

  @Test
  void soleVoterWhoseOnlyPeerWasRemovedIsRecoveredDespiteALoss() throws IOException {
    Membership alone = hosts.create("a", 1);
    Incarnation peer = StorageFixture.OTHER.incarnation();
    hosts.replica("a", 1).remember(peer, new BootId(1, 1), _ -> true);
    List<Removal> removed = List.of(new Removal(peer, 2));
    Membership shrunk = new Membership(alone.members(), alone.settings(), removed, alone.origin());
    hosts.append("a", 1, Entries.membership(2, 3, shrunk));
    hosts.append("a", 1, Entries.batch(3, 3, 1, 100));

    assertThat(corruptAndSalvage("3@33@3"))
        .contains("a keeps entries up to 2@3 and MAY LOSE later ones");
    assertThat(canRejoin()).isFalse();
    assertRecoversUpTo(2);
  }

  @Test
  void fencedSoleVoterCanOnlyBeRecovered() throws IOException {
    hosts.create("a", 1);
    hosts.append("a", 1, Entries.batch(2, 3, 1, 100));
    hosts.replica("a", 1).fence("a copy");

    assertThat(corruptAndSalvage("2@32@3")).contains("a keeps entries up to 1@3");
    assertThat(canRejoin()).isFalse();
    assertRecoversUpTo(1);
  }

  @Test
  void pendingCleanupOfADestroyedGroupIsKept() throws IOException {
    hosts.create("a", 1);
    new DestroyJournal(disk, DIRECTORY)
        .begin(GroupId.of("gone"), StorageFixture.SELF.incarnation());

    corruptAndSalvage("1@31@3");

    assertThat(new DestroyJournal(disk, TARGET).groups()).containsExactly(GroupId.of("gone"));
  }

  @Test
  void unfinishedCopyOfAnEarlierReleaseIsNotTakenForTheWholeDirectory() throws IOException {
    hosts.create("a", 1);
    hosts.stop();
    disk.rename(StorageFixture.IDENTITY, DIRECTORY.resolve("identity.salvage"));
    disk.create(DIRECTORY.resolve("salvaged-0123abcd.tmp")).close();

    assertThatThrownBy(() -> hosts.recover(1)).hasMessageContaining("report the corrupt original");
  }

  @Test
  void corruptIdentityFileNeedsTheClusterAndNode() throws IOException {
    hosts.create("a", 1);
    hosts.stop();
    HostFixture.flip(disk, StorageFixture.IDENTITY, 3);

    assertThatThrownBy(() -> new HostSalvage(disk, DIRECTORY, null, null))
        .hasMessageContaining("give --cluster and --node");
    assertThatThrownBy(() -> new HostSalvage(disk, DIRECTORY, CLUSTER, id(2)))
        .hasMessageContaining("check --node");
    assertThat(new HostSalvage(disk, DIRECTORY, CLUSTER, id(1)).text())
        .contains("a keeps entries up to 1@3 and MAY LOSE later ones");
  }

  /// Each salvaged log must be one that the replica once had, and each loss must be announced.
  @ParameterizedTest
  @ValueSource(ints = {64 << 10, 192 << 10}) // only the smaller segments get cleaned
  void anyLostPagesLeaveAPrefixOfAFormerLog(int segmentBytes) throws IOException {
    hosts.storageOptions = hosts.storageOptions.withSegmentBytes(segmentBytes);
    hosts.create("a", 3);
    hosts.create("b", 1);
    RaftStorage a = hosts.replica("a", 1);
    List<List<String>> formerLogs = new ArrayList<>();
    for (int term = 4; term <= 7; term++) {
      saveBallot(a, term);
      for (int index = term - 2;
          index < term;
          index++) { // overwrites the previous term's last entry
        hosts.append("a", 1, Entries.batch(index, term, 1, 100));
        formerLogs.add(StorageFixture.contents(a));
      }
      hosts.append("b", 1, Entries.batch(term - 2, 3, 1, 100));
    }
    hosts.stop();
    int salvaged = 0;
    for (String name : disk.list(StorageFixture.LOG)) {
      Path file = StorageFixture.LOG.resolve(name);
      int size = disk.content(file).length;
      for (int at = 0; at < size; at += PAGE) {
        for (int pages : List.of(1, 3)) {
          CrashDisk copy = disk.copy();
          byte[] bytes = copy.content(file).clone();
          Arrays.fill(bytes, at, Math.min(size, at + pages * PAGE), (byte) 0);
          copy.overwrite(file, bytes);
          if (!opens(copy)) {
            assertSalvagesAPrefix(copy, formerLogs);
            salvaged++;
          }
        }
      }
    }
    assertThat(salvaged).isGreaterThan(segmentBytes > 64 << 10 ? 50 : 10);
  }

  private static boolean opens(CrashDisk on) {
    try {
      return SharedLogInspection.of(on, DIRECTORY).size() == 2;
    } catch (IOException _) {
      return false;
    }
  }

  private void assertSalvagesAPrefix(CrashDisk on, List<List<String>> formerLogs)
      throws IOException {
    String plan = salvage(on);
    GroupId group = GroupId.of("a");
    try (SharedLog log = hosts.open(on, TARGET, 1)) {
      if (!log.groups().contains(group)) {
        assertThat(plan).contains("omits");
        return;
      }
      List<String> kept =
          StorageFixture.recovered(
              log.storageProvider(group).resume(CLUSTER, group, id(1), hosts.random));
      assertThat(formerLogs)
          .as("%s%s", plan, kept)
          .anyMatch(old -> old.size() >= kept.size() && old.subList(0, kept.size()).equals(kept));
      if (!kept.equals(formerLogs.getLast())) {
        assertThat(plan).containsPattern(" a keeps .*LOSE");
      }
    }
  }
}
