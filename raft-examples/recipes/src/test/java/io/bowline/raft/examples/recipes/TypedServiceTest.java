package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.AutopilotConfig;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupFactory;
import io.bowline.raft.LeaderTask;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import io.bowline.raft.storage.StorageOptions;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs typed commands on real nodes and RocksDB.
@Tag("slow")
@Timeout(120)
class TypedServiceTest {
  private static final GroupId GROUP = GroupId.of("counts");
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Table<String, Long> COUNTS =
      Table.of("counts", KeyCodec.utf8(), Codec.int64());
  private static final TimerTable<String> RESETS = TimerTable.of("resets", KeyCodec.utf8());
  private static final CommandType<String, Long> ADD =
      CommandType.of("add", Codec.utf8(), Codec.int64());
  private static final CommandType<Long, String> RESET =
      CommandType.of("reset", Codec.int64(), Codec.utf8());
  private static final QueryType<String, Long> COUNT =
      QueryType.of("count", Codec.utf8(), Codec.int64()).waitingOn(key -> key, (_, n) -> n == 0);
  private static final RocksService SERVICE =
      RocksService.withoutSafeguards()
          .command(ADD, (key, tx) -> tx.merge(COUNTS, key, 1L, Long::sum))
          .command(
              RESET,
              (millis, tx) -> {
                RESETS.schedule(tx, "a", Duration.ofMillis(millis));
                return "scheduled";
              })
          .lookup(COUNT, (view, key) -> view.get(COUNTS, key).orElse(0L))
          .timers(
              RESETS,
              (key, tx) -> {
                tx.delete(COUNTS, key);
                tx.signal(key);
              });

  @TempDir Path directory;

  @Test
  void everyKindOfCallerSubmitsTypedCommands() throws Exception {
    CompletableFuture<Long> fromTask = new CompletableFuture<>();
    LeaderTask<Command, Reply> task =
        LeaderTask.onThread(
            "adder", lead -> fromTask.complete(lead.propose(ADD, "task").get().orElseThrow()));
    try (var cluster =
            LocalCluster.start(
                1,
                node ->
                    node.group(SERVICE)
                        .admit((_, c) -> c.is(RESET) || !c.request(ADD).equals("secret"))
                        .whileLeader(task));
        var transport = GrpcClientTransport.plaintext();
        var client =
            RaftClient.builder()
                .cluster(ClusterId.of("local"))
                .group(cluster.node(cluster.leader()).group())
                .addresses(List.of(cluster.address(cluster.leader())))
                .transport(transport)
                .open()) {
      RaftNode<Command, Reply> node = cluster.node(cluster.leader());
      assertThat(fromTask.get()).isEqualTo(1);
      assertThat(client.submitAndWait(ADD, "a").orElseThrow()).isEqualTo(1);
      assertThat(node.propose(ADD, "a").get().orElseThrow()).isEqualTo(2);
      var session = node.openSession().get().orElseThrow();
      long sequence = session.nextSequence();
      assertThat(session.propose(sequence, ADD, "a").get().orElseThrow()).isEqualTo(3);
      assertThat(session.propose(sequence, ADD, "a").get().orElseThrow()).isEqualTo(3);

      long applied = ((Outcome.Committed<Long>) client.readAndWait(COUNT, "a")).index();
      assertInvalid(client.submitAndWait(ADD, "secret"), "does not admit");
      assertInvalid(
          client.submitAndWait(CommandType.of("other", Codec.utf8(), Codec.utf8()), ""),
          "has no command 'other'. Add a handler on every node, or use one of [add, reset]");
      assertInvalid(
          client.submitAndWait(CommandType.of("reset", Codec.utf8(), Codec.utf8()), "short"),
          "cannot decode");
      assertThat(((Outcome.Committed<Long>) client.readAndWait(COUNT, "a")).index())
          .isEqualTo(applied);

      assertThat(client.submit(RESET, 50L).get().orElseThrow()).isEqualTo("scheduled");
      assertThat(client.await(COUNT, "a", MINUTE).get().orElseThrow()).isZero();
      cluster.restart(cluster.leader());
      assertThat(client.submitAndWait(ADD, "task").orElseThrow()).isGreaterThan(1);
    }
  }

  @Test
  void plainCallersReadAReplyThatExceedsTheLimitsOfRequests() throws Exception {
    BigInteger huge = BigInteger.TEN.pow(1_001);
    Codec<BigInteger> numbers = JacksonCodec.of(BigInteger.class);
    var machine = RocksStateMachine.<String, BigInteger>inMemory((_, _) -> huge);
    try (var cluster =
            LocalCluster.start(
                1, node -> node.group(machine).commands(Codec.utf8()).replies(numbers));
        var client = cluster.node(cluster.leader()).clientBuilder().replies(numbers).open()) {
      var session = cluster.node(cluster.leader()).openSession().get().orElseThrow();
      long sequence = session.nextSequence();
      session.propose(sequence, "a").get().orElseThrow();

      assertThat(session.propose(sequence, "a").get().orElseThrow()).isEqualTo(huge);
      assertThat(client.submitAndWait("a").orElseThrow()).isEqualTo(huge);
    }
  }

  @Test
  void memberReadsItsOwnReplicaWithoutAQuorum() throws Exception {
    try (var cluster = LocalCluster.start(2, node -> node.group(SERVICE))) {
      cluster.client().submitAndWait(ADD, "a").orElseThrow();
      NodeId survivor = cluster.leader();
      cluster.isolate(survivor);

      assertThat(cluster.node(survivor).readStale(COUNT, "a").get().orElseThrow()).isEqualTo(1);
    }
  }

  @Test
  void groupOpensTheDatabaseOnlyAfterItsChecksAndClosesIt() throws Exception {
    Path home = directory.resolve("counts");
    try (RaftHost host = openHost()) {
      assertThatThrownBy(() -> host.group(GROUP, SERVICE).directory(home).resume())
          .isInstanceOf(RaftException.class);
      assertThat(home).doesNotExist();
      assertThatThrownBy(() ->
              host.group(GROUP, RocksService.withoutSafeguards())
                  .directory(home)
                  .bootstrap(alone(host)))
          .isInstanceOf(ConfigException.class);

      var node = host.group(GROUP, SERVICE).directory(home).bootstrap(alone(host));
      try (var client = node.openClient()) {
        client.submitAndWait(ADD, "a").orElseThrow();
      }
    }

    assertThat(home.resolve("raft")).isNotEmptyDirectory();
    try (var reopened = SERVICE.open(home.resolve("database"))) {
      assertThat(reopened.<Long>inspect(view -> view.get(COUNTS, "a").orElse(0L))).isEqualTo(1);
    }
  }

  /// Leaves the files of a stopped replica in `path`, as a restore does.
  private static void createReplica(RaftHost host, GroupId group, Path path) throws Exception {
    plainGroup(host, group, path).bootstrap(alone(host)).close();
  }

  private static GroupBuilder<String, String> plainGroup(RaftHost host, GroupId group, Path path) {
    return host.group(group, RocksStateMachine.<String, String>inMemory((text, _) -> text))
        .commands(Codec.utf8())
        .replies(Codec.utf8())
        .directory(path);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "database"})
  void serviceStartsNoEmptyReplicaBesideOneInTheWrongDirectory(String wrong) throws Exception {
    Path home = directory.resolve("counts");
    try (RaftHost host = openHost()) {
      createReplica(host, GROUP, home.resolve(wrong));
      var group = host.group(GROUP, SERVICE).directory(home);

      assertThatThrownBy(() -> group.bootstrap(alone(host)))
          .hasMessageContainingAll(home.resolve(wrong) + " holds", home.resolve("raft").toString());
      assertThatThrownBy(group::join).hasMessageContaining("wrong directory");
      assertThat(home.resolve("raft")).doesNotExist();

      Path moved = Files.move(home.resolve(wrong), directory.resolve("moved"));
      Files.move(moved, Files.createDirectories(home).resolve("raft"));
      group.resume();
      assertThat(host.groups()).containsOnlyKeys(GROUP);
    }
  }

  @Test
  void plainGroupStartsNoEmptyReplicaAboveOneInTheDirectoryOfAService() throws Exception {
    try (RaftHost host = openHost()) {
      createReplica(host, GROUP, directory.resolve("raft"));

      assertThatThrownBy(() -> createReplica(host, GROUP, directory))
          .hasMessageContaining("wrong directory");
    }
  }

  @Test
  void nestedDirectoryIsIgnoredIfItHoldsAnotherGroupOrTheRightOneHasAReplica() throws Exception {
    GroupId other = GroupId.of("other");
    try (RaftHost host = openHost()) {
      createReplica(host, other, directory.resolve("a/raft"));
      createReplica(host, GROUP, directory.resolve("a"));
      createReplica(host, GROUP, directory.resolve("b"));
      createReplica(host, GROUP, directory.resolve("c"));
      Files.move(directory.resolve("c"), directory.resolve("b/raft"));

      plainGroup(host, GROUP, directory.resolve("b")).resume();

      assertThat(host.groups()).containsOnlyKeys(GROUP);
    }
  }

  @Test
  void memberJoinsInAHostDirectoryBesideTheFilesOfItsFormerReplica() throws Exception {
    Path home = directory.resolve("counts");
    GroupFactory factory = (owner, id) -> owner.group(id, SERVICE).directory(home);
    try (RaftHost host = openHost()) {
      createReplica(host, GROUP, home.resolve("raft"));
      var shared = host.directory(directory.resolve("shared"), StorageOptions.defaults(), factory);

      host.group(GROUP, SERVICE).directory(home).storage(shared.place(GROUP)).join();

      assertThat(host.groups()).containsOnlyKeys(GROUP);
    }
  }

  @Test
  void hostDirectoryStartsNothingEmptyBesideDataInTheWrongDirectory() throws Exception {
    Path home = directory.resolve("counts");
    Path path = Files.createDirectory(directory.resolve("shared"));
    GroupFactory factory = (owner, id) -> owner.group(id, SERVICE).directory(home);
    try (RaftHost host = openHost()) {
      createReplica(host, GROUP, home.resolve("raft"));
      var shared = host.directory(path.resolve("raft"), StorageOptions.defaults(), factory);

      var group = factory.describe(host, GROUP).storage(shared.place(GROUP));

      assertThatThrownBy(() -> group.bootstrap(alone(host)))
          .hasMessageContaining("wrong directory");
      assertThat(host.groups()).isEmpty();
      assertThatThrownBy(() -> host.directory(path, StorageOptions.defaults(), factory))
          .hasMessageContaining("wrong directory");
    }
  }

  @Test
  void autopilotCreatesTheDirectoryButNeverItsParent() throws Exception {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket a = new ServerSocket(0, 1, loopback);
        ServerSocket b = new ServerSocket(0, 1, loopback);
        ServerSocket c = new ServerSocket(0, 1, loopback);
        RaftHost host =
            hostBuilder()
                .autopilot(
                    AutopilotConfig.of(
                        "a=127.0.0.1:%d,b=127.0.0.1:%d,c=127.0.0.1:%d"
                            .formatted(a.getLocalPort(), b.getLocalPort(), c.getLocalPort())))
                .open()) {
      Path volume = directory.resolve("volume");
      var group = host.group(GROUP, SERVICE).directory(volume.resolve("counts"));
      assertThatThrownBy(group::open).hasMessageContaining(volume + " does not exist");
      assertThat(volume).doesNotExist();

      Files.createDirectory(volume);
      group.open();
      assertThat(volume.resolve("counts/database")).isNotEmptyDirectory();
    }
  }

  @Test
  void groupInAHostDirectoryKeepsOnlyItsDatabaseInItsOwnDirectory() throws Exception {
    Path home = directory.resolve("counts");
    try (RaftHost host = openHost()) {
      var shared =
          host.directory(
              directory.resolve("shared"),
              StorageOptions.defaults(),
              (owner, id) -> owner.group(id, SERVICE).directory(home));
      host.group(GROUP, SERVICE)
          .directory(home)
          .storage(shared.place(GROUP))
          .bootstrap(alone(host));

      try (var client = Objects.requireNonNull(host.groups().get(GROUP)).openClient()) {
        assertThat(client.submitAndWait(ADD, "a").orElseThrow()).isEqualTo(1);
      }
      assertThat(home.resolve("database")).isNotEmptyDirectory();
      assertThat(home.resolve("raft")).doesNotExist();
    }
  }

  @Test
  void plainCommandInTheLogHaltsTheNodeWithTheRemedy() throws Exception {
    try (RaftHost host = openHost()) {
      try (var plain =
              host.group(GROUP, RocksStateMachine.<String, String>inMemory((text, _) -> text))
                  .commands(Codec.utf8())
                  .replies(Codec.utf8())
                  .directory(directory.resolve("raft"))
                  .bootstrap(alone(host));
          var client = plain.openClient()) {
        client.submitAndWait("a").orElseThrow();
        assertInvalid(client.submitAndWait(ADD, "a"), "threw on encode");
      }

      var typed = host.group(GROUP, SERVICE).directory(directory).resume();

      assertThat(typed.await(COUNT, "a", MINUTE).get().toString())
          .contains("the command is a plain one", "switch-to-typed-commands");
    }
  }

  private static RaftHost openHost() throws RaftException {
    return hostBuilder().open();
  }

  private static RaftHost.Builder hostBuilder() {
    return RaftHost.builder()
        .cluster(ClusterId.of("test"))
        .node(NodeId.of("n1"))
        .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build());
  }

  private static Membership alone(RaftHost host) {
    return Membership.parse("n1=" + host.address());
  }

  private static void assertInvalid(Outcome<?> outcome, String reason) {
    assertThat(outcome).isInstanceOf(Outcome.NotCommitted.class);
    assertThat(((Outcome.NotCommitted<?>) outcome).refusal())
        .isInstanceOf(Refusal.Invalid.class)
        .asString()
        .contains(reason);
  }
}
