package io.bowline.raft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.common.MinTerm;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.ArchivePolicy;
import io.bowline.raft.storage.directory.archive.Archiver;
import io.bowline.raft.storage.directory.archive.RestoreSpace;
import io.bowline.raft.storage.directory.inspect.LogInspector;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests `restore` and `log dump` on an archive. It has a backup at entry 10, and the entries 11 to
/// 15 of term 3, of which entry N was applied N seconds after 09:00.
class RestoreArchiveTest {
  private static final Instant START = Instant.parse("2027-01-05T09:00:00Z");
  private static final GroupSettings SETTINGS =
      new GroupSettings(7_000_000_000L, 50, 60, 1 << 20, 500_000_000, 1, 1);
  private static final Membership MEMBERS = members(2);

  @TempDir Path root;
  private Path archive;
  private Path data;

  @BeforeEach
  void writeArchive() throws IOException {
    archive = root.resolve("archive");
    data = root.resolve("data");
    Duration day = Duration.ofDays(1);
    try (Archiver archiver =
        new Archiver(
            new FileDisk(), archive, "shop", GroupId.of("orders"), new ArchivePolicy(day, day))) {
      append(archiver, 10, EntryBatch.EMPTY);
      backUp(archiver, MEMBERS, new EntryId(10, 3));
      for (long index = 11; index <= 15; index++) {
        append(archiver, index, command(index, index == 14 ? "deleteAll" : "put"));
      }
    }
  }

  static Membership members(long incarnation) {
    return new Membership(
        List.of(
            Member.voter(NodeId.of("old"), "old:1")
                .withIncarnation(new Incarnation(1, incarnation))),
        SETTINGS);
  }

  private Archiver newArchiver(String cluster) {
    ArchivePolicy daily = new ArchivePolicy(Duration.ofDays(1), null);
    return new Archiver(new FileDisk(), archive, cluster, GroupId.of("orders"), daily);
  }

  /// Adds a second folder of the group, which has only a backup, from 09:01.
  private void addHistory(String cluster, long term) throws IOException {
    try (Archiver archiver = newArchiver(cluster)) {
      AppliedEntries reply = new AppliedEntries(EntryBatch.EMPTY, millis(60), 10);
      archiver.append(new Outcome.Committed<>(FoundingId.of(members(3)), 10, reply), millis(60));
      backUp(archiver, members(3), new EntryId(10, term));
    }
  }

  private static long millis(long index) {
    return START.plusSeconds(index).toEpochMilli();
  }

  private static void append(Archiver archiver, long index, EntryBatch entries) throws IOException {
    AppliedEntries reply = new AppliedEntries(entries, millis(index), index);
    archiver.append(new Outcome.Committed<>(FoundingId.of(MEMBERS), index, reply), millis(index));
  }

  private static EntryBatch command(long index, String name) {
    CommandType<String, String> type = CommandType.of(name, Codec.utf8(), Codec.utf8());
    byte[] bytes = type.requests().encode("row-" + index);
    return EntryBatch.builder(new EntryId(index, 3), 1, SessionHeader.BYTES + bytes.length, index)
        .add(
            EntryType.SESSION_COMMAND,
            new SessionHeader(1, new SessionKey(1, 1), index, 1),
            Payload.of(bytes))
        .build();
  }

  private void backUp(Archiver archiver, Membership members, EntryId last) throws IOException {
    backUp(archiver, members, last, root, millis(10));
  }

  static void backUp(Archiver archiver, Membership members, EntryId last, Path scratch, long millis)
      throws IOException {
    SnapshotFiles files =
        new SnapshotFiles(new FileDisk(), Files.createTempDirectory(scratch, "snapshots"), 0);
    SnapshotMeta meta =
        new SnapshotMeta(
            new SnapshotId(1, 1), last, 10, members, new MembershipAt(EntryId.ZERO, members));
    try (SnapshotWriter writer = files.create(meta, SnapshotPace.FREE)) {
      writer.state(0).write(7);
      writer.publish();
    }
    try (SnapshotReader reader = files.open(last, SnapshotPace.FREE);
        Archiver.PendingBackup backup = archiver.beginBackup(millis)) {
      BackupFormat.write(reader, backup::write);
      backup.publish(millis);
    }
  }

  private CommandOutput restore(Path source, String group, String options) {
    List<String> words = new ArrayList<>(List.of("restore", source.toString(), data.toString()));
    // The default minimum, from the clock, would hide the terms that the files decide.
    String all =
        "--cluster=shop --node=n1 --address=n1:1 --min-term=0 --group=" + group + " " + options;
    words.addAll(List.of(all.strip().split(" (?=--)")));
    return CommandOutput.of(words.toArray(String[]::new));
  }

  private Path file(String suffix) throws IOException {
    try (Stream<Path> files = Files.walk(archive)) {
      return files.filter(file -> file.toString().endsWith(suffix)).findFirst().orElseThrow();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "--before=14@3, 13",
    "--before=11@3, 10",
    "--until=2027-01-05T09:00:12.900Z, 12",
    "--until=2027-01-05T10:00:13+01:00 --host-directory, 13",
    "--until=2027-01-05 09:00:12.123456+00, 12",
    "--until=2027-01-05 14:30:12 +0530, 12",
    "--until=2027-01-05 09:00:12.5 UTC, 12",
    "'', 15"
  })
  void restoresUpToTheTarget(String options, long last) {
    CommandOutput done = restore(archive, "orders", options);

    assertThat(done.exit()).as(done.err()).isZero();
    assertThat(done.out().lines())
        .contains(
            "index        " + last,
            "date         " + START.plusSeconds(last),
            "tokens       the group leads in terms above 1000003");
    assertThat(done.err()).contains("copy entries: 100%");
    assertThat(CommandOutput.of("log", "dump", "--group=orders", data.toString()).out().lines())
        .hasSize((int) last - 9)
        .last()
        .asString()
        .contains("index " + (last + 1) + "  term 1000003  type MEMBERSHIP", "n1:1");
  }

  @Test
  void laterRestoreLeadsInHigherTermsByDefault() {
    long earliest = MinTerm.at(Instant.now());

    String output =
        CommandOutput.of(
                "restore",
                archive.toString(),
                data.toString(),
                "--cluster=shop",
                "--node=n1",
                "--address=n1:1",
                "--group=orders")
            .out();

    long term = Long.parseLong(output.replaceAll("(?s).*terms above (\\d+).*", "$1"));
    assertThat(term).isGreaterThanOrEqualTo(earliest);
    assertThat(CommandOutput.of("log", "dump", data.toString()).out())
        .contains("term " + term + " ");
  }

  @ParameterizedTest
  @CsvSource({
    "orders, --until=2027-01-05T09:00:12, 2, write 2027-01-05T09:00:12Z for UTC",
    "orders, --until=yesterday, 2, 'yesterday'' is invalid'",
    "orders, --until=2027-01-05T09:01:00Z, 1, Nearest possible: 2027-01-05T09:00:15Z",
    "orders, --until=2027-01-05T08:00:00Z, 1, Nearest possible: 2027-01-05T09:00:10Z",
    "orders, --before=14@2, 1, 14@3",
    "orders, --before=14, 2, INDEX@TERM",
    "orders, --before=14@3 --until=2027-01-05T09:00:12Z, 2, either --until or --before",
    "orders, --applied=14, 2, needs --log",
    "stock, '', 1, holds the groups [orders]"
  })
  void refusesBadTargetAndChangesNothing(String group, String options, int exit, String message) {
    CommandOutput refused = restore(archive, group, options);

    assertThat(refused.err()).contains(message);
    assertThat(refused.exit()).isEqualTo(exit);
    assertThat(data).doesNotExist();
    assertThat(archive).isDirectoryNotContaining("glob:**.restored");
  }

  @Test
  void refusesDirectoryThatIsNoArchive() {
    assertThat(restore(root, "orders", "").err()).contains("is not an archive");
  }

  @Test
  void namesASourceThatDoesNotExist() {
    assertThat(restore(root.resolve("archiv"), "orders", "--before=14@3").err())
        .contains("archiv cannot be read: it does not exist");
  }

  @Test
  void backupFileAloneCannotReachATarget() throws IOException {
    assertThat(restore(file(".backup"), "orders", "--before=14@3").err())
        .contains("--before needs an archive or --log");
  }

  @Test
  void keepsOneReceiptForAllTargetsAndFolders() throws IOException {
    Path folder = file(".backup").getParent();
    assertThat(restore(archive, "orders", "--before=14@3").exit()).isZero();
    data = root.resolve("second");

    assertThat(restore(folder, "orders", "--before=13@3").err()).contains(".restored");
    CommandOutput renamed = restore(folder, "renamed", "--before=13@3");
    assertThat(renamed.exit()).isZero();
    assertThat(renamed.err()).contains("restoring group orders under the new ID renamed");
    assertThat(renamed.out()).contains("leave the live group unchanged");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--before=15@3", ""})
  void corruptEntryIsRefusedWithTheNearestTarget(String target) throws IOException {
    corruptEntry(13);

    CommandOutput refused = restore(archive, "orders", target);

    assertThat(refused.err()).contains("Nearest possible", "entry 12");
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(data).doesNotExist();
  }

  private void corruptEntry(long index) throws IOException {
    corruptEntry(file(".open"), index);
  }

  private static void corruptEntry(Path segment, long index) throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf("row-" + index)] ^= 1;
    Files.write(segment, bytes);
  }

  @Test
  void dumpReportsACorruptEntryOfTheOpenSegment() throws IOException {
    corruptEntry(13);

    CommandOutput dump = CommandOutput.of("log", "dump", archive.toString());

    assertThat(dump.out().lines()).hasSize(2);
    assertThat(dump.err()).contains(file(".open") + " is corrupt");
    assertThat(dump.exit()).isEqualTo(1);
    assertThat(CommandOutput.of("log", "dump", "--to=12", archive.toString()).exit()).isZero();
  }

  @Test
  void dumpShowsCommandNamesAndDates() {
    CommandOutput dump = CommandOutput.of("log", "dump", "--from=13", archive.toString());

    assertThat(dump.exit()).as(dump.err()).isZero();
    assertThat(dump.out().lines())
        .hasSize(3)
        .element(1)
        .asString()
        .startsWith("index 14  term 3")
        .endsWith("command deleteAll  date 2027-01-05T09:00:14Z");
  }

  @ParameterizedTest
  @CsvSource({
    "shop, 3, ''",
    "shop, 4, ''",
    "staging, 9, ''",
    "staging, 9, --until=2027-01-05T09:01:00Z"
  })
  void refusesToGuessBetweenHistories(String cluster, long term, String target) throws IOException {
    addHistory(cluster, term);

    CommandOutput refused = restore(archive, "orders", target);

    assertThat(refused.err())
        .contains(
            "several histories",
            "orders." + FoundingId.of(MEMBERS),
            "cluster " + cluster + ", from 2027-01-05T09:01:00Z");
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(data).doesNotExist();
  }

  @Test
  void takesTheFolderOfARewindEvenIfTheOlderOneRecordsNoCluster() throws IOException {
    Files.delete(file("MANIFEST"));
    addHistory("shop", 1_000_004);

    assertThat(restore(archive, "orders", "").out())
        .contains("orders." + FoundingId.of(members(3)));
  }

  @ParameterizedTest
  @CsvSource({"90, 0", "120, 0", "121, 1"})
  void historiesThatOverlapByMoreThanAMinuteAreNotARewind(long oldEndSeconds, int exit)
      throws IOException {
    addHistory("shop", 1_000_004);
    markIdle(MEMBERS, 15, oldEndSeconds);
    markIdle(members(3), 10, 200);

    CommandOutput result = restore(archive, "orders", "");

    assertThat(result.exit()).as(result.err()).isEqualTo(exit);
    assertThat(exit == 0 ? result.out() : result.err())
        .contains(exit == 0 ? "orders." + FoundingId.of(members(3)) : "several histories");
  }

  private void markIdle(Membership members, long index, long seconds) throws IOException {
    try (Archiver archiver = newArchiver("shop")) {
      AppliedEntries reply = new AppliedEntries(EntryBatch.EMPTY, millis(seconds), index);
      archiver.append(
          new Outcome.Committed<>(FoundingId.of(members), index, reply), millis(seconds));
    }
  }

  @Test
  void restoreOfOneFolderLeadsAboveTheTermsOfTheOthers() throws IOException {
    Path folder = file(".backup").getParent();
    addHistory("shop", 1_000_004);

    assertThat(restore(folder, "orders", "").out()).contains("terms above 2000004");
  }

  @Test
  void keepsTheSettingsThatNoOptionOverrides() throws IOException {
    assertThat(restore(archive, "orders", "--sessions=70").exit()).isZero();

    try (LogInspector.Log log = new LogInspector(data).read()) {
      assertThat(log.read(16, 1 << 10).memberships().getFirst().membership().settings())
          .isEqualTo(new GroupSettings(7_000_000_000L, 70, 60, 1 << 20, 500_000_000, 1, 1));
    }
  }

  @Test
  void dryRunNamesTheSpaceAndWritesNothing() {
    assertThat(restore(archive, "orders", "--dry-run").out()).contains("needs", "64.0 MiB");
    assertThat(data).doesNotExist();
    assertThat(archive).isDirectoryNotContaining("glob:**.restored");
  }

  @Test
  void dryRunCountsTheEntriesAsRowsButRefusesOnlyIfTheLogDoesNotFit() throws IOException {
    Archive folder = Archive.find(new FileDisk(), archive).getFirst();
    RestoreSpace space = new RestoreSpace(folder, folder.backups().getFirst(), 15);
    long entries = Files.size(file(".open"));
    long withoutRows = 2 * Files.size(file(".backup")) + entries + (64 << 20);

    assertThat(space.recommendedBytes()).isEqualTo(withoutRows + entries);
    assertThat(space.checkRecommended(diskWithFree(withoutRows + entries), data)).isTrue();
    assertThat(space.checkRecommended(diskWithFree(withoutRows), data)).isFalse();
    assertThatIOException()
        .isThrownBy(() -> space.checkRecommended(diskWithFree(withoutRows - 1), data));
  }

  private static Disk diskWithFree(long bytes) {
    return new ForwardingDisk(new FileDisk()) {
      @Override
      public long usableBytes(Path directory) {
        return bytes;
      }
    };
  }

  @Test
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void receiptInAReadOnlyArchiveOnlyCausesAWarning() throws Exception {
    Files.writeString(archive.resolve("orders.shop.orders.restored"), "n1 at n1:1");
    Files.setPosixFilePermissions(archive, PosixFilePermissions.fromString("r-xr-xr-x"));

    CommandOutput restore =
        CommandOutput.ofUnprivileged(
            "restore",
            "" + archive,
            "" + data,
            "--cluster=shop",
            "--group=orders",
            "--node=n1",
            "--address=n1:1");

    assertThat(restore.exit()).as(restore.out()).isZero();
    assertThat(restore.out())
        .containsPattern("warning: .* was restored as this cluster and group before");
  }

  @Test
  void dryRunFindsACorruptEntryInAnEarlierSegment() throws IOException {
    try (Archiver restarted = newArchiver("shop")) {
      append(restarted, 16, command(16, "put"));
    }
    corruptEntry(file(".entries"), 13);

    CommandOutput refused = restore(archive, "orders", "--dry-run");

    assertThat(refused.err()).contains("is corrupt after entry 12");
    assertThat(refused.exit()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void warnsIfItMustUseAnOlderBackup(boolean isLost) throws IOException {
    try (Archiver restarted = newArchiver("shop")) {
      append(restarted, 15, EntryBatch.EMPTY);
      backUp(restarted, MEMBERS, new EntryId(15, 3));
    }
    assertThat(restore(archive, "orders", "--dry-run").err()).doesNotContain("warning");
    Path newest = Archive.find(new FileDisk(), archive).getFirst().backups().get(1).file();
    if (isLost) {
      Files.delete(newest);
    } else {
      Files.write(newest, new byte[100]);
    }

    assertThat(restore(archive, "orders", "--dry-run --before=15@3").err())
        .doesNotContain("warning");
    CommandOutput done = restore(archive, "orders", "");
    assertThat(done.err()).contains("warning: the backup of entry 15 is lost or corrupt");
    assertThat(done.exit()).isZero();
  }

  @Test
  void archiveMayBeASymbolicLink() throws IOException {
    archive = Files.createSymbolicLink(root.resolve("link"), archive);

    addHistory("shop", 1_000_004);

    assertThat(restore(archive, "orders", "--before=14@3").out()).contains("terms above 2000004");
  }

  @Test
  void restoreThatCannotFitIsRefusedBeforeItCopiesAnything() throws IOException {
    Disk small = diskWithFree(100);
    Restoration.Wish options =
        new Restoration.Wish(
            ClusterId.of("shop"), GroupId.of("orders"), NodeId.of("n1"), "n1:1", SETTINGS);
    List<String> steps = new ArrayList<>();

    try (Restoration plan = Restoration.fromArchive(new FileDisk(), archive, file(".backup"), 15)) {
      assertThatIOException()
          .isThrownBy(
              () -> plan.writeTo(small, data, options, new Random(1), (step, _) -> steps.add(step)))
          .withMessageContaining("needs 65 MiB");
    }
    assertThat(steps).isEmpty();
  }

  @Test
  void commandsDoNotReadOtherGroups() throws IOException {
    Path segment = file(".open");
    Path unreadable = Files.createDirectory(archive.resolve("users." + new FoundingId(1, 2)));
    Files.copy(segment, unreadable.resolve(segment.getFileName()));

    assertThat(CommandOutput.of("archive", "list", archive.toString()).exit()).isEqualTo(2);
    assertThat(CommandOutput.of("archive", "list", "--group=orders", archive.toString()).exit())
        .isZero();
    assertThat(CommandOutput.of("log", "dump", "--group=orders", archive.toString()).exit())
        .isZero();
    assertThat(restore(archive, "orders", "").exit()).isZero();
  }

  @Test
  void dumpStartsAndStopsAtATime() {
    String since = "--since=2027-01-05 09:00:12+00";

    CommandOutput dump =
        CommandOutput.of("log", "dump", since, "--until=2027-01-05T09:00:13Z", archive.toString());

    assertThat(dump.out().lines())
        .map(line -> line.substring(0, 8))
        .containsExactly("index 12", "index 13");
    assertThat(CommandOutput.of("log", "dump", since, data.toString()).err())
        .contains("need an archive");
  }
}
