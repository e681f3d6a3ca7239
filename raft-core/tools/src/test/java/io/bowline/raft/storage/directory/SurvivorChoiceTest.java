package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.HostFixture.directory;
import static io.bowline.raft.storage.directory.HostFixture.id;
import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Member.Role;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.common.LostReplica;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.directory.DirectoryRefusedException.Reason;
import io.bowline.raft.storage.directory.HostRenewal.GroupResult;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which replicas the offline commands accept, in each state that they can find.
class SurvivorChoiceTest {

  private final HostFixture hosts = new HostFixture();
  private final CrashDisk disk = hosts.disk;

  /// Recovers from these nodes on a copy of the disk, and returns the plan.
  private String attempt(int... nodes) throws IOException {
    hosts.stop();
    return hosts.drill.run(
        disk.copy(), IntStream.of(nodes).mapToObj(HostFixture::directory).toArray(Path[]::new));
  }

  private static void assertRefused(ThrowingCallable command, Reason reason, String text) {
    assertThatThrownBy(command)
        .hasMessageContaining(text)
        .isInstanceOfSatisfying(
            DirectoryRefusedException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  /// Gives n1 a membership with these roles; a null role removes the member.
  private void change(Membership record, @Nullable Role... roles) {
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < roles.length; i++) {
      Role role = roles[i];
      if (role != null) {
        members.add(record.members().get(i).as(role));
      }
    }
    hosts.append("a", 1, Entries.membership(2, 3, new Membership(members, record.settings())));
  }

  @Test
  void eachGroupIsRecoveredOnExactlyOneOfTwoSurvivors() throws IOException {
    hosts.create("equal", 5);
    hosts.create("longer", 5);
    hosts.append("longer", 2, Entries.batch(2, 3, 1, 10));

    assertThat(hosts.recover(1, 2)).contains("recovers equal on n1", "recovers longer on n2");
    assertThat(SharedLogInspection.open(disk, directory(1)).groups())
        .containsExactly(GroupId.of("equal"));
    assertThat(SharedLogInspection.open(disk, directory(2)).groups())
        .containsExactly(GroupId.of("longer"));
  }

  @Test
  void fencedSurvivorWithTheSameEntriesMakesNoSecondGroup() throws IOException {
    hosts.create("a", 5);
    hosts.replica("a", 1).fence("a copy");

    assertThat(attempt(1, 2)).containsOnlyOnce("recovers a").contains("log at 1@3");
  }

  @Test
  void secondPlanWithAnotherSurvivorStillMakesOneGroup() throws IOException {
    hosts.create("a", 5);
    hosts.recover(1);

    assertThat(attempt(1, 2)).containsOnlyOnce("recovers a").contains("log at 1@3");
  }

  @Test
  void lostHostsAffectOnlyGroupsWithoutAMajority() throws IOException {
    hosts.create("five", 5);
    hosts.create("three", 3);

    assertThat(attempt(1, 4, 5)).contains("leaves five alone", "recovers three on n1");
  }

  @Test
  void majorityIsReplacedOnlyForANamedReplicaAndGroup() throws IOException {
    hosts.create("a", 3);
    hosts.create("b", 3);
    assertThat(attempt(1, 2)).doesNotContain("recovers");

    hosts.drill.from = id(2);
    assertThat(attempt(1, 2)).contains("REFUSED", "select the groups with --group");

    hosts.drill.groups = Set.of(GroupId.of("a"));
    assertThat(hosts.recover(1, 2)).contains("recovers a on n2").doesNotContain("recovers b");
    assertThat(SharedLogInspection.open(disk, directory(1)).groups())
        .containsExactly(GroupId.of("b"));
  }

  @Test
  void renewedReplicaDoesNotCountTowardTheMajority() throws IOException {
    hosts.create("a", 3);
    hosts.stop();
    HostRenewal.renew(disk, directory(1), List.of(), hosts.random, _ -> {});

    assertThat(attempt(1)).contains("recovers a on n1");
    assertThat(attempt(1, 2)).contains("recovers a on n");
    assertThat(attempt(1, 2, 3)).contains("leaves a alone");
  }

  @Test
  void outvotedReplicaStaysMarkedAfterARenewal() throws IOException {
    FoundingId id = FoundingId.of(hosts.create("a", 3));
    HostFixture.snapshot(hosts.replica("a", 1), 1);
    hosts.replica("a", 1).snapshots().marks().setOutvotedIndex(id, 1);
    assertThat(attempt(1)).contains("REFUSED", "the state of an outvoted replica");

    HostRenewal.renew(disk, directory(1), List.of(), hosts.random, _ -> {});

    assertThat(attempt(1)).contains("REFUSED", "the state of an outvoted replica");
    assertThat(attempt(1, 2)).contains("recovers a on n2");
  }

  @Test
  void jointConfigurationIsLeftAloneOnlyWithBothMajorities() throws IOException {
    change(hosts.create("a", 4), Role.VOTER, Role.VOTER, Role.LEAVING, Role.JOINING);

    assertThat(attempt(1, 3, 4)).contains("leaves a alone");
    assertThat(attempt(1, 4)).contains("recovers a on n1");
    assertThat(attempt(1, 3)).contains("recovers a on n1");
  }

  @ParameterizedTest
  @CsvSource({
    "learner, true",
    "fenced, true",
    "removed, false",
    "leaving, false",
    "being destroyed, false"
  })
  void departedReplicaIsRecoveredOnlyIfItsGroupIsNamed(String state, boolean unnamed)
      throws IOException {
    Membership record = hosts.create("a", 3);
    switch (state) {
      case "learner" -> change(record, Role.LEARNER, Role.VOTER, Role.VOTER);
      case "fenced" -> hosts.replica("a", 1).fence("a copy");
      case "removed" -> change(record, null, Role.VOTER, Role.VOTER);
      case "leaving" -> change(record, Role.LEAVING, Role.VOTER, Role.VOTER);
      default ->
          new DestroyJournal(disk, directory(1)).begin(GroupId.of("a"), hosts.incarnation("a", 1));
    }

    assertThat(attempt(1)).contains(unnamed ? "recovers a on n1" : "a is skipped");
    hosts.drill.groups = Set.of(GroupId.of("a"));
    assertThat(attempt(1)).contains("recovers a on n1");
  }

  @Test
  void replicaThatNeverJoinedIsSkippedAndDoesNotHinderAnother() throws IOException {
    hosts.create("a", 3);
    GroupId group = GroupId.of("a");
    Membership self = Membership.of(Member.voter(id(4), "host:4"));
    hosts.host(4).storageProvider(group).join(CLUSTER, group, id(4), self, hosts.random);

    assertThat(attempt(4)).contains("a is skipped");
    assertThat(attempt(1, 4)).contains("recovers a on n1");
  }

  @Test
  void renewingAllGroupsSparesAVoterThatTheQuorumNeeds() throws IOException {
    hosts.create("three", 3);
    hosts.create("two", 2);
    hosts.stop();

    assertThat(HostRenewal.renew(disk, directory(1), List.of(), hosts.random, _ -> {}))
        .extracting(GroupResult::refusal)
        .containsExactly(null, Reason.ONLY_VOTER);
  }

  @Test
  void renewingAllGroupsIncludesAFencedVoterOfTwo() throws IOException {
    hosts.create("two", 2);
    hosts.replica("two", 1).fence("a copy");
    hosts.stop();

    assertThat(HostRenewal.renew(disk, directory(1), List.of(), hosts.random, _ -> {}))
        .singleElement()
        .extracting(GroupResult::refusal)
        .isNull();
  }

  private RebuildJournal beginRebuild(CrashDisk on, Identity old) throws IOException {
    RebuildJournal journal = new RebuildJournal(on, DIRECTORY);
    journal.begin(List.of(new LostReplica(old.group(), old.incarnation())));
    return journal;
  }

  /// Creates the replica that a rebuild adds as a learner, with entries up to `last`.
  private void join(StorageProvider provider, Identity old, int last) throws IOException {
    Membership record = Objects.requireNonNull(old.founding().record());
    Member self = Member.voter(NODE, "host:1");
    try (RaftStorage storage =
        provider.join(CLUSTER, old.group(), NODE, Membership.of(self), hosts.random)) {
      storage.saveFounding(Founding.complete(record));
      StorageFixture.saveBallot(storage, 3);
      Incarnation own = storage.identity().incarnation();
      List<Member> members = new ArrayList<>(record.members());
      members.add(self.withIncarnation(own).as(Role.LEARNER));
      StorageFixture.append(
          storage,
          Entries.batch(1, 3, last - 1, 10),
          Entries.membership(last, 3, new Membership(members, record.settings())));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 10})
  void rebuiltGroupDirectoryIsComparedWithItsOldFiles(int last) throws IOException {
    ForcedRecoveryFixture old = new ForcedRecoveryFixture();
    ThrowingCallable recover = () -> old.recover(old.disk);
    RebuildJournal journal = beginRebuild(old.disk, old.originalIdentity);
    assertRefused(recover, Reason.REBUILDING, "Start the node once");
    assertRefused(
        () -> Renewal.renew(old.disk, DIRECTORY, hosts.random), Reason.REBUILDING, "moved");

    journal.moveFiles();
    assertThatThrownBy(recover).hasMessageContaining("give --cluster");
    join(StorageFixture.on(old.disk), old.originalIdentity, last);
    journal.markCreated();

    assertThat(old.recover(old.disk.copy()))
        .contains(last < 9 ? "set-aside/1 at 9@3" : "from n1's log at 10@3");
    old.flip(DIRECTORY.resolve("set-aside/1/identity"), 30);
    assertThat(old.recover(old.disk))
        .contains("REFUSED", "which a rebuild set aside, is unreadable");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 10})
  void rebuiltHostDirectoryIsComparedWithItsCorruptOldLog(int last) throws IOException {
    hosts.create("a", 5);
    hosts.append("a", 1, Entries.batch(2, 3, 1, 30));
    hosts.append("a", 1, Entries.batch(3, 3, 7, 10));
    Identity old = hosts.replica("a", 1).identity();
    hosts.stop();
    hosts.corrupt(1, "2@32@3");
    RebuildJournal journal = beginRebuild(disk, old);
    journal.moveFiles();
    try (SharedLog log = hosts.open(disk, DIRECTORY, 1)) {
      join(log.storageProvider(old.group()), old, last);
    }
    journal.markCreated();

    assertThat(attempt(1, 2))
        .contains("from n1's log at " + last + "@3")
        .containsPattern(
            last < 9
                ? "probably loses writes.*set-aside/1 had at least 7 more"
                : "may lose writes");
  }

  @Test
  void interruptedRestoreIsNeitherRecoveredNorRenewed() throws IOException {
    Member self = Member.voter(NODE, "host:1").withIncarnation(new Incarnation(1, 1));
    Membership record = Membership.of(self);
    disk.createDirectories(DIRECTORY);
    new DirectoryCreator(disk, DIRECTORY, "restore")
        .begin(
            Identity.begun(
                CLUSTER, GROUP, NODE, new Incarnation(1, 1), record, Founding.complete(record), 0));

    assertThatThrownBy(() -> attempt(1)).hasMessageContaining("no intact file");
    assertRefused(
        () -> Renewal.renew(disk, DIRECTORY, hosts.random), Reason.INCOMPLETE, "run it again");
  }
}
