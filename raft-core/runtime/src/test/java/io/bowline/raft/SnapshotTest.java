package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static io.bowline.raft.SingleNodeFixture.committed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.storage.StorageOptions;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests automatic snapshots, log compaction and restart from a snapshot, on real files.
@Timeout(120)
class SnapshotTest {
  private static final NodeId SELF = NodeId.of("n1");

  @TempDir private Path root;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final List<String> halted = new CopyOnWriteArrayList<>();
  private InMemoryChecksumStateMachine machine = new InMemoryChecksumStateMachine();
  private @Nullable RaftHost host;

  private RaftNode<String, Long> open(boolean first) throws Exception {
    return open(first, SnapshotCompression.NONE);
  }

  private RaftNode<String, Long> open(boolean first, SnapshotCompression compression)
      throws Exception {
    RaftNode<String, Long> node = openWithoutWaiting(first, compression);
    OneNodeGroups.commit(() -> node, "begins");
    return node;
  }

  private RaftNode<String, Long> openWithoutWaiting(boolean first, SnapshotCompression compression)
      throws Exception {
    machine = new InMemoryChecksumStateMachine();
    RaftHost opened =
        RaftHost.builder()
            .cluster(ClusterId.of("test"))
            .node(SELF)
            .transport(network.transport("local:1"))
            .open();
    host = opened;
    GroupBuilder<String, Long> group =
        opened
            .group(GroupId.of("g"), machine)
            .commands(Codec.utf8())
            .replies(Codec.int64())
            .config(SingleNodeFixture.config().build())
            .directory(root.resolve("n1"))
            .listener(
                new RaftListener() {
                  @Override
                  public void halted(String reason) {
                    halted.add(reason);
                  }
                })
            .storageOptions(StorageOptions.defaults().withSegmentBytes(64 << 10))
            .snapshots(
                SnapshotConfig.defaults().withEveryLogBytes(100_000).withCompression(compression));
    return first ? group.bootstrap(Membership.of(Member.voter(SELF, "local:1"))) : group.resume();
  }

  @AfterEach
  void close() {
    stop();
    network.close();
  }

  private void stop() {
    RaftHost open = host;
    if (open != null) {
      open.close();
    }
  }

  private List<String> names(String directory) throws IOException {
    Path place = root.resolve("n1").resolve(directory);
    if (!Files.exists(place)) {
      return List.of();
    }
    try (Stream<Path> all = Files.list(place)) {
      return all.map(path -> path.getFileName().toString()).sorted().toList();
    }
  }

  private static int propose(RaftNode<String, Long> node, int count) {
    List<CompletableFuture<Outcome<Long>>> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(node.propose("command " + i + " " + "x".repeat(200)));
    }
    calls.forEach(SingleNodeFixture::committed);
    return count;
  }

  @Test
  void paddingOfLoneWritesCountsTowardsTheNextSnapshot() throws Exception {
    RaftNode<String, Long> node = open(true);

    // The entries take under a tenth of the interval, and their blocks almost three intervals.
    for (int i = 0; i < 70; i++) {
      committed(node.propose("x"));
    }

    await().until(() -> node.status().join().snapshots().newest() != null);
  }

  @Test
  void groupStartsAtTheHighestFeatureLevel() throws Exception {
    assertThat(open(true).status().join().membership().settings().featureLevel())
        .isEqualTo(Membership.FEATURE_LEVEL);
  }

  @Test
  void restartAfterCompactionRestoresStateAndSessions() throws Exception {
    RaftNode<String, Long> node = open(true);
    RaftSession<String, Long> session = committed(node.openSession());
    long sequence = session.nextSequence();
    long reply = committed(session.propose(sequence, "paid"));
    long commands = 2;
    while (names("log").contains("00000000000000000001.log") || names("snapshots").size() < 2) {
      commands += propose(node, 500);
    }
    await().until(() -> node.snapshot().join() instanceof SnapshotOutcome.Taken);
    long sum = committed(node.read("sum"));
    stop();

    RaftNode<String, Long> again = open(false);

    assertThat(machine.restored).hasValue(1);
    assertThat(machine.applied.get()).isLessThan(commands / 2);
    assertThat(committed(again.read("sum"))).isEqualTo(sum * 31 + "begins".hashCode());
    RaftSession<String, Long> same = new RaftSession<>(again, session.id(), session.key());
    assertThat(committed(same.propose(same.nextSequence(), "paid"))).isEqualTo(reply);
    assertThat(committed(again.read("count"))).isEqualTo(commands + 1);
  }

  @Test
  void compressedSnapshotRestoresOnlyIfCompressionIsKnown() throws Exception {
    SnapshotCompression custom = new Inverted(16);
    long sum = 0;
    for (SnapshotCompression writes : List.of(SnapshotCompression.deflate(9), custom)) {
      RaftNode<String, Long> node = open(sum == 0, writes);
      propose(node, 10);
      sum = committed(node.read("sum"));
      assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
      stop();
      // Deflate is built in, so it can be read whichever compression is configured.
      RaftNode<String, Long> again = open(false, custom);
      assertThat(machine.restored).hasValue(1);
      sum = sum * 31 + "begins".hashCode();
      assertThat(committed(again.read("sum"))).isEqualTo(sum);
      stop();
    }

    openWithoutWaiting(false, SnapshotCompression.NONE);
    await().untilAsserted(() -> assertThat(halted).isNotEmpty());
    assertThat(halted.getFirst()).contains("compression code 16", "SnapshotConfig.withCompression");
    stop();
    assertThat(committed(open(false, custom).read("sum")))
        .isEqualTo(sum * 31 + "begins".hashCode());
  }

  /// A snapshot file identifies its compression by a numeric code, and 0 means "uncompressed". A
  /// custom compression with that code would write snapshots that are later misread.
  @Test
  void customCompressionCannotUseReservedCode() {
    assertThatThrownBy(() -> SnapshotConfig.defaults().withCompression(new Inverted(0)))
        .hasMessageContaining("compression.code=0 is not within 16 to 255");
  }

  /// A test compression that inverts every byte, so that the state is unreadable without it.
  private record Inverted(int code) implements SnapshotCompression {

    @Override
    public OutputStream compress(OutputStream out) {
      return new FilterOutputStream(out) {
        @Override
        public void write(int value) throws IOException {
          out.write(~value);
        }
      };
    }

    @Override
    public InputStream decompress(InputStream in) {
      return new FilterInputStream(in) {
        @Override
        public int read() throws IOException {
          int value = in.read();
          return value < 0 ? value : ~value & 0xff;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
          int count = in.read(target, offset, length);
          for (int i = offset; i < offset + count; i++) {
            target[i] = (byte) ~target[i];
          }
          return count;
        }
      };
    }
  }
}
