package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.BowlineCli.bowline;
import static io.bowline.raft.systemtests.ChaosMonitor.unless;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.examples.recipes.MetadataApi;
import io.bowline.raft.examples.recipes.MetadataApi.Since;
import io.bowline.raft.examples.recipes.MetadataApi.Version;
import io.bowline.raft.examples.recipes.MetadataService;
import io.bowline.raft.fixtures.NodeProcess;
import io.bowline.raft.fixtures.Ports;
import io.bowline.raft.fixtures.ProcessCluster;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.storage.directory.archive.Archive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Runs `bowline admin archive` against a [MetadataCluster], and checks what undo.md promises. The
/// archive must become current after every episode. At the end, it must restore the final state,
/// and each checkpoint that is not in a gap. Gaps are allowed, because the groups compact their
/// logs within seconds.
final class MetadataArchive implements AutoCloseable {
  /// The sparse group is left out, so that no request keeps it from quiescing.
  static final List<String> GROUPS = MetadataCluster.BUSY_GROUPS;

  /// The latest changes of a group, as of a log index.
  record Checkpoint(String group, long index, List<Version> changes) {}

  private final MetadataCluster cluster;
  private final ChaosMonitor monitor;
  private final Path directory;
  private final List<Checkpoint> checkpoints = new ArrayList<>();
  private NodeProcess archiver;
  private int copies;

  MetadataArchive(MetadataCluster cluster, ChaosMonitor monitor) {
    this.cluster = cluster;
    this.monitor = monitor;
    this.directory = cluster.directory().resolve("archive");
  }

  void startArchiver() throws IOException {
    String groups = "--group=" + String.join(",", GROUPS);
    String[] arguments =
        cluster.connect(
            "admin", "archive", directory.toString(), groups, "--backup-every=2m", "--within=10m");
    archiver = BowlineCli.start(List.of(arguments), directory.resolveSibling("archiver.log"));
  }

  void killArchiver() {
    assertThat(archiver.isAlive()).as("the archiver runs").isTrue();
    archiver.kill();
  }

  void add(Checkpoint checkpoint) {
    checkpoints.add(checkpoint);
  }

  /// Waits until every group can be restored to a later time than that of this call.
  void awaitCurrent() throws IOException, InterruptedException {
    Instant now = Instant.now();
    for (String group : GROUPS) {
      monitor.await(
          "a current archive of group " + group,
          () -> {
            assertThat(archiver.isAlive()).as("the archiver runs").isTrue();
            List<Archive.Range> ranges = ranges(group);
            return unless(ranges.stream().anyMatch(range -> range.until().isAfter(now)), ranges);
          });
    }
  }

  private List<Archive> folders(String group) throws IOException {
    FileDisk disk = FileDisk.forReading();
    return Files.exists(directory) && Archive.isArchive(disk, directory)
        ? Archive.find(disk, directory).stream()
            .filter(folder -> folder.group().value().equals(group))
            .toList()
        : List.of();
  }

  private List<Archive.Range> ranges(String group) throws IOException {
    return folders(group).stream().flatMap(folder -> folder.ranges().stream()).toList();
  }

  /// Kills the archiver and restores copies. The groups must keep the given state hashes.
  void verifyRestores(Map<String, String> finalHashes)
      throws IOException, InterruptedException, RaftException {
    awaitCurrent();
    killArchiver();
    bowline("archive", "verify", directory.toString(), "--group", String.join(",", GROUPS));
    for (String group : GROUPS) {
      assertThat(folders(group)).hasSize(1);
      monitor.count("gaps in the archive", ranges(group).size() - 1);
      assertThat(restore(group, List.of(), MetadataArchive::hash))
          .as("hash of the restored group %s", group)
          .isEqualTo(finalHashes.get(group));
      monitor.count("restores equal to the final state");
    }
    for (Checkpoint checkpoint : checkpoints) {
      verifyRestore(checkpoint);
    }
  }

  private static String hash(RaftNode<?, ?> copy) {

    long lastIndex = copy.status().join().lastIndex();
    return copy.admin().hashState(lastIndex, _ -> {}).join().orElseThrow().sha256();
  }

  private void verifyRestore(Checkpoint checkpoint) throws IOException, RaftException {
    String group = checkpoint.group();
    long next = checkpoint.index() + 1;
    if (ranges(group).stream().noneMatch(r -> r.firstIndex() < next && next <= r.lastIndex())) {
      monitor.count("checkpoints in a gap");
      return;
    }
    long term = folders(group).getFirst().read(next, next).next().entries().termAt(next);
    List<Version> expected = checkpoint.changes();
    Since since = new Since("", expected.getFirst().revision() - 1);
    List<Version> restored =
        restore(
            group,
            List.of("--before", next + "@" + term),
            copy -> copy.read(MetadataApi.CHANGES, since).join().orElseThrow().events());
    assertThat(restored)
        .as("%s before %d", group, next)
        .startsWith(expected.toArray(Version[]::new));
    // The copy's timers fire, but it must have no later put.
    assertThat(restored.subList(expected.size(), restored.size()))
        .as("later changes in %s before %d", group, next)
        .allMatch(change -> change.value() == null);
    monitor.count("restores equal to a checkpoint");
  }

  /// Follows undo.md, "Restore a copy", and queries the copy in this JVM.
  private <T> T restore(String group, List<String> target, Function<RaftNode<?, ?>, T> query)
      throws IOException, RaftException {
    Path data = cluster.directory().resolve("copy");
    ProcessCluster.wipe(data);
    Path raft = Files.createDirectories(data).resolve("raft");
    String name = "copy-" + ++copies;
    String address = "127.0.0.1:" + Ports.free(1).getFirst();
    List<String> arguments = new ArrayList<>(List.of("restore", "" + directory, "" + raft));
    arguments.addAll(target);
    arguments.addAll(
        List.of("--cluster", name, "--group", group, "--node", "n1", "--address", address));
    BowlineCli.Result result = BowlineCli.run(arguments.toArray(String[]::new));
    assertThat(result.exitCode()).as("%s: %s", arguments, result.output()).isZero();
    MetadataService service = new MetadataService(MetadataHost.HISTORY_SIZE);
    try (var database = RocksStateMachine.open(data.resolve("database"), service);
        RaftHost host =
            RaftHost.builder()
                .cluster(ClusterId.of(name))
                .node(NodeId.of("n1"))
                .transport(GrpcTransport.builder().plaintext().listen(address).build())
                .open()) {
      RaftNode<?, ?> copy =
          host.group(GroupId.of(group), database)
              .commands(MetadataApi.COMMANDS)
              .replies(MetadataApi.RESULTS)
              .directory(raft)
              .resume();
      await("the copy to serve")
          .atMost(ChaosMonitor.TIMEOUT)
          .until(() -> copy.read(MetadataApi.PUBLISHED, "").join().hasReply());
      return query.apply(copy);
    }
  }

  @Override
  public void close() {
    if (archiver != null) {
      archiver.kill();
    }
  }
}
