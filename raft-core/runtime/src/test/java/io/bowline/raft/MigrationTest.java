package io.bowline.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.CrashPairSweep;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.directory.DirectoryRefusedException;
import io.bowline.raft.storage.directory.Migration;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the migration of data in an old storage format, using the saved directories of a cluster
/// that ran the counter example. `golden/releases/README.md` describes that data.
class MigrationTest {
  private static final ClusterId CLUSTER = ClusterId.of("counter");
  private static final GroupId GROUP = GroupId.of("counters");
  private static final NodeId N1 = NodeId.of("n1");
  private static final String FIRST_SEGMENT = "log/00000000000000000001.log";
  private static final String LAST_SEGMENT = "log/00000000000000000002.log";
  private static final int BLOCK_MAGIC = 0x4b4c4242;

  /// The counts that the old cluster reported before it stopped.
  private static final Map<String, Long> COUNTS =
      Map.of("apples", 210L, "pears", 12L, "plums", 11L, "größe", 3L);

  private final LoopbackNetwork network = new LoopbackNetwork();
  private final List<RaftHost> hosts = new ArrayList<>();
  @TempDir Path old;
  @TempDir Path target;

  /// Applies the commands of the counter example: a big-endian amount followed by a name.
  private static final class Counters implements StateMachine<byte[], Long> {
    final Map<String, Long> counts = new ConcurrentSkipListMap<>();

    @Override
    public void apply(CommittedBatch<byte[], Long> batch) {
      while (batch.next()) {
        ByteBuffer command = ByteBuffer.wrap(batch.command());
        long amount = command.getLong();
        batch.reply(counts.merge(UTF_8.decode(command).toString(), amount, Long::sum));
      }
    }

    @Override
    public Long query(byte[] name) {
      return counts.getOrDefault(new String(name, UTF_8), 0L);
    }
  }

  @BeforeEach
  void extract() throws IOException {
    GoldenDataArchives.extract("0dfb439", old);
  }

  @AfterEach
  void close() {
    hosts.forEach(RaftHost::close);
    network.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"n1 n2 n3", "n2 n3", "n3 n1", "n2-deposed n1"})
  void migratingFromAnyMajorityPreservesStateAndLeavesOldFilesUnchanged(String directories)
      throws Exception {
    Map<Path, ByteBuffer> before = GoldenDataArchives.contents(old);
    write(plan(directories), new FileDisk(), target);

    Counters counters = new Counters();
    awaitCurrent(group(directories.substring(0, 2), counters, target).resume());

    assertThat(counters.counts).isEqualTo(COUNTS);
    assertThat(GoldenDataArchives.contents(old)).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(ints = {48, 176, 243, 272})
  void identityWithAValidChecksumAndAnInvalidFieldIsRefused(int offset) throws IOException {
    byte[] bytes = Files.readAllBytes(old.resolve("n1/identity"));
    ByteBuffer identity =
        ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).put(offset, (byte) 0x7f);
    int end = identity.limit() - Integer.BYTES;
    identity.putInt(end, FieldCodec.checksum(identity, 0, end, new CRC32C()));
    Files.write(old.resolve("n1/identity"), bytes);

    assertThatThrownBy(() -> plan("n1 n2"))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("its identity is malformed");
  }

  @Test
  void logWhoseTimeDecreasesBetweenBlocksIsRefused() throws IOException {
    Path file = old.resolve("n1/" + LAST_SEGMENT);
    byte[] bytes = Files.readAllBytes(file);
    ByteBuffer log = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    int block = 0;
    while (log.getInt(block) != BLOCK_MAGIC || log.getInt(block + 88) == 0) {
      block += 512;
    }
    // Give the block's entries the time 0, and recompute all three levels of checksums.
    CRC32C headers = new CRC32C();
    int end = block + 128 + log.getInt(block + 92);
    for (int frame = block + 128; frame < end; frame += 40 + log.getInt(frame)) {
      log.putLong(frame + 24, 0)
          .putInt(frame + 36, FieldCodec.checksum(log, frame, 36, new CRC32C()));
      headers.update(bytes, frame, 40);
    }
    log.putInt(block + 104, (int) headers.getValue());
    log.putInt(block + 124, FieldCodec.checksum(log, block, 124, new CRC32C()));
    Files.write(file, bytes);

    assertThatThrownBy(() -> write(plan("n1 n2-deposed"), new FileDisk(), target))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("is malformed");
  }

  @Test
  void emptyMemberJoinsTheMigratedGroup(@TempDir Path empty) throws Exception {
    write(plan("n1 n2"), new FileDisk(), target);
    RaftNode<byte[], Long> leader = group("n1", new Counters(), target).resume();
    awaitCurrent(leader);

    Counters joiner = new Counters();
    group("n2", joiner, empty).join();

    assertThat(leader.admin().add(NodeId.of("n2"), address("n2")).join())
        .isInstanceOf(MembershipOutcome.Done.class);
    Polling.await().untilAsserted(() -> assertThat(joiner.counts).isEqualTo(COUNTS));
  }

  @ParameterizedTest
  @ValueSource(strings = {"n2-deposed n3", "n3 n2-deposed"})
  void longerLogWithOlderLastTermIsNotChosen(String directories) throws IOException {
    ByteBuffer deposed = read("n2-deposed/" + FIRST_SEGMENT);
    int block = lastBlock(deposed);

    Migration migration = plan(directories);

    assertThat(migration.source()).isEqualTo(old.resolve("n3"));
    assertThat(migration.lastEntry().index()).isLessThan(deposed.getLong(block + 72));
    assertThat(migration.lastEntry().term()).isGreaterThan(deposed.getLong(block + 80));
  }

  @ParameterizedTest
  @CsvSource({
    "n1, not a majority",
    "n1 n1, not a majority",
    "n2 n2-deposed, not a majority",
    "n2-deposed n3-wiped, wiped and created again",
    "n1 missing, no identity file"
  })
  void directoriesThatCouldLackCommittedEntriesAreRefused(String directories, String message) {
    assertThatThrownBy(() -> plan(directories)).hasMessageContaining(message);
  }

  @Test
  void refusesToMigrateDirectoryOfARunningMember() throws IOException {
    try (var _ = new FileDisk().lock(old.resolve("n2/LOCK"), "node")) {
      assertThatThrownBy(() -> plan("n1 n2")).hasMessageContaining("stop the node");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {FIRST_SEGMENT, LAST_SEGMENT})
  void corruptOrMissingSegmentIsRefused(String segment) throws IOException {
    flipByte("n1/" + segment, 520);
    assertThatThrownBy(() -> plan("n1 n2")).hasMessageContaining("is corrupt");

    Files.delete(old.resolve("n1/" + segment));
    assertThatThrownBy(() -> plan("n1 n2")).hasMessageContaining("is corrupt");
  }

  @Test
  void ignoresPartiallyWrittenDataAtTheEndOfTheOldLog() throws IOException {
    EntryId last = plan("n3 n1").lastEntry();
    flipByte("n3/" + LAST_SEGMENT, lastBlock(read("n3/" + LAST_SEGMENT)) + 8);
    assertThat(plan("n3 n1").lastEntry()).isEqualTo(last);
  }

  @Test
  void targetMustBeEmptyAndOutsideTheOldDirectories() throws IOException {
    Migration migration = plan("n1 n2");
    write(migration, new FileDisk(), target);
    for (Path refused : List.of(target, old.resolve("n1"), old.resolve("n2/new"))) {
      assertThatThrownBy(() -> write(migration, new FileDisk(), refused))
          .isInstanceOf(DirectoryRefusedException.class);
    }
  }

  @Test
  void migrationCanBeRepeatedAfterAPowerCutAtAnyWrite() throws IOException {
    Migration migration = plan("n1 n2");
    CrashDisk uninterrupted = new CrashDisk();
    write(migration, uninterrupted, target);
    for (int cut = 0; cut < uninterrupted.operations(); cut++) {
      CrashDisk disk = new CrashDisk();
      disk.cutBefore(cut);
      assertThatThrownBy(() -> write(migration, disk, target))
          .isInstanceOf(CrashDisk.PowerCut.class);
      for (CrashDisk left : List.of(disk.afterPowerCut(false), disk.afterPowerCut(true))) {
        StorageProvider provider =
            new SegmentedStorage(left, target, StorageOptions.defaults(), Runnable::run);
        if (!provider.exists() || provider.owner().fenced()) {
          write(migration, left, target);
        }
        try (RaftStorage storage = provider.resume(CLUSTER, GROUP, N1, new SplittableRandom(2))) {
          assertThat(storage.log().last()).isEqualTo(migration.lastEntry());
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void migrationSurvivesAKillAndAPowerCutDuringItsRepetition() throws IOException {
    Migration migration = plan("n1 n2");
    CrashPairSweep.Step migrate =
        disk -> {
          try {
            write(migration, disk, target);
          } catch (DirectoryRefusedException finishedEarlier) {
            assertThat(finishedEarlier).hasMessageContaining("into an empty directory");
          }
        };
    CrashPairSweep.run(
        new CrashDisk(),
        migrate,
        migrate,
        disk -> {
          migrate.run(disk);
          StorageProvider provider =
              new SegmentedStorage(disk, target, StorageOptions.defaults(), Runnable::run);
          try (RaftStorage storage = provider.resume(CLUSTER, GROUP, N1, new SplittableRandom(2))) {
            assertThat(storage.log().last()).isEqualTo(migration.lastEntry());
          }
        });
  }

  @Test
  void openingOldFormatDirectorySuggestsMigrateCommandAndChangesNothing() throws Exception {
    Map<Path, ByteBuffer> before = GoldenDataArchives.contents(old);
    assertThatThrownBy(group("n1", new Counters(), old.resolve("n1"))::resume)
        .hasMessageContaining("migrate NEW OLD...")
        .hasMessageNotContaining(StorageException.WAYS_OUT);
    assertThat(GoldenDataArchives.contents(old)).isEqualTo(before);
  }

  private Migration plan(String directories) throws StorageException {
    return Migration.plan(
        Stream.of(directories.split(" ", -1)).map(old::resolve).toList(), _ -> {});
  }

  private static void write(Migration migration, Disk disk, Path directory) throws IOException {
    migration.writeTo(disk, directory, new SplittableRandom(1), _ -> {});
  }

  private GroupBuilder<byte[], Long> group(String node, Counters counters, Path directory)
      throws RaftException {
    RaftHost host =
        RaftHost.builder()
            .cluster(CLUSTER)
            .node(NodeId.of(node))
            .transport(network.transport(address(node)))
            .open();
    hosts.add(host);
    return host.group(GROUP, counters)
        .commands(Codec.bytes())
        .replies(Codec.int64())
        .config(OneNodeGroups.CONFIG)
        .directory(directory);
  }

  private static String address(String node) {
    return "127.0.0.1:1710" + node.substring(1);
  }

  private static void awaitCurrent(RaftNode<byte[], Long> node) {
    Polling.await().until(() -> node.read(new byte[0]).join() instanceof Outcome.Committed);
  }

  private ByteBuffer read(String file) throws IOException {
    return ByteBuffer.wrap(Files.readAllBytes(old.resolve(file))).order(ByteOrder.LITTLE_ENDIAN);
  }

  private void flipByte(String file, int offset) throws IOException {
    byte[] bytes = Files.readAllBytes(old.resolve(file));
    bytes[offset] ^= 1;
    Files.write(old.resolve(file), bytes);
  }

  /// Returns the offset of the last block header (docs/design/formats.md).
  private static int lastBlock(ByteBuffer segment) {
    int offset = segment.limit() - 512;
    while (segment.getInt(offset) != BLOCK_MAGIC) {
      offset -= 512;
    }
    return offset;
  }
}
