package io.bowline.raft;

import static io.bowline.raft.GoldenDataHost.GROUP;
import static io.bowline.raft.GoldenDataHost.JOINED_GROUP;
import static io.bowline.raft.GoldenDataHost.TIMEOUT_NANOS;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.common.LostReplica;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Writes the data for [GoldenDataTest]. Run it once for each release that changes a stored format,
/// with that release's classes; see `golden/releases/README.md` in the test resources.
final class GoldenDataWriter {
  static final GroupSettings SETTINGS =
      new GroupSettings(TimeUnit.DAYS.toNanos(300), 77, 55, 1 << 20, 0, 1, 2);

  /// The ID of the session that is opened before the snapshot. A session ID is the index of the
  /// entry that opened it.
  static final long SNAPSHOT_SESSION = 10;

  static final long LOG_SESSION = 40;
  static final long CLOSED_SESSION = 50;

  static final long IMPORTED_INDEX = 81_250;
  static final long IMPORTED_TERM = 40;

  /// The text of each imported file, by its relative path.
  static final Map<String, String> IMPORTED_FILES =
      Map.of("journal", "ab", "empty", "", "tables/old/large", "0123456789".repeat(20_000));

  static final String IMPORTED_EMPTY_DIRECTORY = "tables/new";

  private final LoopbackNetwork network = new LoopbackNetwork();
  private final Path output;
  private final Path scratch;

  private GoldenDataWriter(Path output) throws IOException {
    this.output = Files.createDirectories(output);
    this.scratch = Files.createTempDirectory("golden");
  }

  /// Takes the output directory as its only argument.
  public static void main(String[] args) throws Exception {
    new GoldenDataWriter(Path.of(args[0])).writeGroupDirectory();
    new GoldenDataWriter(Path.of(args[0])).writeHostDirectory();
    new GoldenDataWriter(Path.of(args[0])).writeInterruptedRebuilds();
    new GoldenDataWriter(Path.of(args[0])).writeInterruptedDestroy();
    new GoldenDataWriter(Path.of(args[0])).writeImports();
  }

  static SessionHeader header(long session, long sequence) {
    return new SessionHeader(session, new SessionKey(session + 100, -session), sequence, 1);
  }

  private void writeGroupDirectory() throws Exception {
    ConcatenatingStateMachine.Durable machine = new ConcatenatingStateMachine.Durable();
    try (GoldenDataHost n1 = new GoldenDataHost(network, "n1");
        OutputStream backup = Files.newOutputStream(output.resolve("backup"))) {
      writeHistory(n1, () -> n1.group(GROUP, machine).directory(output.resolve("group")), backup);
    }
    machine.save(output.resolve("durable-state.txt"));
    StorageProvider copy =
        new SegmentedStorage(new FileDisk(), copy("group"), GoldenDataHost.OPTIONS, Runnable::run);
    Files.write(output.resolve("group.txt"), GoldenDataHost.describe(copy, GROUP));
  }

  private void writeHostDirectory() throws Exception {
    try (GoldenDataHost n1 = new GoldenDataHost(network, "n1")) {
      HostDirectory directory = n1.hostDirectory(output.resolve("host"));
      SnapshotConfig deflate =
          SnapshotConfig.defaults().withCompression(SnapshotCompression.deflate(6));
      writeHistory(
          n1,
          () ->
              n1.group(GROUP, new ConcatenatingStateMachine())
                  .storage(directory.place(GROUP))
                  .snapshots(deflate),
          OutputStream.nullOutputStream());
      joinFromSnapshot(n1, directory);

      GroupId destroyed = GroupId.of("destroyed");
      RaftNode<String, String> node =
          n1.group(destroyed, new ConcatenatingStateMachine())
              .storage(directory.place(destroyed))
              .bootstrap(alone("n1"));
      GoldenDataHost.read(node);
      FoundingId id = requireNonNull(node.status().join().founding().founding());
      assertThat(
              directory
                  .replicas
                  .destroy(destroyed, id, node.status().join().incarnation())
                  .join()
                  .text())
          .isEmpty();
    }
    try (GoldenDataHost n1 = new GoldenDataHost(network, "n1")) {
      HostDirectory copy = n1.hostDirectory(copy("host"));
      for (GroupId group : copy.groups()) {
        Files.write(
            output.resolve("host-" + group + ".txt"),
            GoldenDataHost.describe(copy.place(group), group));
      }
    }
  }

  /// Leaves a copy of the group directory just after the decision to rebuild it, and a copy of the
  /// host directory whose new replicas wait to become members.
  private void writeInterruptedRebuilds() throws Exception {
    Path group = copy("group", output.resolve("rebuilding-group"));
    new RebuildJournal(new FileDisk(), group).begin(List.of(lostReplica(GROUP, "group.txt")));

    Path host = copy("host", output.resolve("rebuilding-host"));
    new RebuildJournal(new FileDisk(), host)
        .begin(
            List.of(
                lostReplica(JOINED_GROUP, "host-joined.txt"),
                lostReplica(GROUP, "host-journal.txt")));
    try (GoldenDataHost n1 = new GoldenDataHost(network, "n1")) {
      n1.hostDirectory(host);
    }
  }

  /// Imports the same files into a group directory and a host directory, and starts no node.
  private void writeImports() throws IOException {
    Files.createDirectories(scratch.resolve(IMPORTED_EMPTY_DIRECTORY));
    for (Map.Entry<String, String> file : IMPORTED_FILES.entrySet()) {
      Path path = scratch.resolve(file.getKey());
      Files.createDirectories(path.getParent());
      Files.writeString(path, file.getValue());
    }
    Restoration.Wish options =
        new Restoration.Wish(
                GoldenDataHost.CLUSTER, GROUP, NodeId.of("n1"), "n1:1", SETTINGS.withLevels(3, 2))
            .withMinTerm(IMPORTED_TERM);
    Restoration.importState(
        DirectorySnapshot.of(scratch),
        IMPORTED_INDEX,
        new FileDisk(),
        output.resolve("imported-group"),
        options,
        new SplittableRandom(1));
    Restoration.importStateIntoHost(
        DirectorySnapshot.ofTemporary(scratch),
        IMPORTED_INDEX,
        new FileDisk(),
        output.resolve("imported-host"),
        options,
        new SplittableRandom(2));
  }

  private LostReplica lostReplica(GroupId group, String listing) throws IOException {
    return new LostReplica(group, incarnationIn(output.resolve(listing)));
  }

  /// Returns the incarnation from the first line of a replica's listing.
  static Incarnation incarnationIn(Path listing) throws IOException {
    String line = Files.readAllLines(listing).getFirst();
    return Incarnation.parse(line.substring(line.indexOf('[') + 1, line.indexOf(',')));
  }

  /// Leaves a copy of the host directory in which the application has yet to clean up a group.
  private void writeInterruptedDestroy() throws Exception {
    try (GoldenDataHost n1 = new GoldenDataHost(network, "n1")) {
      HostDirectory directory =
          n1.hostDirectory(
              copy("host", output.resolve("destroying-host")),
              _ -> {
                throw new IllegalStateException("the cleanup is interrupted");
              });
      RaftNode<String, String> node =
          n1.group(JOINED_GROUP, new ConcatenatingStateMachine())
              .storage(directory.place(JOINED_GROUP))
              .resume();
      NodeStatus status = node.status().join();
      FoundingId id = requireNonNull(status.founding().founding());
      assertThat(directory.replicas.destroy(JOINED_GROUP, id, status.incarnation()).join().text())
          .contains("the cleanup is interrupted");
    }
  }

  /// Writes the test data of one group: commits the commands "a" and "b", takes a snapshot and a
  /// backup, restarts the node, and commits "c", "d" and "e".
  private void writeHistory(
      GoldenDataHost n1, Supplier<GroupBuilder<String, String>> group, OutputStream backup)
      throws Exception {
    try (RaftNode<String, String> node = group.get().bootstrap(alone("n1"))) {
      GoldenDataHost.read(node);
      commit(node, "a");
      commitInNewSession(n1, node, SNAPSHOT_SESSION, "b");
      addLearner(node, "n2");
      requireDone(node.admin().describe(NodeId.of("n1"), 7, List.of("zone=a")));
      assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
      node.admin().backup(backup).join();
    }
    try (RaftNode<String, String> node = group.get().resume()) {
      GoldenDataHost.read(node);
      addLearner(node, "n3");
      requireDone(node.admin().removeLearner(NodeId.of("n2")));
      requireDone(node.admin().set(SETTINGS));
      commitInNewSession(n1, node, LOG_SESSION, "c");
      commitInNewSession(n1, node, CLOSED_SESSION, "d");
      assertThat(
              n1.send(
                  new ClientRequest.CloseSession(
                      2, GROUP, TIMEOUT_NANOS, header(CLOSED_SESSION, 2))))
          .isInstanceOf(ClientReply.Done.class);
      assertThat(n1.submit(header(SNAPSHOT_SESSION, 1), "duplicate"))
          .isInstanceOf(ClientReply.Done.class);
      commit(node, "e");
    }
  }

  /// Makes node n1 join a single-node group and replace its only member, so that n1's stored data
  /// includes a snapshot received from a leader and a joint consensus change.
  private void joinFromSnapshot(GoldenDataHost n1, HostDirectory directory) throws Exception {
    Path restored = scratch.resolve("n4");
    try (InputStream backup = Files.newInputStream(output.resolve("backup"))) {
      Restoration.Wish wish =
          new Restoration.Wish(
              GoldenDataHost.CLUSTER, JOINED_GROUP, NodeId.of("n4"), "n4:1", SETTINGS, 0);
      Restoration.restore(backup, new FileDisk(), restored, wish, new SplittableRandom(4));
    }
    try (GoldenDataHost n4 = new GoldenDataHost(network, "n4")) {
      RaftNode<String, String> leader =
          n4.group(JOINED_GROUP, new ConcatenatingStateMachine()).directory(restored).resume();
      RaftNode<String, String> joiner =
          n1.group(JOINED_GROUP, new ConcatenatingStateMachine())
              .storage(directory.place(JOINED_GROUP))
              .join();
      GoldenDataHost.read(leader);
      // Do not check the outcome: n4 removes itself and may step down before it learns the result.
      leader.admin().forced().replace(NodeId.of("n4"), NodeId.of("n1"), "n1:1").join();
      Polling.await().until(joiner::isLeader);
      commit(joiner, "z");
    }
  }

  private void addLearner(RaftNode<String, String> leader, String id) throws RaftException {
    try (GoldenDataHost learner = new GoldenDataHost(network, id)) {
      RaftNode<String, String> node =
          learner
              .group(GROUP, new ConcatenatingStateMachine())
              .directory(scratch.resolve(id))
              .join();
      requireDone(leader.admin().addLearner(NodeId.of(id), id + ":1"));
      long last = leader.status().join().lastIndex();
      Polling.await().until(() -> node.status().join().lastApplied() >= last);
    }
  }

  private static void commitInNewSession(
      GoldenDataHost host, RaftNode<String, String> node, long session, String command) {
    while (node.status().join().lastIndex() < session - 1) {
      commit(node, "");
    }
    SessionHeader header = header(session, 1);
    host.send(new ClientRequest.OpenSession(2, GROUP, TIMEOUT_NANOS, header.key()));
    assertThat(host.submit(header, command)).isInstanceOf(ClientReply.Done.class);
  }

  private static void commit(RaftNode<String, String> node, String command) {
    assertThat(node.propose(command).join()).isInstanceOf(Outcome.Committed.class);
  }

  private static void requireDone(CompletableFuture<MembershipOutcome> change) {
    assertThat(change.join()).isInstanceOf(MembershipOutcome.Done.class);
  }

  private static Membership alone(String id) {
    return Membership.of(Member.voter(NodeId.of(id), id + ":1"))
        .withFeatureLevel(Membership.FEATURE_LEVEL);
  }

  /// Copies a generated data directory so that its contents can be listed. Listing requires opening
  /// the storage, which would modify the original files.
  private Path copy(String name) throws IOException {
    return copy(name, scratch.resolve(name));
  }

  private Path copy(String name, Path target) throws IOException {
    Path source = output.resolve(name);
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.toList()) {
        Files.copy(file, target.resolve(source.relativize(file)));
      }
    }
    return target;
  }
}
