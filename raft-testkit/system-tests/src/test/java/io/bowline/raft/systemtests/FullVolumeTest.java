package io.bowline.raft.systemtests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.GroupBuilder;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksApplication;
import io.bowline.raft.rocksdb.RocksQuery;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Fills the volumes of three RocksDB replicas, and then enlarges them. The size decides whether
/// the log, a flush or a merge is the first to lack space.
@Tag("long")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Isolated
class FullVolumeTest {
  private static final Table<Long, byte[]> BLOBS =
      Table.of("blobs", KeyCodec.int64(), Codec.bytes());
  private static final QueryType<Long, Long> LENGTH =
      QueryType.of("length", Codec.int64(), Codec.int64());
  private static final int BLOB_BYTES = 128 << 10;

  /// Stores each command under its first eight bytes.
  private static final class Blobs implements RocksApplication<byte[], Long> {
    @Override
    public Long apply(byte[] blob, RocksTransaction tx) {
      long key = ByteBuffer.wrap(blob).getLong();
      tx.put(BLOBS, key, blob);
      return key;
    }

    @Override
    public List<RocksQuery<?, ?>> queries() {
      return List.of(
          RocksQuery.lookup(
              LENGTH, (view, key) -> view.get(BLOBS, key).map(b -> (long) b.length).orElse(0L)));
    }
  }

  private final List<Path> volumes = new ArrayList<>();
  private final List<RocksStateMachine<byte[], Long>> states = new ArrayList<>();
  private final List<Long> acknowledged = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);

  static boolean run(String... command) throws Exception {
    return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
  }

  @BeforeAll
  static void needsMounts(@TempDir Path directory) throws Exception {
    assumeTrue(
        System.getProperty("os.name").equals("Linux")
            && run("mount", "-t", "tmpfs", "none", directory.toString())
            && run("umount", directory.toString()),
        "needs root");
  }

  private GroupBuilder<byte[], Long> describe(LocalCluster.Node node, int mib, boolean holdsLog)
      throws Exception {
    Path volume = holdsLog ? node.directory().getParent() : node.directory();
    assertThat(run("mount", "-t", "tmpfs", "-o", "size=" + mib + "m", "none", volume.toString()))
        .isTrue();
    volumes.add(volume);
    var state = RocksStateMachine.open(Files.createDirectories(node.directory()), new Blobs());
    states.add(state);
    return node.group(state).commands(Codec.bytes()).replies(Codec.int64());
  }

  @ParameterizedTest
  @CsvSource({
    "45,true",
    "70,true",
    "100,true",
    "120,true",
    "140,true",
    "158,true",
    "170,true",
    "20,false",
    "150,false"
  })
  void readsContinueAndWritesResume(int mib, boolean holdsLog) throws Exception {
    try (var cluster = LocalCluster.<byte[], Long>start(3, node -> describe(node, mib, holdsLog))) {
      try (var transport = GrpcClientTransport.plaintext();
          RaftClient<byte[], Long> impatient =
              cluster
                  .node(cluster.leader())
                  .clientBuilder()
                  .transport(transport)
                  .timeout(Duration.ofSeconds(4))
                  .open()) {
        fillAndEnlarge(cluster, impatient);
      } finally {
        for (Path volume : volumes) {
          run("umount", "--lazy", volume.toString());
        }
      }
    }
  }

  private void fillAndEnlarge(LocalCluster<byte[], Long> cluster, RaftClient<byte[], Long> client)
      throws Exception {
    while (write(client)
        || cluster.nodes().stream().filter(id -> isFull(cluster, id)).count() < 2) {
      assertNoneHalted(cluster);
    }
    for (long key : List.of(acknowledged.getFirst(), acknowledged.getLast())) {
      assertThat(cluster.client().readAndWait(LENGTH, key).orElseThrow()).isEqualTo(BLOB_BYTES);
    }

    for (Path volume : volumes) {
      assertThat(run("mount", "-o", "remount,size=1g", volume.toString())).isTrue();
    }

    assertThat(write(cluster.client())).isTrue();
    for (var state : states) {
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() ->
              state
                  .inspect(view -> view.scan(BLOBS).map(Map.Entry::getKey).toList())
                  .containsAll(acknowledged));
    }
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cluster.nodes().stream().noneMatch(id -> isFull(cluster, id)));
    assertNoneHalted(cluster);
    cluster.nodes().forEach(cluster::stop);
  }

  private boolean write(RaftClient<byte[], Long> client) throws InterruptedException {
    byte[] blob = new byte[BLOB_BYTES];
    random.nextBytes(blob);
    var outcome = client.submitAndWait(blob);
    return outcome.hasReply() && acknowledged.add(ByteBuffer.wrap(blob).getLong());
  }

  private static boolean isFull(LocalCluster<?, ?> cluster, NodeId id) {
    return cluster.node(id).status().join().service().trouble().orElse("").contains("no space");
  }

  private static void assertNoneHalted(LocalCluster<?, ?> cluster) {
    for (NodeId id : cluster.nodes()) {
      assertThat(cluster.node(id).status().join().haltedBecause()).isNull();
    }
  }
}
