package io.bowline.raft.compatibility;

import static io.bowline.raft.compatibility.GoldenDatabaseGroup.MEMBERS;
import static io.bowline.raft.compatibility.GoldenDatabaseGroup.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Reply;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The group that writes and opens the golden data of [GoldenDisasterTest]. Each write adds one
/// row. Member n0 is lost. Member n1 had all writes, but its database is lost and its log is
/// damaged in the middle. Member n2 is intact, but stopped early.
final class GoldenDisaster implements AutoCloseable {
  enum Layout {
    GROUP,
    HOST;

    String folder() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /// The number of the write whose entry is damaged in the log of n1.
  static final int DAMAGED_WRITE = 25;

  static final List<String> SURVIVORS = List.of("n1", "n2");

  private static final int WRITES_OF_N2 = 10;
  private static final int WRITES = 40;
  private static final GroupId GROUP = GroupId.of("orders");
  private static final StorageOptions STORAGE =
      StorageOptions.defaults().withSegmentBytes(256 << 10);

  private record Replica(RaftHost host, RaftNode<Command, Reply> node) {}

  private final Path directory;
  private final Layout layout;
  private final List<Integer> ports;
  private final Map<String, Replica> replicas = new TreeMap<>();

  GoldenDisaster(Path directory, Layout layout) throws IOException {
    this.directory = directory;
    this.layout = layout;
    this.ports = Ports.free(MEMBERS.size());
  }

  /// Writes the data to the directory that is the only argument. Run it with a release's classes;
  /// see `golden/releases/README.md` in the test resources of `raft-core`.
  public static void main(String[] args) throws Exception {
    for (Layout layout : Layout.values()) {
      Path directory = Files.createDirectories(Path.of(args[0], layout.folder())).toRealPath();
      try (GoldenDisaster group = new GoldenDisaster(directory, layout)) {
        group.writeHistory();
        group.damage();
        group.reportAndPlan();
      }
      Files.writeString(directory.resolve("path.txt"), directory.toString());
    }
  }

  private void writeHistory() throws Exception {
    for (String id : MEMBERS) {
      start(id, true);
    }
    IntStream.rangeClosed(1, WRITES_OF_N2).forEach(this::write);
    await().atMost(TIMEOUT).until(() -> writesOn("n2").size() == WRITES_OF_N2);
    replicas.remove("n2").host().close();
    IntStream.rangeClosed(WRITES_OF_N2 + 1, WRITES).forEach(this::write);
    await().atMost(TIMEOUT).until(() -> writesOn("n1").size() == WRITES);
    close();
  }

  private void damage() throws IOException {
    delete(directory.resolve("n0"));
    Path databases = directory.resolve(layout == Layout.HOST ? "n1/db" : "n1/database");
    delete(databases);
    Files.createDirectory(databases);
    try (Stream<Path> files = Files.walk(directory.resolve("n1/raft"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String bytes = Files.readString(file, ISO_8859_1);
        Files.writeString(file, bytes.replace(key(DAMAGED_WRITE), key(0)), ISO_8859_1);
      }
    }
  }

  private static void delete(Path tree) throws IOException {
    MoreFiles.deleteRecursively(tree, RecursiveDeleteOption.ALLOW_INSECURE);
  }

  private void reportAndPlan() throws Exception {
    CliRunner cli = CliRunner.ofThisBuild(directory);
    for (String id : SURVIVORS) {
      String command = "disaster report " + id + "/raft --classpath .";
      if (layout == Layout.HOST) {
        command += " --database " + id + "/db/{group}/database";
      }
      Path output = directory.resolve(id + ".log");
      assertThat(cli.start(command, output).waitFor()).as("see %s", output).isZero();
      // The lines before the report are those of the standard error.
      String text = Files.readString(output);
      Files.writeString(
          directory.resolve(id + ".report"), text.substring(text.indexOf("bowline disaster")));
    }
    cli.runOrFail(planCommand("released.plan"));
  }

  static String planCommand(String file) {
    return "disaster plan n1.report n2.report --lost n0 --write " + file;
  }

  void start(String id, boolean isNew) throws Exception {
    RaftHost host =
        RaftHost.builder()
            .cluster(ClusterId.of("golden"))
            .node(NodeId.of(id))
            .transport(GoldenDatabaseGroup.transport(id, ports, _ -> {}))
            .open();
    Path own = directory.resolve(id);
    GroupBuilder<Command, Reply> group = host.group(GROUP, GoldenShards.SERVICE);
    if (layout == Layout.HOST) {
      group
          .directory(Files.createDirectories(own.resolve("db")).resolve(GROUP.value()))
          .storage(host.directory(own.resolve("raft"), STORAGE, (_, _) -> group).place(GROUP));
    } else {
      group.directory(own).storageOptions(STORAGE);
    }
    Membership members = Membership.parse("n0=n0:1,n1=n1:1,n2=n2:1").withFeatureLevel(3);
    replicas.put(id, new Replica(host, isNew ? group.bootstrap(members) : group.resume()));
  }

  /// Adds the row with this number, and returns how often it has been written.
  long write(int number) {
    RaftNode<Command, Reply> leader =
        await().atMost(TIMEOUT).until(this::leader, Optional::isPresent).orElseThrow();
    return leader.propose(ShardHost.ADD, key(number)).join().orElseThrow();
  }

  private Optional<RaftNode<Command, Reply>> leader() {
    return replicas.values().stream().map(Replica::node).filter(RaftNode::isLeader).findAny();
  }

  /// Returns the number of each write that a member has applied, once for each time.
  List<Integer> writesOn(String id) {
    RaftNode<Command, Reply> node = replicas.get(id).node();
    return IntStream.rangeClosed(0, WRITES)
        .flatMap(number -> IntStream.generate(() -> number).limit(count(node, number)))
        .boxed()
        .toList();
  }

  private static long count(RaftNode<Command, Reply> node, int number) {
    return await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> node.readStale(ShardHost.COUNT, key(number)).join(), Outcome::hasReply)
        .orElseThrow();
  }

  private static String key(int number) {
    return String.format(Locale.ROOT, "order-%02d", number);
  }

  @Override
  public void close() {
    replicas.values().forEach(replica -> replica.host().close());
    replicas.clear();
  }
}
