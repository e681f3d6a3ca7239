package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.HostFixture.directory;
import static io.bowline.raft.storage.directory.HostFixture.id;
import static io.bowline.raft.storage.directory.HostFixture.options;
import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.Founding;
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
import io.bowline.raft.storage.directory.HostRecovery.GroupResult;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.SharedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which replicas the offline commands accept, in each state that they can find. */
class SurvivorCheckTest {
  private static final List<Path> NONE = List.of();

  private final HostFixture hosts = new HostFixture();
  private final CrashDisk disk = hosts.disk;

  /** Recovers on a copy of the disk, and returns the result for each group. */
  private List<GroupResult> attempt(int node, RecoveryWish options, String... groups)
      throws IOException {
    hosts.stop();
    return hosts.recover(disk.copy(), directory(node), options, groups);
  }

  private @Nullable Reason refusal(int node, RecoveryWish options, String... groups)
      throws IOException {
    return attempt(node, options, groups).get(0).refusal();
  }

  private static void assertRefused(ThrowingCallable command, Reason reason, String text) {
    assertThatThrownBy(command)
        .hasMessageContaining(text)
        .isInstanceOfSatisfying(
            DirectoryRefusedException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }

  /** Gives n1 a membership with these roles; a null role removes the member. */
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
  void exactlyOneOfTwoSurvivorsAcceptsEachGroup() throws IOException {
    hosts.create("equal", 5);
    hosts.create("longer", 5);
    hosts.append("longer", 2, Entries.batch(2, 3, 1, 10));

    assertThat(attempt(1, options(List.of(directory(2)))))
        .extracting(GroupResult::refusal)
        .containsExactly(null, Reason.BETTER_SURVIVOR);
    assertThat(attempt(2, options(List.of(directory(1)))))
        .extracting(GroupResult::refusal)
        .containsExactly(Reason.BETTER_SURVIVOR, null);
    assertThat(refusal(2, options(List.of(directory(1))), "equal", "longer"))
        .isEqualTo(Reason.BETTER_SURVIVOR);
    assertThat(refusal(2, options(List.of(directory(1))), "equal")).isNull();
  }

  @Test
  void fencedSurvivorLosesATie() throws IOException {
    hosts.create("a", 5);
    hosts.replica("a", 1).fence("a copy");

    assertThat(refusal(1, options(List.of(directory(2)), 3, 4, 5)))
        .isEqualTo(Reason.BETTER_SURVIVOR);
    assertThat(refusal(2, options(List.of(directory(1)), 3, 4, 5))).isNull();
  }

  @Test
  void repeatedCommandAcceptsTheOtherSurvivorOfARecoveredGroup() throws IOException {
    hosts.create("a", 5);
    hosts.stop();
    hosts.recover(disk, directory(1), options(List.of(directory(2))));

    assertThat(attempt(1, options(List.of(directory(2)))).get(0).text())
        .contains("needs no recovery");
    assertThat(refusal(2, options(List.of(directory(1))))).isEqualTo(Reason.NO_SURVIVOR);
  }

  @Test
  void lostHostsSelectOnlyGroupsWithoutAMajority() throws IOException {
    hosts.create("five", 5);
    hosts.create("three", 3);

    assertThat(attempt(1, options(NONE, 2, 3)))
        .extracting(GroupResult::refusal)
        .containsExactly(Reason.HAS_MAJORITY, null);
  }

  @Test
  void survivorsThatAreNotComparedDoNotBothAcceptAGroup() throws IOException {
    hosts.create("a", 5);

    for (int node = 1; node <= 2; node++) {
      GroupResult result = attempt(node, options(NONE, 3, 4, 5)).get(0);
      assertThat(result.refusal()).isEqualTo(Reason.MAY_BE_RUNNING);
      assertThat(result.text()).contains("[" + id(3 - node) + "]", "--other");
    }
    assertThat(attempt(2, options(NONE, 3, 4, 5), "a").get(0).text())
        .contains("warning", "[" + id(1) + "]", "appends");
  }

  @Test
  void voterNeedsNoComparisonWithALearnerButALearnerDoes() throws IOException {
    Membership record = hosts.create("a", 3);
    change(record, Role.VOTER, Role.VOTER, Role.LEARNER);
    assertThat(attempt(1, options(NONE, 2)).get(0).text()).contains("warning", "appends");

    HostFixture learners = new HostFixture();
    List<Member> members = new ArrayList<>(learners.create("a", 3).members());
    members.replaceAll(one -> one.id().equals(id(3)) ? one : one.as(Role.LEARNER));
    learners.append("a", 1, Entries.membership(2, 3, new Membership(members, record.settings())));
    learners.stop();
    assertThat(learners.recover(learners.disk, directory(1), options(NONE, 3)).get(0).refusal())
        .isEqualTo(Reason.MAY_BE_RUNNING);
  }

  @Test
  void survivorsThatFormAMajorityAreNotRecoveredInBulk() throws IOException {
    hosts.create("a", 3);

    assertThat(refusal(1, options(List.of(directory(2))))).isEqualTo(Reason.HAS_MAJORITY);
    assertThat(attempt(1, options(List.of(directory(2))), "a").get(0).text())
        .contains("warning", "appends");
  }

  @Test
  void renewedReplicaDoesNotCountTowardTheMajority() throws IOException {
    hosts.create("a", 3);
    hosts.stop();
    HostRecovery.renew(disk, directory(1), List.of(), hosts.random, result -> {});

    assertThat(refusal(1, options(NONE))).isEqualTo(Reason.MAY_BE_RUNNING);
    assertThat(refusal(1, options(NONE, 3))).isEqualTo(Reason.MAY_BE_RUNNING);
    assertThat(refusal(1, options(NONE, 2, 3))).isNull();
    assertThat(refusal(2, options(NONE, 3))).isEqualTo(Reason.HAS_MAJORITY);
    assertThat(refusal(2, options(List.of(directory(1)), 3))).isNull();
  }

  @Test
  void jointConfigurationMustHaveLostBothMajorities() throws IOException {
    change(hosts.create("a", 4), Role.VOTER, Role.VOTER, Role.LEAVING, Role.JOINING);

    assertThat(refusal(1, options(NONE, 3, 4))).isEqualTo(Reason.HAS_MAJORITY);
    assertThat(refusal(1, options(NONE, 2, 3))).isEqualTo(Reason.MAY_BE_RUNNING);
    assertThat(refusal(1, options(NONE, 2, 4))).isEqualTo(Reason.MAY_BE_RUNNING);
    assertThat(refusal(1, options(NONE, 2, 3, 4))).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "learner, true, true, true",
    "fenced, false, true, true",
    "removed, false, false, false",
    "leaving, false, false, false",
    "being destroyed, false, false, false"
  })
  void riskyReplicaNeedsMoreFromTheOperator(
      String state, boolean withAll, boolean withName, boolean withLost) throws IOException {
    Membership record = hosts.create("a", 3);
    switch (state) {
      case "learner" -> change(record, Role.LEARNER, Role.VOTER, Role.VOTER);
      case "fenced" -> hosts.replica("a", 1).fence("a copy");
      case "removed" -> change(record, null, Role.VOTER, Role.VOTER);
      case "leaving" -> change(record, Role.LEAVING, Role.VOTER, Role.VOTER);
      default ->
          new DestroyJournal(disk, directory(1)).begin(GroupId.of("a"), hosts.incarnation("a", 1));
    }

    assertThat(refusal(1, options(NONE))).isEqualTo(withAll ? null : Reason.MAY_BE_RUNNING);
    assertThat(refusal(1, options(NONE), "a")).isEqualTo(withName ? null : Reason.MAY_BE_RUNNING);
    assertThat(refusal(1, options(NONE, 2, 3))).isEqualTo(withLost ? null : Reason.MAY_BE_RUNNING);
    assertThat(refusal(1, options(NONE, 2, 3), "a")).isNull();
  }

  @Test
  void replicaThatNeverJoinedIsRefusedAndDoesNotHinderAnother() throws IOException {
    hosts.create("a", 3);
    GroupId group = GroupId.of("a");
    Membership self = Membership.of(Member.voter(id(4), "host:4"));
    hosts.host(4).storageProvider(group).join(CLUSTER, group, id(4), self, hosts.random);

    assertThat(refusal(4, options(List.of(directory(1))))).isEqualTo(Reason.NOT_FOUNDED);
    assertThat(refusal(1, options(List.of(directory(4))))).isNull();
  }

  @Test
  void renewingAllGroupsSparesAVoterThatTheQuorumNeeds() throws IOException {
    hosts.create("three", 3);
    hosts.create("two", 2);
    hosts.stop();

    assertThat(HostRecovery.renew(disk, directory(1), List.of(), hosts.random, result -> {}))
        .extracting(GroupResult::refusal)
        .containsExactly(null, Reason.ONLY_VOTER);
  }

  @Test
  void renewingAllGroupsIncludesAFencedVoterOfTwo() throws IOException {
    hosts.create("two", 2);
    hosts.replica("two", 1).fence("a copy");
    hosts.stop();

    assertThat(HostRecovery.renew(disk, directory(1), List.of(), hosts.random, result -> {}))
        .singleElement()
        .extracting(GroupResult::refusal)
        .isNull();
  }

  private RebuildJournal beginRebuild(CrashDisk on, Identity old) throws IOException {
    RebuildJournal journal = new RebuildJournal(on, DIRECTORY);
    journal.begin(List.of(new LostReplica(old.group(), old.incarnation())));
    return journal;
  }

  /** Creates the replica that a rebuild adds as a learner, with entries up to {@code last}. */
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
  void rebuiltGroupDirectoryIsRecoveredOnlyIfItHasOvertakenItsOldFiles(int last)
      throws IOException {
    ForcedRecoveryFixture old = new ForcedRecoveryFixture();
    ThrowingCallable recover = () -> old.recover(old.disk, options(NONE));
    RebuildJournal journal = beginRebuild(old.disk, old.originalIdentity);
    assertRefused(recover, Reason.REBUILDING, "Start the node once");
    assertRefused(
        () -> Renewal.renew(old.disk, DIRECTORY, hosts.random), Reason.REBUILDING, "moved");
    assertRefused(
        () -> Recovery.plan(old.disk, DIRECTORY.resolve("set-aside/1"), options(NONE)),
        Reason.REBUILDING,
        "moved");
    journal.moveFiles();
    assertRefused(recover, Reason.REBUILDING, "set-aside/1");
    join(StorageFixture.on(old.disk), old.originalIdentity, last);
    journal.markCreated();

    if (last < 9) {
      assertRefused(recover, Reason.REBUILDING, "set-aside/1, held entries up to 9");
    } else {
      assertThat(Recovery.plan(old.disk, DIRECTORY, options(NONE))).contains("ends at 9@3");
      old.flip(DIRECTORY.resolve("set-aside/1/identity"), 30);
      assertRefused(recover, Reason.REBUILDING, "cannot be compared");
    }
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

    assertThat(refusal(1, options(NONE))).isEqualTo(last < 9 ? Reason.REBUILDING : null);
    assertThat(refusal(2, options(List.of(DIRECTORY)))).isEqualTo(Reason.REBUILDING);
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

    assertRefused(
        () -> Recovery.plan(disk, DIRECTORY, options(NONE)), Reason.INCOMPLETE, "run it again");
    assertRefused(
        () -> Renewal.renew(disk, DIRECTORY, hosts.random), Reason.INCOMPLETE, "run it again");
  }
}
