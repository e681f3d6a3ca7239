package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Founding;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.common.MinTerm;
import io.bowline.raft.storage.directory.disaster.PlanFormat;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the output and exit codes of `renew`, `restore` and `disaster`.
class DirectoryCommandsTest {
  private static final NodeId N1 = NodeId.of("n1");
  private static final NodeId N2 = NodeId.of("n2");
  private static final Membership MEMBERS =
      Membership.of(Member.voter(N1, "host1:1"), Member.voter(N2, "host2:1"));
  private static final String SERVICE = "4001:4002";
  private static final Completion DURABLE = failure -> assertThat(failure).isNull();

  @TempDir Path temp;
  @TempDir Path files;

  /// Opens a storage with entries 1 to 4, one per block, and commit index 2.
  private RaftStorage openStorage() throws IOException {
    RaftStorage storage =
        new SegmentedStorage(new FileDisk(), temp, StorageOptions.defaults(), Runnable::run)
            .bootstrap(ClusterId.of("shop"), GroupId.of("g"), N1, MEMBERS, new SplittableRandom(1));
    Incarnation own = storage.identity().incarnation();
    storage.saveFounding(
        Founding.complete(MEMBERS.naming(N1, own).naming(N2, new Incarnation(7, 8))));
    storage.saveBallot(new Ballot(3, null), DURABLE);
    for (int index = 1; index <= 4; index++) {
      EntryBatch.Builder one = EntryBatch.builder(new EntryId(index, 3), 1, 9, 5);
      storage.append(List.of(one.add(EntryType.COMMAND, new byte[9]).build()), index - 2, DURABLE);
    }
    return storage;
  }

  private Path segment() {
    return temp.resolve("log/00000000000000000001.log");
  }

  private CommandOutput run(String command) {
    return CommandOutput.of(
        Stream.concat(Stream.of(command.split(" ", -1)), Stream.of(temp.toString()))
            .toArray(String[]::new));
  }

  /// Reports the directory, and applies the plan with these options unless it is refused.
  private CommandOutput recover(String options) throws IOException {
    return CommandOutput.ofDisaster(temp, files, "--lost n2 " + options);
  }

  private void assertResult(String command, int exit, String expected) {
    CommandOutput output = run(command);
    assertThat(output.exit()).as(output.err()).isEqualTo(exit);
    assertThat(exit == 0 ? output.out() : output.err()).contains(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"confirm", "renew"})
  void rootKeepsTheOwnerOfADataDirectory(String command) throws Exception {
    openStorage().close();
    chown(SERVICE, temp);

    assertResult(command, 0, "");

    assertThat(owners(temp)).containsOnly(SERVICE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"confirm", "renew --all"})
  void rootKeepsTheOwnerOfAHostDirectory(String command) throws Exception {
    SharedLogEditor.open(new FileDisk(), temp, ClusterId.of("shop"), N1, new SplittableRandom(1))
        .close();
    chown(SERVICE, temp);

    assertResult(command, 0, "");

    assertThat(owners(temp)).containsOnly(SERVICE);
  }

  @Test
  void rootKeepsTheOwnerAfterAFailedRestore(@TempDir Path elsewhere) throws Exception {
    SharedLogEditor.open(new FileDisk(), temp, ClusterId.of("shop"), N1, new SplittableRandom(1))
        .close();
    chown(SERVICE, temp);
    Path text = Files.writeString(elsewhere.resolve("notes"), "these are thirty bytes of text");

    assertResult(
        "restore --cluster shop --group g --node n1 --address there:1 " + text, 1, "not a backup");

    assertThat(owners(temp)).containsOnly(SERVICE);
  }

  @Test
  void rootLeavesLinkedFilesAndThoseOfOtherUsers(@TempDir Path elsewhere) throws Exception {
    openStorage().close();
    chown(SERVICE, temp);
    Files.createSymbolicLink(temp.resolve("symbolic"), elsewhere);
    Files.createLink(temp.resolve("hard"), Files.createFile(elsewhere.resolve("linked")));
    Files.createFile(elsewhere.resolve("plain"));
    chown("77:78", Files.createFile(temp.resolve("notes")));

    assertResult("renew", 0, "");

    assertThat(owners(temp.resolve("identity"))).containsOnly(SERVICE);
    assertThat(owners(temp.resolve("notes"))).containsOnly("77:78");
    assertThat(owners(elsewhere)).containsOnly("0:0");
  }

  @Test
  void serviceThatRunsAsRootKeepsItsFilesInAnotherUsersDirectory() throws Exception {
    chown(SERVICE, temp);
    openStorage().close();

    assertResult("renew", 0, "");

    assertThat(owners(temp.resolve("identity"))).containsOnly("0:0");
  }

  private static void chown(String owner, Path tree) throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    assertThat(new ProcessBuilder("chown", "-R", owner, tree.toString()).start().waitFor())
        .isZero();
  }

  private static List<String> owners(Path tree) throws IOException {
    List<String> owners = new ArrayList<>();
    try (Stream<Path> files = Files.walk(tree)) {
      for (Path file : files.toList()) {
        owners.add(
            Files.getAttribute(file, "unix:uid") + ":" + Files.getAttribute(file, "unix:gid"));
      }
    }
    return owners;
  }

  @Test
  void confirmNeedsAStoppedNode() throws IOException {
    RaftStorage running = openStorage();
    assertResult("confirm", 1, "RUNNING: ");
    running.close();

    assertResult("confirm", 0, "confirmed ");
    assertThat(temp.resolve("boots")).exists();
  }

  @Test
  void renewCommandPrintsDirectorysPreviousIncarnationIdAndLastLogEntry() throws IOException {
    RaftStorage running = openStorage();
    assertResult("renew", 1, "RUNNING: ");
    running.close();

    assertThat(run("renew").out().lines())
        .contains(
            "state        joining",
            "was          " + running.identity().incarnation(),
            "founding     " + running.identity().founding().id(),
            "last         4@3");

    assertThat(run("founding").exit()).as("it may have acknowledged writes").isEqualTo(3);

    Files.write(temp.resolve("identity"), new byte[10]);
    assertResult("renew", 2, "magic number");
  }

  @Test
  void restoreRejectsInvalidBackupAndNonEmptyDirectory(@TempDir Path elsewhere) throws IOException {
    Path text = Files.writeString(elsewhere.resolve("notes"), "these are thirty bytes of text");
    String restore = "restore --cluster shop --group g --node n1 --address there:1 ";

    assertResult(restore + elsewhere.resolve("none"), 2, "cannot be read");
    assertResult(restore.replace("there:1", "there") + text, 2, "give host:port");
    assertResult(restore + text, 1, "is not a backup");
    openStorage().close();
    assertResult(restore + text, 1, "restore into an empty directory");
  }

  @Test
  void runningNodeIsNotReported() throws IOException {
    RaftStorage running = openStorage();

    assertResult("disaster report --database none", 1, "stop its node first");
    running.close();
  }

  @Test
  void planTakesItsMinimumTermFromTheClockUnlessOneIsGiven() throws IOException {
    openStorage().close();
    long earliest = MinTerm.at(Instant.now());

    assertThat(recover("--from n1").exit()).isZero();

    long stored = PlanFormat.decode(Files.readString(files.resolve("plan"))).choices().minTerm();
    assertThat(stored).isGreaterThanOrEqualTo(earliest);
    assertResult(
        "log dump --from 5", 0, "term " + MinTerm.safelyAbove(3, stored) + "  type MEMBERSHIP");
    assertThat(recover("--min-term 2000000000").exit()).isZero();
    assertResult("log dump --from 5", 0, "term 2000000000  type MEMBERSHIP");
  }

  @Test
  void stopBeforeWithoutProofNeedsTheLossAccepted() throws IOException {
    EntryId last;
    try (RaftStorage storage = openStorage()) {
      last = storage.read(4, 1).last();
    }

    assertThat(recover("--stop-before 4").err()).contains("copy INDEX@TERM");
    assertThat(recover("--stop-before 0@1").err()).contains("1 or more");
    assertThat(recover("--stop-before " + last).out()).contains("REFUSED", "--accept-loss g");
    assertThat(recover("--accept-loss g --stop-before " + last).out())
        .contains("the entries 4 to 4 of g, and saves them");
    assertResult("log dump --from 4", 0, "type MEMBERSHIP");
  }

  @Test
  void planForACorruptLogNamesTheLoss() throws IOException {
    openStorage().close();
    byte[] log = Files.readAllBytes(segment());
    log[2 * StorageOptions.defaults().blockAlignment() + 128 + 42] ^= 1;
    Files.write(segment(), log);

    assertThat(recover("").out()).contains("probably loses writes", "at least 3 more entries");
    assertResult("log verify", 0, "last         2");
  }

  @Test
  void unreadableFileIsNotReportedAsCorrupt() throws IOException {
    openStorage().close();
    Files.delete(segment());
    Files.createDirectory(segment());

    assertResult("log verify", 2, "cannot be read");
    assertResult("disaster report --database none", 2, segment().getFileName().toString());
  }
}
