package io.bowline.raft.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.DurableState;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.SnapshotConfig;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.runtime.date.Activation;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.transport.Transport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Turns the database of a stopped sole voter into a backup and prints both, with real files.
@Tag("slow")
@Timeout(120)
class DatabaseToolTest {
  private static final Table<String, Long> TOTALS =
      Table.of("totals", KeyCodec.utf8(), Codec.int64());
  private static final Table<byte[], String> NOTES =
      Table.of("total", KeyCodec.bytes(), Codec.utf8());

  /// The amount that also stores a bootstrap ID, as a service's first leader does at level 5.
  private static final int CLAIM = 555;

  private static final RocksApplication<Long, Long> ADDER =
      (amount, tx) -> {
        if (amount == CLAIM) {
          var claim = new Activation(Activation.Mode.CLAIM, new FoundingId(1, 2), 0);
          assertThat(ActivationRules.activate(claim, tx)).isEmpty();
        }
        long total = tx.get(TOTALS, "total").orElse(0L) + amount;
        tx.put(TOTALS, "total", total);
        tx.put(NOTES, "ff".getBytes(UTF_8), "é \"\\n\n\033");
        tx.put(NOTES, new byte[] {(byte) 0xff}, "");
        return total;
      };
  private static final ClusterId CLUSTER = ClusterId.of("shop");
  private static final GroupId GROUP = GroupId.of("totals");
  private static final Member SELF = Member.voter(NodeId.of("n1"), "n1:7000");
  private static final GroupSettings SETTINGS = GroupSettings.defaults().withLevels(3, 1);

  @TempDir private Path root;
  private Path database;
  private Path backup;
  private long lastIndex;

  private interface NodeAction {
    void run(RaftNode<Long, Long> node) throws IOException, InterruptedException;
  }

  @BeforeEach
  void writeAndStop() throws Exception {
    database = root.resolve("old/database");
    backup = root.resolve("out/totals.backup");
    withNode("old", node -> lastIndex = add(node, 42).index());
  }

  @Test
  void backupRestoresTheStateIndexAndLevels() throws Exception {
    assertThat(run(0, database)).contains("applied index " + lastIndex + ",");
    assertThat(run(0, database, backup, 3, 1))
        .contains("LOSES all writes after index " + lastIndex)
        .contains("feature level 3 and application level 1", "cannot confirm");
    assertThat(new FileDisk().list(root.resolve("out"))).containsExactly("totals.backup");

    try (InputStream in = Files.newInputStream(backup)) {
      var wish =
          new Restoration.Wish(CLUSTER, GROUP, SELF.id(), SELF.address(), GroupSettings.defaults());
      var restored =
          Restoration.restore(in, new FileDisk(), root.resolve("new/raft"), wish, new Random(1));
      assertThat(restored.last().index()).isEqualTo(lastIndex);
    }

    withNode(
        "new",
        node -> {
          assertThat(add(node, 1).reply()).isEqualTo(43);
          assertThat(node.status().join().membership().settings().featureLevel()).isEqualTo(3);
        });
    // A restored database records its membership, which overrides the given levels.
    Path second = root.resolve("second.backup");
    assertThat(run(0, root.resolve("new/database"), second, 1, 1))
        .contains("feature level 3 and application level 1", "were ignored");
    assertThat(BackupFormat.verify(new FileDisk(), second).membership().membership().settings())
        .isEqualTo(SETTINGS);
  }

  @Test
  void levelThatWouldSkipTheActivationIsRaised() throws Exception {
    withNode("claimed", node -> add(node, CLAIM));

    assertThat(run(0, root.resolve("claimed/database"), backup, 4, 1))
        .contains("shows feature level 5", "feature level 5 and application level 1");
  }

  @Test
  void badArgumentsAreRefusedAndWriteNothing() throws IOException {
    Path existing = Files.writeString(root.resolve("existing"), "kept");

    assertThat(run(1, database, backup))
        .contains(
            "feature level and application level", "applicationLevel, since, before or a limit");
    assertThat(run(1, database.getParent())).contains("specify " + database);
    assertThat(run(1, database, backup, 3, 0)).contains("applicationLevel");
    assertThat(run(1, database, backup, 99, 1)).contains("featureLevel");
    assertThat(run(2, database, backup, "three", 1))
        .contains("Usage", "applicationLevel, since, before or a limit");
    assertThat(run(1, root.resolve("typo"), backup, 3, 1)).contains("no RocksDB database");
    assertThat(run(1, database, existing, 3, 1)).contains("already exists");

    assertThat(new FileDisk().list(root)).containsExactly("existing", "old");
    assertThat(existing).hasContent("kept");
  }

  @Test
  void emptyOrPartlyRestoredDatabaseIsRefused() throws Exception {
    RocksStateMachine.open(root.resolve("empty"), ADDER).close();
    try (var state = RocksStateMachine.open(database, ADDER)) {
      StateRecord position = state.stored().getFirst();
      byte[] incomplete = position.value().clone();
      incomplete[1] = 1;
      state.store(List.of(StateRecord.put(position.key(), incomplete)));
    }

    assertThat(run(1, root.resolve("empty"), backup, 3, 1)).contains("applied no entry");
    assertThat(run(1, database, backup, 3, 1)).contains("incomplete restore");
    assertThat(print(1, "--tables", database)).contains("incomplete restore");
    assertThat(backup).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "snapshots", "snapshots/0123456789abcdef0123456789abcdef"})
  void restoreMarkerOverridesValidRecords(String place) throws Exception {
    Path data = root.resolve("old/raft");
    Files.createFile(Files.createDirectories(data.resolve(place)).resolve("restoring"));

    try (var state = RocksStateMachine.open(database, ADDER)) {
      assertThatThrownBy(
              () -> DurableState.backUp(state, data, SETTINGS, backup, SnapshotPace.FREE))
          .hasMessageContaining("incomplete restore");
    }
  }

  @Test
  void restoreMarkerIsFoundFromTheDirectoryOfTheService() throws Exception {
    Files.createFile(root.resolve("old/raft/restoring"));

    try (var state = RocksStateMachine.open(database, ADDER)) {
      assertThatThrownBy(() ->
              DurableState.backUp(state, root.resolve("old"), SETTINGS, backup, SnapshotPace.FREE))
          .hasMessageContaining("incomplete restore");
    }
  }

  @Test
  void failedBackupLeavesNoFile() throws Exception {
    SnapshotPace failing =
        _ -> {
          throw new IOException("No space left on device");
        };

    try (var state = RocksStateMachine.open(database, ADDER)) {
      assertThatThrownBy(() -> DurableState.backUp(state, null, SETTINGS, backup, failing))
          .hasMessageContaining("No space left");
    }

    assertThat(root.resolve("out")).isEmptyDirectory();
  }

  @Test
  void printsTheSameRowsFromADatabaseAndItsBackupsAndChangesNoFile() throws Exception {
    Path compressed = root.resolve("compressed.backup");
    withNode(
        "old",
        node -> {
          add(node, 0);
          try (var out = Files.newOutputStream(compressed)) {
            node.admin().backup(out).join();
          }
        });
    run(0, database, backup, 3, 1);
    List<String> before = describeFiles();

    for (Path source : List.of(database, backup, compressed)) {
      assertThat(print(0, "--rows", "total", source))
          .isEqualTo(
              """
              {"table":"total","key":"ff","value":"é \\"\\\\n\\n\\u001b"}
              {"table":"total","keyHex":"ff","value":""}
              """);
      assertThat(print(0, source, "--rows", "totals", "--hex"))
          .contains("\"valueHex\":\"000000000000002a\"")
          .hasLineCount(1);
      assertThat(print(0, "--tables", source))
          .startsWith("{\"table\":\"total\",\"rows\":2,\"bytes\":11,")
          .isEqualTo(print(0, "--tables", database));
      assertThat(print(1, "--rows", "tot", source)).contains("'tot' has no rows");
    }
    assertThat(describeFiles()).isEqualTo(before);
  }

  @Test
  void summaryDiffersOnlyForTheTableWhoseValueChanged() throws Exception {
    List<String> before = print(0, "--tables", database).lines().toList();
    withNode("old", node -> add(node, 1));

    assertThat(print(0, "--tables", database).lines())
        .hasSize(2)
        .contains(before.get(0))
        .doesNotContain(before.get(1));
  }

  @Test
  void printingRefusesWrongUsageAndCorruptSources() throws IOException {
    run(0, database, backup, 3, 1);
    flipAByte(backup);
    // RocksDB flushes the records first, so the newest file holds the rows.
    flipAByte(
        database.resolve(
            new FileDisk()
                .list(database).stream()
                    .filter(name -> name.endsWith(".sst"))
                    .max(String::compareTo)
                    .orElseThrow()));

    assertThat(print(2, "--rows", database)).contains("Usage");
    assertThat(print(2, "--tabels", database)).contains("Usage");
    assertThat(print(1, "--tables", database.getParent())).contains("specify " + database);
    assertThat(print(1, "--tables", backup)).contains("checksum");
    assertThat(print(1, "--tables", database)).contains("checksum");
  }

  @Test
  void printingRefusesTheDatabaseOfARunningNode() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    var command =
        new ProcessBuilder(
            java,
            "-cp",
            System.getProperty("java.class.path"),
            DatabaseTool.class.getName(),
            "--tables",
            database.toString());

    withNode(
        "old",
        _ -> {
          Process tool = command.start();
          assertThat(tool.getErrorStream()).asString(UTF_8).contains("is in use");
          assertThat(tool.waitFor()).isEqualTo(1);
        });
  }

  private static void flipAByte(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[30] ^= 1;
    Files.write(file, bytes);
  }

  private List<String> describeFiles() throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files
          .sorted()
          .map(Path::toFile)
          .map(file -> file + " " + file.length() + " " + file.lastModified())
          .toList();
    }
  }

  /// Returns the JSON after a success, and otherwise the messages.
  private static String print(int exitCode, Object... args) {
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    ByteArrayOutputStream messages = new ByteArrayOutputStream();
    String[] words = Stream.of(args).map(String::valueOf).toArray(String[]::new);
    assertThat(DatabaseTool.print(json, new PrintStream(messages, true, UTF_8), words))
        .as(messages.toString(UTF_8))
        .isEqualTo(exitCode);
    return (exitCode == 0 ? json : messages).toString(UTF_8);
  }

  private static String run(int exitCode, Object... args) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    String[] words = Stream.of(args).map(String::valueOf).toArray(String[]::new);
    assertThat(DatabaseTool.run(new PrintStream(out, true, UTF_8), words))
        .as(out.toString(UTF_8))
        .isEqualTo(exitCode);
    return out.toString(UTF_8);
  }

  private static Outcome.Committed<Long> add(RaftNode<Long, Long> node, long amount) {
    return (Outcome.Committed<Long>) node.propose(amount).join();
  }

  private void withNode(String name, NodeAction action)
      throws IOException, RaftException, InterruptedException {
    try (var state = RocksStateMachine.open(root.resolve(name + "/database"), ADDER);
        RaftHost host =
            RaftHost.builder().cluster(CLUSTER).node(SELF.id()).transport(noPeers()).open()) {
      CountDownLatch leading = new CountDownLatch(1);
      GroupBuilder<Long, Long> group =
          host.group(GROUP, state)
              .commands(Codec.int64())
              .replies(Codec.int64())
              .snapshots(SnapshotConfig.defaults().withCompression(SnapshotCompression.deflate(1)))
              .directory(root.resolve(name + "/raft"))
              .listener(
                  new RaftListener() {
                    @Override
                    public void leadershipGained(long term) {
                      leading.countDown();
                    }
                  });
      RaftNode<Long, Long> node =
          Files.exists(root.resolve(name + "/raft"))
              ? group.resume()
              : group.bootstrap(new Membership(List.of(SELF), SETTINGS));
      leading.await();
      action.run(node);
    }
  }

  static Transport noPeers() {
    return (Transport)
        Proxy.newProxyInstance(
            Transport.class.getClassLoader(),
            new Class<?>[] {Transport.class},
            (_, method, _) ->
                method.getName().equals("address")
                    ? SELF.address()
                    : method.getReturnType() == boolean.class ? Boolean.FALSE : null);
  }
}
