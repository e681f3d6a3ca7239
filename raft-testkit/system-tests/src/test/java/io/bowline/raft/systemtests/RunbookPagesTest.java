package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.ShopCluster.NODES;
import static io.bowline.raft.systemtests.ShopCluster.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.NodeStatus;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.examples.lab.NodeProcess;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.storage.archive.Archive;
import io.bowline.raft.systemtests.BowlineCli.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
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

/**
 * Runs the blocks of {@code recover.md} and {@code failing-command.md} with the real CLI, and then
 * checks the rows in every replica's database. Like an operator, it takes the indexes, codes and
 * IDs from the commands' output.
 */
@Isolated
@Timeout(900)
class RunbookPagesTest {
  private static final Comparator<EntryId> UP_TO_DATE =
      Comparator.comparingLong(EntryId::term).thenComparingLong(EntryId::index);

  private static final Path RECOVER_PAGE = Path.of("../../docs/operations/recover.md");

  private static final List<String> TWO_CANDIDATES = List.of("n1", "n2");

  private static final String TABLES = "jvm io.bowline.raft.rocksdb.DatabaseTool --tables ";

  /** Stands for the page's {@code /archive}, relative to the shell's directory. */
  private static final String ARCHIVE = "archive";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  private ShopCluster cluster;

  /** A candidate's log or database, and its last usable entry. */
  private record Source(RunbookShell shell, EntryId last) {}

  /** The best log, and the databases that the page does not leave out. */
  private record Best(Source log, List<Source> databases) {
    Source database() {
      return Collections.max(databases, Comparator.comparingLong(one -> one.last().index()));
    }
  }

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

    assertThat(on("n3").attempt(step("1. Stop the hosts", 2).get(0)).output()).contains("orders");
    stopCopyAndList(NODES);
    Best best = findBest("orders", NODES, "n1,n2");
    assertThat(best.log().shell().node).isEqualTo("n1");
    assertThat(best.database().shell().node).isEqualTo("n2");
    recover(best);
    runOn(List.of("n2", "n3"), step("7. Clear away the old group", 1).get(0));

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

    stopCopyAndList(TWO_CANDIDATES);
    Best orders = findBest("orders", TWO_CANDIDATES, "n2,n3");
    Best stock = findBest("stock", TWO_CANDIDATES, "n2,n3");
    assertThat(orders.log().shell().node).isEqualTo("n1");
    assertThat(stock.log().shell().node).isEqualTo("n2");
    recover(orders);
    recover(stock);
    removeOldReplica("n1", "stock");
    removeOldReplica("n2", "orders");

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

    stopCopyAndList(NODES);
    String backUp = step("6. Prepare the backups", 2).get(0);
    for (String group : cluster.groups()) {
      Best best = findBest(group, NODES, "n2,n3");
      assertThat(best.database().last().index()).isGreaterThan(best.log().last().index());
      if (best.database().shell().attempt(backUp).output().contains("Give the levels")) {
        best.database().shell().run(backUp + " 3 1");
      }
    }
    runOn(NODES, step("7. Clear away the old group", 1).get(0));
    for (String group : cluster.groups()) {
      on("n1", group).run(step("8. Restore the backups", 1).get(0) + " --host-directory");
    }

    startNewGroupsAndCheckRows(20);
  }

  @Test
  @Tag("long")
  void compactedSurvivorWithACorruptDatabaseTakesAnotherNodes() throws Exception {
    bootstrap(/* hasHostDirectories= */ false);
    writeAndCompact(11, 600);
    loseMajorityAfterWriting(601, 605);
    cluster.damageDatabase("n1");

    stopCopyAndList(TWO_CANDIDATES);
    Best best = findBest("orders", TWO_CANDIDATES, "n1,n3");
    assertThat(best.log().shell().node).isEqualTo("n1");
    assertThat(best.databases()).extracting(one -> one.shell().node).containsExactly("n2");
    assertThat(plan(best.log().shell(), 0, "")).contains("NEEDS_DATABASE");
    recover(best);
    on("n2").run(step("7. Clear away the old group", 1).get(0));

    startNewGroupsAndCheckRows(605);
  }

  /** The second recovery meets every copy and moved directory that the first one left. */
  @Test
  @Tag("long")
  void groupIsRecoveredTwiceWithAnOutdatedDatabase() throws Exception {
    bootstrap(/* hasHostDirectories= */ false);
    for (int last : List.of(600, 1_200)) {
      saveDatabase("n1", "orders");
      writeAndCompact(last - 589, last + 4);
      loseMajorityAfterWriting(last + 5, last + 9);
      revertDatabase("n1", "orders");

      stopCopyAndList(TWO_CANDIDATES);
      Best best = findBest("orders", TWO_CANDIDATES, "n1,n3");
      assertThat(best.log().shell().node).isEqualTo("n1");
      recover(best);
      on("n2").run(step("7. Clear away the old group", 1).get(0));

      startNewGroupsAndCheckRows(last + 9);
      for (String node : NODES) {
        cluster.start(node);
      }
    }

    // Neither recovery has overwritten the other's files, or mixed its own with them.
    on("n1").run("test -e $DATA/orders.old/CURRENT; test -e $DATA/orders.old.~1~/CURRENT");
    assertThat(on("n2").run(TABLES + "copies/n2.earlier/$DB")).contains("\"rows\":604");
    assertThat(on("n2").run(TABLES + "copies/n2/$DB")).contains("\"rows\":1204");
  }

  @Test
  @Tag("long")
  void archiveAheadOfTheLastMemberKeepsEveryWrite() throws Exception {
    bootstrap(/* hasHostDirectories= */ false);
    cluster.stop("n3");
    writeAndArchive(11, 20);
    cluster.close();
    runOn(List.of("n1", "n2"), "rm -r $DATA");

    stopCopyAndList(List.of("n3"));
    Best best = findBest("orders", List.of("n3"), "n1,n2");
    RunbookShell shell = on("n3");
    String listing = shell.run(withArchive(step("4. Find the best source", 3).get(2)));
    assertThat(Long.parseLong(find("(?s)ENTRIES.*? \\d+\\.\\.(\\d+)", listing).group(1)))
        .isGreaterThan(best.log().last().index());
    assertThat(shell.run(withArchive(step("6. Prepare the backups", 2).get(1))))
        .contains("nothing was written");
    shell.run(step("7. Clear away the old group", 1).get(0));
    shell.run(step("8. Restore the backups", 1).get(0).replace("\"$GROUP.backup\"", ARCHIVE));

    startNewGroupsAndCheckRows(20);
  }

  /** A host directory records few commits, so its log alone does not prove the later writes. */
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
    on("n1").run("rm -r $DATA/db");
    runOn(List.of("n2", "n3"), "rm -r $DATA");

    stopCopyAndList(List.of("n1"));
    List<Source> logs = new ArrayList<>();
    for (String group : cluster.groups()) {
      Source log = findLog(on("n1", group).set("LOST", "n1,n2,n3"));
      assertThat(plan(log.shell(), 0, "")).contains("NEEDS_DATABASE");
      logs.add(log);
    }
    on("n1").run(step("7. Clear away the old group", 1).get(0));
    String restore = step("8. Restore the backups", 1).get(0) + " --host-directory ";
    String options = find("`(--log \"[^`]+)`", Files.readString(RECOVER_PAGE)).group(1);
    for (Source log : logs) {
      String last = Long.toString(log.last().index());
      assertThat(log.shell().attempt(restore + "--log copies/$NODE/$LOG").output())
          .contains("give --applied " + last + ".");
      log.shell().set("LAST", last).run(restore + options);
    }

    startNewGroupsAndCheckRows(310);
  }

  @Test
  @Tag("long")
  void droppingACommandKeepsTheEarlierWrites() throws Exception {
    bootstrap(/* hasHostDirectories= */ false);
    try (var client = cluster.root("n1").openClient()) {
      var unused = client.submit(ShopCluster.APPEND, "");
      await().atMost(TIMEOUT).until(this::hasGroupHalted);
    }
    String entry = find("--stop-before (\\d+@\\d+)", haltMessages()).group(1);

    List<String> blocks = RunbookShell.blocks("failing-command.md", "Drop the command", 5);
    runOn(NODES, blocks.get(0));
    runOn(NODES, blocks.get(1));
    for (String node : NODES) {
      // An election after the first halt can give another member a better log than n1.
      RunbookShell shell = on(node).set("ENTRY", entry);
      String plan = shell.attempt(blocks.get(2).replace(node, "n1")).output();
      if (!plan.contains("BETTER_SURVIVOR")) {
        assertThat(plan).contains("no loss", "Nothing was changed");
        shell.run(blocks.get(3).replace(node, "n1"));
        runOn(NODES.stream().filter(other -> !other.equals(node)).toList(), blocks.get(4));
        break;
      }
    }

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

  /** Polls in this JVM, which is much cheaper than repeating a page's block. */
  private void awaitEqualReplicas() {
    String nodes = String.join(",", cluster.addresses());
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(
            () -> BowlineCli.bowline("doctor", "--compare-state", "--plaintext", "--nodes", nodes));
  }

  /**
   * Writes the rows, and waits until n1's log has lost every segment that it had before. That takes
   * up to 400 rows, because the log keeps two snapshot intervals and the rest of a segment.
   *
   * <p>Frequent snapshots end with this method. A later one could need a newer database than any
   * that the walk leaves.
   */
  private void writeAndCompact(int first, int last) throws Exception {
    cluster.stop("n1");
    cluster.start("n1", SnapshotConfig.defaults().withEveryLogBytes(8 << 10));
    List<Path> before = cluster.segments("n1");
    cluster.write("orders", first, last);
    awaitEqualReplicas();
    await().atMost(TIMEOUT).until(() -> before.stream().allMatch(Files::notExists));
    cluster.stop("n1");
    cluster.start("n1");
  }

  /** Leaves n2 without these rows, and n3 without files. */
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
        .until(
            () ->
                Archive.find(new FileDisk(), archive).get(0).locateLast().last().index() >= index);
  }

  private static String withArchive(String block) {
    return block.replace(" /archive", " " + ARCHIVE);
  }

  private void saveDatabase(String node, String group) throws Exception {
    cluster.stop(node);
    on(node, group).run("cp -a $DATA/$DB $NODE.flushed");
    cluster.start(node);
  }

  /** Has the effect of a crash, in which a database loses the writes since its last flush. */
  private void revertDatabase(String node, String group) throws Exception {
    on(node, group).run("rm -r $DATA/$DB; mv $NODE.flushed $DATA/$DB");
  }

  /**
   * Returns whether no member can lead again, and all know it. A member that is stopped while it
   * still follows a leader does not record that it never applied the command.
   */
  private boolean hasGroupHalted() {
    List<NodeStatus> running =
        NODES.stream()
            .map(node -> cluster.root(node).status().join())
            .filter(status -> status.haltedBecause() == null)
            .toList();
    return running.isEmpty() || (running.size() == 1 && running.get(0).leader() == null);
  }

  private String haltMessages() {
    return NODES.stream()
        .map(node -> cluster.root(node).status().join().haltedBecause())
        .toList()
        .toString();
  }

  private void stopCopyAndList(List<String> candidates) throws Exception {
    runOn(candidates, step("1. Stop the hosts", 2).get(1));
    runOn(candidates, step("2. Copy the files", 1).get(0));
    if (!cluster.hasHostDirectories) {
      return;
    }
    List<String> blocks = step("3. List each host's groups", 3);
    for (String node : candidates) {
      Result listing = on(node).attempt(blocks.get(0));
      if (listing.exitCode() == 1) {
        String code = find("--confirm (\\S+)", on(node).attempt(blocks.get(1)).output()).group(1);
        listing = on(node).set("CODE", code).attempt(blocks.get(2));
      }
      assertThat(listing.exitCode()).as(listing.output()).isZero();
      assertThat(listing.output()).contains(cluster.groups());
    }
  }

  private Best findBest(String group, List<String> candidates, String lost) throws Exception {
    List<String> blocks = step("4. Find the best source", 3);
    List<Source> logs = new ArrayList<>();
    List<Source> databases = new ArrayList<>();
    for (String node : candidates) {
      RunbookShell shell = on(node, group).set("LOST", lost);
      logs.add(findLog(shell));
      Result tables = shell.attempt(blocks.get(1));
      if (tables.exitCode() == 0) {
        databases.add(new Source(shell, entry("index (\\d+), term (\\d+)", tables.output())));
      }
    }
    assertThat(databases).isNotEmpty();
    return new Best(
        Collections.max(logs, Comparator.comparing(Source::last, UP_TO_DATE)), databases);
  }

  private static Source findLog(RunbookShell shell) throws Exception {
    String plan = shell.attempt(step("4. Find the best source", 3).get(0)).output();
    return new Source(shell, entry("(?:\nlast|usable only up to) +(\\d+)@(\\d+)", plan));
  }

  private static void recover(Best best) throws Exception {
    List<String> blocks = step("5. Recover the best log", 3);
    RunbookShell survivor = best.log().shell();
    Optional<Source> own =
        best.databases().stream().filter(one -> one.shell().node.equals(survivor.node)).findAny();
    // Until the damaged end is given up, the command refuses for that, and checks no database.
    String firstPlan = plan(survivor, 0, "");
    String options =
        firstPlan.contains("DAMAGED") ? find(" --give-up \\d+-\\d+", firstPlan).group() : "";
    String plan = own.isEmpty() ? "" : plan(survivor, own.get().last().index(), options);
    if (own.isEmpty() || plan.contains("NEEDS_DATABASE")) {
      survivor.set("BEST", best.database().shell().node).run(blocks.get(0));
      assertThat(survivor.run(TABLES + "$DATA/$DB"))
          .contains("index " + best.database().last().index() + ",");
      plan = plan(survivor, best.database().last().index(), options);
    }
    assertThat(plan)
        .containsPattern("keeps +entries up to " + best.log().last().index() + "\n")
        .contains("Nothing was changed");
    assertThat(survivor.run(blocks.get(2) + options)).contains("RECOVERED");
  }

  /** Sets {@code APPLIED}, and returns the plan or the refusal of step 5. */
  private static String plan(RunbookShell survivor, long applied, String options) throws Exception {
    String block = step("5. Recover the best log", 3).get(1);
    return survivor.set("APPLIED", Long.toString(applied)).attempt(block + options).output();
  }

  private void removeOldReplica(String node, String group) throws Exception {
    List<String> blocks = step("Remove the old replicas", 5);
    RunbookShell shell = on(node, group);
    shell.set("OLD_ID", find(group + " .*founding (\\S+)", shell.run(blocks.get(0))).group(1));
    for (String block : blocks.subList(1, blocks.size())) {
      shell.run(block);
    }
  }

  /** Checks that every replica has the rows up to {@code lastKept}, and then one new row. */
  private void startNewGroupsAndCheckRows(int lastKept) throws Exception {
    List<String> blocks = step("Start the new group", 3);
    runOn(NODES, blocks.get(0));
    for (String group : cluster.groups()) {
      cluster.write(group, lastKept + 1, lastKept + 1);
    }
    awaitEqualReplicas();
    for (String group : cluster.groups()) {
      assertThat(on("n1", group).run(blocks.get(1)).lines())
          .filteredOn(line -> line.contains(" voter "))
          .hasSameSizeAs(NODES);
    }
    await().atMost(TIMEOUT).untilAsserted(() -> on("n1").run(blocks.get(2)));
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

  private static EntryId entry(String regex, String output) {
    MatchResult match = find(regex, output);
    return new EntryId(Long.parseLong(match.group(1)), Long.parseLong(match.group(2)));
  }

  private static MatchResult find(String regex, String output) {
    Matcher matcher = Pattern.compile(regex).matcher(output);
    assertThat(matcher.find()).as("%s in %s", regex, output).isTrue();
    return matcher;
  }
}
