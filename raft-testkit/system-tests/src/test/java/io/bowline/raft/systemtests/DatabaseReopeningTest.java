package io.bowline.raft.systemtests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftListener;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachineFactory;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksApplication;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.storage.StorageOptions;
import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs hosts in this JVM whose RocksDB cannot open, or must be opened again.
@Timeout(180)
@Isolated("lowers the limit on open files")
class DatabaseReopeningTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration SHORT_WAIT = Duration.ofSeconds(3);
  private static final GroupId GROUP = GroupId.of("tally");
  private static final Table<String, Long> COUNT =
      Table.of("count", KeyCodec.utf8(), Codec.int64());
  private static final Table<Long, byte[]> PADDING =
      Table.of("padding", KeyCodec.int64(), Codec.bytes());

  @TempDir private Path root;
  private final List<Replica> replicas = new ArrayList<>();
  private final List<String> halts = new CopyOnWriteArrayList<>();
  private RaftClient<String, Long> client;
  private long count;
  private boolean usesHostDirectory;

  /// Counts commands. Each command is the number of bytes to store besides.
  private final class Replica implements RocksApplication<String, Long>, RaftListener {
    final NodeId id;
    final String address;
    final List<Long> restores = new CopyOnWriteArrayList<>();
    final AtomicInteger applied = new AtomicInteger();
    volatile boolean failsQueries;
    RaftHost host;
    RaftNode<String, Long> node;
    RocksStateMachine<String, Long> state;

    Replica(int number) throws IOException {
      id = NodeId.of("n" + number);
      try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        address = "127.0.0.1:" + free.getLocalPort();
      }
    }

    RaftHost.Builder newHost() {
      return RaftHost.builder()
          .cluster(ClusterId.of("reopening"))
          .node(id)
          .scrubBytesPerSecond(0)
          .transport(GrpcTransport.builder().plaintext().listen(address).build());
    }

    GroupBuilder<String, Long> group(RaftHost.Builder settings) throws RaftException {
      host = settings.open();
      StateMachineFactory<String, Long> factory =
          directory -> state = RocksStateMachine.open(directory, this, 4 << 20);
      GroupBuilder<String, Long> group =
          host.group(GROUP, factory)
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .directory(root.resolve(id.toString()))
              .listener(this);
      if (usesHostDirectory) {
        Path log = root.resolve(id + "-log");
        group.storage(host.directory(log, StorageOptions.defaults(), (_, _) -> group).place(GROUP));
      }
      return group;
    }

    void resume(Duration maxWait) throws RaftException {
      host.close();
      node = group(newHost().rebuildFromPeers(maxWait)).resume();
    }

    Path database() {
      return root.resolve(id.toString()).resolve("database");
    }

    Outcome<Long> read() {
      return node.read("count", ReadMode.anyMember()).join();
    }

    void awaitServing() {
      await().atMost(TIMEOUT).until(() -> read().hasReply());
      assertThat(reply(read())).isEqualTo(count);
    }

    @Override
    public Long apply(String bytes, RocksTransaction tx) {
      applied.incrementAndGet();
      tx.put(PADDING, tx.index(), new byte[Integer.parseInt(bytes)]);
      return tx.merge(COUNT, "all", 1L, Long::sum);
    }

    @Override
    public Long query(String query, RocksView view) {
      if (failsQueries) {
        throw new UncheckedIOException(StorageException.corrupt("a bad block"));
      }
      return view.get(COUNT, "all").orElse(0L);
    }

    @Override
    public void stateRestored(long index) {
      restores.add(index);
    }

    @Override
    public void halted(String reason) {
      halts.add(reason);
    }
  }

  private void start(int voters, boolean heals) throws Exception {
    for (int number = 1; number <= voters; number++) {
      replicas.add(new Replica(number));
    }
    Membership members =
        Membership.of(
            replicas.stream().map(one -> Member.voter(one.id, one.address)).toArray(Member[]::new));
    for (Replica replica : replicas) {
      replica.node =
          replica
              .group(replica.newHost().rebuildFromPeers(heals))
              .bootstrap(members.withFeatureLevel(3));
    }
    client =
        RaftClient.builder()
            .cluster(ClusterId.of("reopening"))
            .group(GROUP)
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .addresses(replicas.stream().map(one -> one.address).toList())
            .timeout(TIMEOUT)
            .transport(GrpcClientTransport.plaintext())
            .open();
    write(3);
  }

  @AfterEach
  void stop() {
    client.close();
    replicas.forEach(replica -> replica.host.close());
    assertThat(halts).isEmpty();
  }

  private static long reply(Outcome<Long> outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
    return ((Outcome.Committed<Long>) outcome).reply();
  }

  private void write(int commands) {
    for (int i = 0; i < commands; i++) {
      assertThat(reply(client.submit("1").join())).isEqualTo(++count);
    }
  }

  private List<Replica> followers() {
    replicas.forEach(Replica::awaitServing);
    NodeId leader = replicas.getFirst().node.status().join().leader();
    return replicas.stream().filter(replica -> !replica.id.equals(leader)).toList();
  }

  /// Returns the database's data and metadata. RocksDB starts a new LOG even if it cannot open.
  private static Map<Path, ByteBuffer> files(Replica replica) throws IOException {
    Map<Path, ByteBuffer> contents = new TreeMap<>();
    try (Stream<Path> files = Files.list(replica.database())) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!file.getFileName().toString().startsWith("LOG")) {
          contents.put(file, ByteBuffer.wrap(Files.readAllBytes(file)));
        }
      }
    }
    return contents;
  }

  /// Stops the replica, and flips a bit near the end of its newest file with such a name.
  private static void corrupt(Replica replica, String namePart, int fromEnd) throws IOException {
    replica.host.close();
    Path file =
        files(replica).keySet().stream()
            .filter(path -> path.getFileName().toString().contains(namePart))
            .max(Comparator.naturalOrder())
            .orElseThrow();
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - fromEnd] ^= 1;
    Files.write(file, bytes);
  }

  private void assertHeals(Replica replica) throws RaftException {
    replica.restores.clear();
    replica.applied.set(0);
    replica.resume(TIMEOUT);
    replica.awaitServing();
    await().atMost(TIMEOUT).until(() -> replica.restores.size() == 1);
  }

  private static void assertRefusedUnchanged(Replica replica, String reason) throws IOException {
    Map<Path, ByteBuffer> before = files(replica);
    // On a slow machine, an attempt may end before the peers have answered.
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThatThrownBy(() -> replica.resume(SHORT_WAIT))
                .isInstanceOf(RaftException.class)
                .hasMessageContainingAll(reason, "corrupt"));
    assertThat(files(replica)).isEqualTo(before);
  }

  @ParameterizedTest
  @Tag("long")
  @ValueSource(booleans = {false, true})
  void databaseThatCannotOpenHealsFromAFreshSnapshotThreeTimesOnly(boolean inHostDirectory)
      throws Exception {
    usesHostDirectory = inHostDirectory;
    start(3, true);
    Replica replica = followers().getFirst();

    for (var damage : List.of(Map.entry("MANIFEST", 5), Map.entry(".sst", 3))) {
      corrupt(replica, damage.getKey(), damage.getValue());
      assertHeals(replica);
      // The next healing finds this snapshot and a whole log, and must not replay that.
      write(5);
      replica.awaitServing();
    }
    corrupt(replica, "CURRENT", 3);
    assertHeals(replica);
    assertThat(replica.applied).hasValue(0);

    corrupt(replica, "MANIFEST", 5);
    assertRefusedUnchanged(replica, "3 times already");
  }

  @Test
  @Tag("slow")
  void databaseThatCannotOpenStaysUnlessTheOtherVotersAreAnIntactMajority() throws Exception {
    start(3, true);
    List<Replica> followers = followers();
    Replica other = followers.get(1);
    // Without healing, the other follower stays damaged.
    other.host.close();
    other.node = other.group(other.newHost()).resume();
    other.awaitServing();
    other.failsQueries = true;
    assertThat(other.read().hasReply()).isFalse();
    Replica replica = followers.get(0);
    corrupt(replica, "MANIFEST", 5);

    assertRefusedUnchanged(replica, "neither damaged nor drained");
    replica.host.close();
    assertThatThrownBy(() -> replica.group(replica.newHost()).resume())
        .hasMessageContaining("corrupt");
    assertThatThrownBy(() -> RocksStateMachine.open(replica.database(), replica))
        .hasMessageContaining("corrupt")
        .hasMessageNotContaining("another program");

    other.failsQueries = false;
    other.resume(TIMEOUT);
    assertHeals(replica);
  }

  @ParameterizedTest
  @Tag("slow")
  @CsvSource({"1, false", "3, true"})
  @EnabledOnOs(OS.LINUX)
  void nodesReopenTheirDatabasesAfterAFlushFindsNoDescriptor(int voters, boolean syncsFirst)
      throws Exception {
    start(voters, /* heals= */ false);
    for (Replica replica : syncsFirst ? replicas : List.<Replica>of()) {
      replica.awaitServing();
      replica.state.beginSync().call();
    }
    write(3);

    await().atMost(TIMEOUT).pollInSameThread().until(this::failFlush);

    // The client retries the command that meets the error, so its session must have survived.
    long before = count;
    CompletableFuture<Outcome<Long>> next = client.submit("1");
    while (!next.isDone() && halts.isEmpty()) {
      for (Replica replica : replicas) {
        if (replica.read() instanceof Outcome.Committed<Long> read) {
          assertThat(read.reply()).isGreaterThanOrEqualTo(before);
        }
      }
    }
    assertThat(halts).isEmpty();
    assertThat(reply(next.join())).isEqualTo(++count);
    write(3);
    for (Replica replica : replicas) {
      replica.awaitServing();
      assertThat(replica.state.<Long>inspect(view -> view.get(COUNT, "all").orElseThrow()))
          .isEqualTo(count);
      assertThat(replica.restores).isEmpty();
    }
    assertThat(replicas).anyMatch(replica -> replica.applied.get() > count);
  }

  /// Fills the write buffers, and starts their flush with a write that is too small to check for
  /// descriptors. Returns whether the flush has failed, which it does unless a check was due
  /// anyway.
  private boolean failFlush() throws Exception {
    String limit = "prlimit --pid " + ProcessHandle.current().pid() + " --nofile";
    String script =
        "old=$(%1$s -o SOFT --noheadings --raw); read x; %1$s=0:; echo; read x; %1$s=$old:";
    Process shell = new ProcessBuilder("sh", "-c", script.formatted(limit)).start();
    List<FileInputStream> logs = new ArrayList<>();
    for (Replica replica : replicas) {
      logs.add(new FileInputStream(replica.database().resolve("LOG").toFile()));
    }
    StringBuilder logged = new StringBuilder();
    try (BufferedReader lowered = shell.inputReader()) {
      assertThat(reply(client.submit("600000").join())).isEqualTo(++count);
      replicas.forEach(Replica::awaitServing);
      shell.getOutputStream().write('\n');
      shell.getOutputStream().flush();
      assertThat(lowered.readLine()).isEmpty();
      write(1);
      await()
          .atMost(SHORT_WAIT)
          .until(() -> {
            for (FileInputStream log : logs) {
              logged.append(new String(log.readAllBytes(), ISO_8859_1));
            }
            return logged.indexOf("Too many open files") >= 0;
          });
      return true;
    } catch (ConditionTimeoutException _) {
      return false;
    } finally {
      shell.getOutputStream().close();
      assertThat(shell.waitFor()).isZero();
      for (FileInputStream log : logs) {
        log.close();
      }
    }
  }
}
