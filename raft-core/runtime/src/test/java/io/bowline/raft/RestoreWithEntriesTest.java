package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.SingleNodeFixture.committed;
import static io.bowline.raft.SingleNodeFixture.outcome;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Restores a backup and the entries after it from a stopped member's log, and runs the result.
class RestoreWithEntriesTest {
  private static final ClusterId CLUSTER = ClusterId.of("test");
  private static final GroupId GROUP = GroupId.of("g");
  private static final Path BACKUP = Path.of("/backups/g.backup");
  private static final Path OLD = Path.of("/old");
  private static final Path NEW = Path.of("/new");
  private static final GroupSettings REQUESTED =
      new GroupSettings(
          Duration.ofMinutes(5).toNanos(), 77, 4_096, GroupSettings.DEFAULT_REPLY_BYTES, 0, 1, 1);
  private static final Restoration.Wish OPTIONS =
      new Restoration.Wish(CLUSTER, GROUP, NodeId.of("new"), "new:1", REQUESTED);

  private final LoopbackNetwork network = new LoopbackNetwork();
  private final CrashDisk disk = new CrashDisk();
  private final SplittableRandom random = new SplittableRandom(1);

  /// The state of the last node that was opened: one "command at level" for each command.
  private final List<String> applied = new CopyOnWriteArrayList<>();

  private long backupIndex;
  private EntryId wrong = EntryId.ZERO;

  private final class Machine implements StateMachine<String, Long>, Snapshottable {
    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        applied.add(batch.command() + " at " + batch.applicationLevel());
        batch.reply(batch.index());
      }
    }

    @Override
    public Long query(String query) {
      return 0L;
    }

    @Override
    public StateSnapshot snapshot() {
      byte[] state = String.join(",", applied).getBytes(UTF_8);
      return out -> out.write(state);
    }

    @Override
    public void restore(InputStream state) throws IOException {
      applied.addAll(List.of(new String(state.readAllBytes(), UTF_8).split(",", -1)));
    }
  }

  @BeforeEach
  void mountVolume() throws IOException {
    disk.createDirectories(OLD.getParent());
  }

  @AfterEach
  void close() {
    network.close();
  }

  private RaftHost host(String node) throws RaftException {
    return RaftHost.builder()
        .cluster(CLUSTER)
        .node(NodeId.of(node))
        .transport(network.transport(node + ":1"))
        .disk(disk)
        .open();
  }

  private GroupBuilder<String, Long> group(RaftHost host, Path path, boolean shared, int level)
      throws RaftException {
    applied.clear();
    GroupBuilder<String, Long> group =
        host.group(GROUP, new Machine())
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .config(SingleNodeFixture.config().build())
            .applicationLevel(level);
    return shared
        ? group.storage(host.directory(path, StorageFixture.SMALL, (_, _) -> group).place(GROUP))
        : group.directory(path).storageOptions(StorageFixture.SMALL);
  }

  private static RaftNode<String, Long> serving(RaftNode<String, Long> node) {
    await()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> outcome(node.read("")) instanceof Outcome.Committed);
    return node;
  }

  /// Runs a group whose session, duplicate and raised level all span the backup.
  private void runOldGroup(Path path, boolean shared) throws Exception {
    try (RaftHost host = host("old")) {
      serving(
          group(host, path, shared, 1)
              .bootstrap(Membership.of(Member.voter(host.node(), "old:1")).withFeatureLevel(1)));
    }
    try (RaftHost host = host("old")) {
      RaftNode<String, Long> node = serving(group(host, path, shared, 2).resume());
      RaftSession<String, Long> session = committed(node.openSession());
      long first = session.nextSequence();
      committed(session.propose(first, "a"));
      ByteArrayOutputStream backup = new ByteArrayOutputStream();
      backupIndex = ((BackupOutcome.Written) node.admin().backup(backup).join()).index();
      disk.createDirectories(BACKUP.getParent());
      WholeFile.write(disk, BACKUP, backup.toByteArray());
      committed(session.propose(first, "a"));
      committed(session.propose("b"));
      assertThat(node.admin().raiseApplicationLevel(2).join())
          .isInstanceOf(MembershipOutcome.Done.class);
      committed(session.propose("c"));
      wrong = new EntryId(committed(session.propose("wrong")), node.status().join().term());
      committed(session.propose("later"));
    }
  }

  private Restoration plan(@Nullable EntryId before, long appliedIndex) throws IOException {
    return Restoration.fromLog(disk, BACKUP, OLD, before, appliedIndex);
  }

  private Restoration.Result write(Restoration plan, CrashDisk to, boolean shared)
      throws IOException {
    return shared
        ? plan.writeToHost(to, NEW, OPTIONS, random, (_, _) -> {})
        : plan.writeTo(to, NEW, OPTIONS, random, (_, _) -> {});
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void replaysEachCommandOnceAtItsLevelAndStopsBeforeTheTarget(boolean fromHost, boolean toHost)
      throws Exception {
    runOldGroup(OLD, fromHost);

    try (Restoration plan = plan(wrong, wrong.index())) {
      assertThat(write(plan, disk, toHost).last().index()).isEqualTo(wrong.index() - 1);
    }

    try (RaftHost host = host("new")) {
      RaftNode<String, Long> node = serving(group(host, NEW, toHost, 2).resume());
      committed(node.propose("d"));
      assertThat(applied).containsExactly("a at 1", "b at 1", "c at 2", "d at 2");
      Membership membership = node.admin().members().join().membership();
      assertThat(membership.describe()).containsExactly("new VOTER new:1");
      assertThat(membership.settings()).isEqualTo(REQUESTED.withLevels(1, 2));
      assertThat(node.status().join().term()).isGreaterThan(wrong.term() + 1_000_000);
    }
  }

  @Test
  void restoresOnlyEntriesThatAreKnownToBeCommitted() throws Exception {
    runOldGroup(OLD, true);

    assertThatThrownBy(() -> plan(wrong, 0))
        .hasMessageContainingAll("committed is " + backupIndex + "@" + wrong.term(), "--applied");
    assertThatThrownBy(() -> plan(null, 0))
        .hasMessageContainingAll("--applied", "--before " + (backupIndex + 1) + "@");
    assertThatThrownBy(() -> plan(wrong, 1_000)).hasMessageContaining("--applied 1000 is outside");
    try (Restoration plan = plan(null, backupIndex + 2)) {
      assertThat(plan.toString())
          .contains("drops the entries %d to %d,".formatted(backupIndex + 3, wrong.index() + 1));
      assertThat(write(plan, disk, false).last().index()).isEqualTo(backupIndex + 2);
    }
  }

  @Test
  void refusalNamesTheAppliedIndexThatKeepsEveryWrite() throws Exception {
    runOldGroup(OLD, true);
    long last = wrong.index() + 1;

    assertThatThrownBy(() -> plan(null, 0))
        .hasMessageContainingAll("give --applied " + last + ".", "Writes are dropped");
    assertThatThrownBy(() -> plan(wrong, 0)).hasMessageContaining("give --applied " + last + ".");
    assertThatThrownBy(() -> plan(new EntryId(1_000, wrong.term()), 0))
        .hasMessageContaining("give --applied " + last + " and omit --before");
    try (Restoration plan = plan(null, last)) {
      assertThat(plan).hasToString("keeps the entries up to " + last);
      write(plan, disk, false);
    }
    try (RaftHost host = host("new")) {
      serving(group(host, NEW, false, 2).resume());
      assertThat(applied).containsExactly("a at 1", "b at 1", "c at 2", "wrong at 2", "later at 2");
    }
  }

  @Test
  void refusesTargetThatIsNotInTheLogAfterTheBackup() throws Exception {
    runOldGroup(OLD, false);

    assertThatThrownBy(() -> plan(new EntryId(wrong.index(), 99), wrong.index()))
        .hasMessageContaining("but there is " + wrong);
    assertThatThrownBy(() -> plan(new EntryId(backupIndex, wrong.term()), 0))
        .hasMessageContaining("use an older backup");
    assertThatThrownBy(() -> plan(new EntryId(1_000, wrong.term()), 0))
        .hasMessageContaining("the last entry that");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void refusesTheLogOfAnotherGroupWithTheSameIndexesAndTerms(boolean shared) throws Exception {
    runOldGroup(OLD, shared);
    runOldGroup(Path.of("/twin"), shared);

    assertThatThrownBy(() -> plan(wrong, wrong.index()))
        .hasMessageContaining("holds no entries of the backup's group");
  }

  @Test
  void corruptLogIsRestoredOnlyUpToAnExplicitTarget() throws Exception {
    runOldGroup(OLD, false);
    for (Path file : disk.files()) {
      byte[] bytes = disk.content(file);
      int at = new String(bytes, ISO_8859_1).indexOf("later");
      if (at >= 0) {
        bytes[at] ^= 1;
        disk.overwrite(file, bytes);
      }
    }

    assertThatThrownBy(() -> plan(null, 0))
        .hasMessageContaining("drops the entries %d to %<d".formatted(wrong.index() + 1))
        .hasMessageContaining("give --applied " + wrong.index() + ".")
        .hasMessageEndingWith("give --before " + wrong);
    assertThatThrownBy(() -> plan(null, wrong.index() - 1))
        .hasMessageContaining("give --applied " + wrong.index() + ".");
    try (Restoration plan = plan(null, wrong.index())) {
      assertThat(plan.toString())
          .contains("drops the entries %d to %<d and any later ones,".formatted(wrong.index() + 1));
      assertThat(write(plan, new CrashDisk(), false).last().index()).isEqualTo(wrong.index());
    }
    try (Restoration plan = plan(wrong, 0)) {
      assertThat(write(plan, disk, false).last().index()).isEqualTo(wrong.index() - 1);
    }
  }

  @Test
  void refusesLogThatStartsAfterTheBackup() throws Exception {
    runOldGroup(OLD, false);
    try (Restoration plan = plan(wrong, wrong.index())) {
      write(plan, disk, false);
    }
    try (RaftHost host = host("new")) {
      RaftNode<String, Long> node = serving(group(host, NEW, false, 2).resume());
      ByteArrayOutputStream backup = new ByteArrayOutputStream();
      node.admin().backup(backup).join();
      WholeFile.write(disk, BACKUP, backup.toByteArray());
      for (int i = 0; i < 4; i++) {
        committed(node.propose("x".repeat(60_000)));
        node.snapshot().join();
      }
    }

    assertThatThrownBy(() -> Restoration.fromLog(disk, BACKUP, NEW, null, 0))
        .hasMessageContaining("does not continue from the backup");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failureWhileCopyingEntriesLeavesNoGroup(boolean toHost) throws Exception {
    runOldGroup(OLD, true);
    CrashDisk target = new CrashDisk();

    try (Restoration plan = plan(wrong, wrong.index())) {
      for (Path file : disk.files()) {
        if (file.startsWith(OLD) && file.toString().endsWith(".log")) {
          disk.overwrite(file, new byte[disk.content(file).length]);
        }
      }
      assertThatThrownBy(() -> write(plan, target, toHost)).isInstanceOf(StorageException.class);
    }

    if (toHost) {
      assertThat(SharedLogInspection.of(target, NEW)).isEmpty();
      assertThat(target.files()).noneMatch(file -> file.toString().endsWith(".snapshot"));
    } else {
      assertThat(target.used()).isZero();
    }
  }

  @Test
  void powerCutLeavesRestoreCompleteOrRepeatable() throws Exception {
    runOldGroup(OLD, false);

    try (Restoration plan = plan(wrong, wrong.index())) {
      CrashDisk whole = new CrashDisk();
      write(plan, whole, false);
      for (int cut = 0; cut < whole.operations(); cut++) {
        CrashDisk crashed = new CrashDisk();
        crashed.cutBefore(cut);
        assertThatThrownBy(() -> write(plan, crashed, false))
            .isInstanceOf(CrashDisk.PowerCut.class);
        CrashDisk left = crashed.afterPowerCut(cut % 2 == 0);
        SegmentedStorage storage =
            new SegmentedStorage(left, NEW, StorageFixture.SMALL, Runnable::run);
        if (!storage.exists() || storage.owner().fenced()) {
          write(plan, left, false);
        }
        try (RaftStorage resumed = storage.resume(CLUSTER, GROUP, OPTIONS.node(), random)) {
          assertThat(resumed.log().last())
              .isEqualTo(new EntryId(wrong.index(), plan.term(OPTIONS)));
        }
      }
    }
  }
}
