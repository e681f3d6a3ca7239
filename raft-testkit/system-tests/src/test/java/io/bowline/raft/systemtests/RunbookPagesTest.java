package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.ShopCluster.NODES;
import static io.bowline.raft.systemtests.ShopCluster.TIMEOUT;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the blocks of the runbooks that use `bowline disaster` with the real CLI, and then checks
/// the rows in every replica's database. Like an operator, it takes the paths and IDs from the
/// commands' output.
@Isolated
@Timeout(900)
class RunbookPagesTest {
  private static final List<String> TWO_CANDIDATES = List.of("n1", "n2");

  private static final Pattern COPY = Pattern.compile("FIRST COPY +n\\d:(\\S+) to n\\d:(\\S+)");

  private static final String TABLES = "jvm io.bowline.raft.rocksdb.DatabaseTool --tables ";

  /// Stands for the page's `/archive`, relative to the shell's directory.
  private static final String ARCHIVE = "archive";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private ShopCluster cluster;

  @AfterEach
  void stopCluster() {
    cluster.close();
  }

  @Test
  @Tag("slow")
  void twoRefusingMembersBesideALaggingOneLoseOnlyTheDamagedEnd() throws Exception {
    bootstrap(/* hasHostDirectories= */ false);
    cluster.stop("n3");
    saveDatabase("n1", "orders");
    cluster.write("orders", 11, 25);
    saveDatabase("n2", "orders");
    cluster.write("orders", 26, 40);
    cluster.close();
    cluster.damage("n1", "orders", 38);
    cluster.damage("n2", "orders", 33);
    cluster.start("n3");
    for (String node : List.of("n1", "n2")) {
      revertDatabase(node, "orders");
      assertThatThrownBy(() -> cluster.start(node)).hasMessageContaining("damaged-log.md");
      cluster.stop(node);
    }

    assertThat(recover(NODES, ""))
        .containsPattern("recovers +orders on n1, from n1's log")
        .contains("orders probably loses writes");

    startNewGroupsAndCheckRows(37);
  }

  @Test
  @Tag("long")
  void groupsInHostDirectoriesRecoverOnDifferentHosts() throws Exception {
    bootstrap(/* hasHostDirectories= */ true);
    saveDatabase("n2", "stock");
    cluster.root("n2").close();
    cluster.write("orders", 11, 20);
    cluster.stop("n1");
    cluster.write("stock", 11, 22);
    cluster.close();
    on("n3").run("rm -r $DATA");
    cluster.damage("n2", "stock", 21);
    revertDatabase("n2", "stock");

    assertThat(recover(TWO_CANDIDATES, ""))
        .containsPattern("recovers +orders on n1")
        .containsPattern("recovers +stock on n2")
        .contains("stock probably loses writes");

    startNewGroupsAndCheckRows(20);
  }

  @Test
  @Tag("long")
  void databasesAheadOfTheirLogsKeepEveryWrite() throws Exception {
    bootstrap(/* hasHostDirectories= */ true);
    cluster.stop("n1");
    cluster.write("orders", 11, 20);
    cluster.write("stock", 11, 20);
    cluster.close();
    for (String group : cluster.groups()) {
      cluster.damage("n2", group, 15);
      cluster.damage("n3", group, 18);
    }

    String plan = recover(NODES, "");
    for (String group : cluster.groups()) {
      assertThat(plan).containsPattern("restores +" + group + " on n[23], from n[23]'s database");
    }

    startNewGroupsAndCheckRows(20);
  }

  @Test
  @Tag("long")
  void compactedSurvivorWithACorruptDatabaseTakesAnotherNodes() throws Exception {
    bootstrap(/* hasHostDirectories= */ false);
    writeAndCompact(List.of("n1"), 11, 600);
    loseMajorityAfterWriting(601, 605);
    cluster.damageDatabase("n1");

    assertThat(recover(TWO_CANDIDATES, ""))
        .containsPattern("recovers +orders on n1, from n1's log .*, with n2's database")
        .contains("FIRST COPY");

    startNewGroupsAndCheckRows(605);
  }

  /// The second recovery meets the files that the first one has moved aside.
  @Test
  @Tag("long")
  void groupIsRecoveredTwiceWithAnOutdatedDatabase() throws Exception {
    bootstrap(/* hasHostDirectories= */ false);
    for (int last : List.of(600, 1_200)) {
      saveDatabase("n1", "orders");
      writeAndCompact(List.of("n1"), last - 589, last + 4);
      loseMajorityAfterWriting(last + 5, last + 9);
      revertDatabase("n1", "orders");

      assertThat(recover(TWO_CANDIDATES, "")).containsPattern("recovers +orders on n1");

      startNewGroupsAndCheckRows(last + 9);
      for (String node : NODES) {
        cluster.start(node);
      }
    }

    // Neither recovery has overwritten the other's files, or mixed its own with them.
    String listMoved = "for one in $DATA/disaster+*/databases/orders; do " + TABLES + "$one; done";
    assertThat(on("n2").run(listMoved)).contains("\"rows\":604", "\"rows\":1204");
  }

  @Test
  @Tag("long")
  void archiveAheadOfTheLastMemberKeepsEveryWrite() throws Exception {
    bootstrap(/* hasHostDirectories= */ false);
    cluster.stop("n3");
    writeAndArchive(11, 20);
    cluster.close();
    runOn(List.of("n1", "n2"), "rm -r $DATA");

    assertThat(recover(List.of("n3"), "--archive " + ARCHIVE))
        .containsPattern("restores +orders on n3, from n3's archive");

    startNewGroupsAndCheckRows(20);
  }

  @Test
  @Tag("long")
  void corruptDatabasesOnAllVotersKeepTheWritesThatTheArchiveLacks() throws Exception {
    bootstrap(/* hasHostDirectories= */ false);
    writeAndCompact(NODES, 11, 600);
    writeAndArchive(601, 608);
    cluster.write("orders", 609, 628);
    cluster.close();
    for (String node : NODES) {
      cluster.damageDatabase(node);
    }

    for (String heading :
        List.of("If every voter has stopped applying", "If every voter is damaged")) {
      assertThat(RunbookShell.section("damaged-database.md", heading))
          .contains("(recover.md#recover-from-a-lost-majority)", "archive")
          .doesNotContain("#rewind-the-group", "#restore-a-backup");
    }
    assertThat(recover(NODES, "--archive " + ARCHIVE))
        .containsPattern("orders on n\\d, from n\\d's log")
        .contains("orders keeps every acknowledged write");

    startNewGroupsAndCheckRows(628);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void namedReplicaReplacesAGroupThatHasAQuorum(boolean hasHostDirectories) throws Exception {
    bootstrap(hasHostDirectories);
    String block = RunbookShell.blocks("diverged.md", "Start over from one replica", 1).getFirst();

    // The page has the chosen member stop last.
    String plan = recover(NODES, "", block);

    assertThat(plan)
        .containsPattern("recovers +orders on n3, from n3's log .*, with n3's database")
        .doesNotContain("stock");
    startNewGroupsAndCheckRows(10);
  }

  @Test
  @Tag("long")
  void originalsThatCopiesHaveFencedKeepEveryWrite() throws Exception {
    bootstrap(/* hasHostDirectories= */ false);
    // The page names n1. If it stopped first, the others would elect a leader and get ahead of it.
    NODES.reversed().forEach(cluster::stop);
    for (String node : NODES) {
      Path log = directory.resolve("data").resolve(node).resolve("raft");
      try (RaftStorage storage =
          new SegmentedStorage(new FileDisk(), log, StorageOptions.defaults(), Runnable::run)
              .resume(
                  ClusterId.of("shop"),
                  GroupId.of("orders"),
                  NodeId.of(node),
                  new SecureRandom())) {
        storage.fence("a copy was started");
      }
    }

    assertThat(
            recover(NODES, "", RunbookShell.blocks("copies.md", "A node is fenced", 1).getFirst()))
        .containsPattern("recovers +orders");

    startNewGroupsAndCheckRows(10);
  }

  /// A host directory records few commits, so its log alone does not prove the later writes.
  @Test
  @Tag("long")
  void backupAndAHostDirectoryKeepEveryWriteAfterAllDatabasesAreLost() throws Exception {
    bootstrap(/* hasHostDirectories= */ true);
    cluster.stop("n1");
    cluster.start("n1", SnapshotConfig.defaults().withEveryLogBytes(4 << 10));
    for (String group : cluster.groups()) {
      cluster.write(group, 11, 300);
    }
    awaitEqualReplicas();
    // Without later snapshots, n1's log reaches back to the backups. They come from n2, because a
    // backup would leave n1 a full snapshot, with which its log needs no database.
    cluster.stop("n1");
    cluster.start("n1");
    awaitEqualReplicas();
    cluster.stop("n3");
    for (String group : cluster.groups()) {
      on("n2", group)
          .run("bowline admin backup $GROUP.backup --group $GROUP --nodes $ADDRESS --only");
      cluster.write(group, 301, 310);
    }
    cluster.close();
    on("n1").run("rm -r $DATA/db; mkdir $DATA/db");
    runOn(List.of("n2", "n3"), "rm -r $DATA");

    String plan =
        recover(List.of("n1"), "--backup orders=orders.backup --backup stock=stock.backup");
    for (String group : cluster.groups()) {
      assertThat(plan)
          .containsPattern("restores +" + group + " on n1, from n1's log .*, with n1's backup");
    }

    startNewGroupsAndCheckRows(310);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void droppingACommandKeepsTheEarlierWrites(boolean hasHostDirectories) throws Exception {
    bootstrap(hasHostDirectories);
    try (var client = cluster.root("n1").openClient()) {
      var _ = client.submit(ShopCluster.APPEND, "");
      await().atMost(TIMEOUT).until(this::hasGroupHalted);
    }
    String entry = find("--stop-before (\\d+@\\d+)", haltMessages()).group(1);

    String block = RunbookShell.blocks("failing-command.md", "Drop the command", 1).getFirst();

    String plan = recover(NODES, "", block.replace("42@3", entry));

    assertThat(plan).contains("orders keeps every acknowledged write");
    assertThat(Path.of(find("saves them in n\\d:(\\S+)", plan).group(1)))
        .content()
        .startsWith(entry + " ");
    startNewGroupsAndCheckRows(10);
  }

  private void bootstrap(boolean hasHostDirectories) throws Exception {
    cluster = new ShopCluster(directory.resolve("data"), hasHostDirectories);
    cluster.bootstrap();
    for (String group : cluster.groups()) {
      cluster.write(group, 1, 10);
    }
    awaitEqualReplicas();
  }

  /// Polls in this JVM, which is much cheaper than repeating a page's block.
  private void awaitEqualReplicas() {
    String nodes = String.join(",", cluster.addresses());
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> BowlineCli.bowline("doctor", "--compare-state", "--plaintext", "--nodes", nodes));
  }

  /// Writes the rows, and waits until each node's log has lost every segment that it had before.
  /// That takes up to 400 rows, because the log keeps two snapshot intervals and the rest of a
  /// segment.
  ///
  /// Frequent snapshots end with this method. A later one could need a newer database than any that
  /// the walk leaves.
  private void writeAndCompact(List<String> nodes, int first, int last) throws Exception {
    List<Path> before = new ArrayList<>();
    for (String node : nodes) {
      cluster.stop(node);
      cluster.start(node, SnapshotConfig.defaults().withEveryLogBytes(8 << 10));
      before.addAll(cluster.segments(node));
    }
    cluster.write("orders", first, last);
    awaitEqualReplicas();
    await().atMost(TIMEOUT).until(() -> before.stream().allMatch(Files::notExists));
    for (String node : nodes) {
      cluster.stop(node);
      cluster.start(node);
    }
  }

  /// Leaves n2 without these rows, and n3 without files.
  private void loseMajorityAfterWriting(int first, int last) throws Exception {
    cluster.stop("n2");
    cluster.write("orders", first, last);
    cluster.close();
    on("n3").run("rm -r $DATA");
  }

  private void writeAndArchive(int first, int last) throws Exception {
    Path archive = Files.createDirectory(directory.resolve(ARCHIVE));
    String nodes = String.join(",", cluster.addresses());
    NodeProcess archiver =
        BowlineCli.start(
            List.of(
                "admin", "archive", archive.toString(), "--all", "--plaintext", "--nodes", nodes),
            directory.resolve("archiver.log"));
    try {
      awaitArchive(archive, 1);
      cluster.write("orders", first, last);
      long end =
          TWO_CANDIDATES.stream()
              .mapToLong(node -> cluster.root(node).status().join().commitIndex())
              .max()
              .orElseThrow();
      awaitArchive(archive, end);
    } finally {
      archiver.kill();
    }
  }

  private static void awaitArchive(Path archive, long index) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions() // the archive has no backup at first
        .until(() ->
            Archive.find(new FileDisk(), archive).getFirst().locateLast().last().index() >= index);
  }

  private void saveDatabase(String node, String group) throws Exception {
    cluster.stop(node);
    on(node, group).run("cp -a $DATA/$DB $NODE.flushed");
    cluster.start(node);
  }

  /// Has the effect of a crash, in which a database loses the writes since its last flush.
  private void revertDatabase(String node, String group) throws Exception {
    on(node, group).run("rm -r $DATA/$DB; mv $NODE.flushed $DATA/$DB");
  }

  /// Returns whether no member can lead again, and all know it. A member that is stopped while it
  /// still follows a leader does not record that it never applied the command.
  private boolean hasGroupHalted() {
    List<NodeStatus> running =
        NODES.stream()
            .map(node -> cluster.root(node).status().join())
            .filter(status -> status.haltedBecause() == null)
            .toList();
    return running.isEmpty() || (running.size() == 1 && running.getFirst().leader() == null);
  }

  private String haltMessages() {
    return NODES.stream()
        .map(node -> cluster.root(node).status().join().haltedBecause())
        .toList()
        .toString();
  }

  /// Follows the page's four steps, and returns the plan. All other nodes count as lost.
  ///
  /// @param options are added to the first candidate's report
  private String recover(List<String> candidates, String options) throws Exception {
    return recover(candidates, options, step("3. Make the plan", 1).getFirst());
  }

  /// Takes the command of the plan from another page.
  private String recover(List<String> candidates, String options, String block) throws Exception {
    runOn(candidates, step("1. Stop every host", 1).getFirst());
    String report = step("2. Report each directory", 2).get(cluster.hasHostDirectories ? 1 : 0);
    for (String node : candidates) {
      String added = node.equals(candidates.getFirst()) ? options : "";
      on(node).run(asNode(node, report).replace(" > ", " " + added + " > "));
    }
    String lost = NODES.stream().filter(node -> !candidates.contains(node)).collect(joining(","));
    String plan = on("n1").run(block.replace("--lost n1", lost.isEmpty() ? "" : "--lost " + lost));
    for (MatchResult copy : COPY.matcher(plan).results().toList()) {
      on("n1").run("cp -a " + copy.group(1) + " " + copy.group(2));
    }
    for (String node : candidates) {
      assertThat(on(node).run(asNode(node, step("4. Apply the plan", 1).getFirst())))
          .contains("APPLIED");
    }
    return plan;
  }

  private static String asNode(String node, String block) {
    return block.replace("n2", node).replace("'service/lib/*'", "\"$CLASSPATH\"");
  }

  /// Checks that every replica has the rows up to `lastKept`, and then one new row.
  private void startNewGroupsAndCheckRows(int lastKept) throws Exception {
    List<String> blocks = step("Start the new group", 4);
    runOn(NODES, blocks.get(0));
    for (String group : cluster.groups()) {
      cluster.write(group, lastKept + 1, lastKept + 1);
    }
    awaitEqualReplicas();
    for (String group : cluster.groups()) {
      assertThat(on("n1").run(blocks.get(1).replace("orders", group)).lines())
          .filteredOn(line -> line.contains(" voter "))
          .hasSameSizeAs(NODES);
    }
    await().atMost(TIMEOUT).untilAsserted(() -> on("n1").run(blocks.get(2)));
    assertThat(on("n1").run(blocks.get(3))).contains("may still wait: 0");
    cluster.close();
    for (String group : cluster.groups()) {
      List<String> expected =
          IntStream.rangeClosed(1, lastKept + 1).mapToObj(n -> ShopCluster.row(group, n)).toList();
      for (String node : NODES) {
        String rows =
            on(node, group).run("jvm io.bowline.raft.rocksdb.DatabaseTool --rows rows $DATA/$DB");
        assertThat(Pattern.compile("<\\w+-\\d+>").matcher(rows).results().map(MatchResult::group))
            .as(node)
            .containsExactlyElementsOf(expected);
      }
    }
  }

  private static List<String> step(String heading, int blockCount) throws IOException {
    return RunbookShell.blocks("recover.md", heading, blockCount);
  }

  private RunbookShell on(String node) {
    return on(node, "orders");
  }

  private RunbookShell on(String node, String group) {
    return new RunbookShell(cluster, directory, node, group);
  }

  private void runOn(List<String> nodes, String block) throws Exception {
    for (String node : nodes) {
      on(node).run(block);
    }
  }

  private static MatchResult find(String regex, String output) {
    Matcher matcher = Pattern.compile(regex).matcher(output);
    assertThat(matcher.find()).as("%s in %s", regex, output).isTrue();
    return matcher;
  }
}
