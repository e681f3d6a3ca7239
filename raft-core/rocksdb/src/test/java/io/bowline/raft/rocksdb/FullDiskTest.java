package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.bowline.raft.RaftConfig;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FullDiskTest {
  private static final Table<Long, String> NAMES =
      Table.of("names", KeyCodec.int64(), Codec.utf8());

  /// Large enough for its write to measure the free space.
  private static final String LARGE = "x".repeat(300_000);

  @TempDir private Path directory;
  private volatile Callable<Long> freeBytes = () -> Long.MAX_VALUE;

  private RocksStateMachine<Scripts.Script, Boolean> open() throws IOException {
    return open(Scripts.APPLICATION);
  }

  private <C, R> RocksStateMachine<C, R> open(RocksApplication<C, R> application)
      throws IOException {
    ForwardingDisk disk =
        new ForwardingDisk(new FileDisk()) {
          @Override
          public long usableBytes(Path path) throws IOException {
            try {
              return freeBytes.call();
            } catch (Exception e) {
              throw new IOException(e);
            }
          }
        };
    return RocksStateMachine.create(
        RocksConfig.defaults().openEngine(directory, disk), application);
  }

  private static List<Long> keys(RocksStateMachine<?, ?> state) {
    return state.inspect(view -> view.scan(NAMES).map(Map.Entry::getKey).toList());
  }

  private static Long noDescriptors() throws IOException {
    throw new IOException("Too many open files");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void writesStayReadableWithoutSpaceAndAreStoredLater(boolean descriptors) throws Exception {
    byte[] snapshot;
    try (var state = open()) {
      Scripts.apply(state, tx -> tx.put(NAMES, 1L, "stored"));
      freeBytes = descriptors ? FullDiskTest::noDescriptors : () -> 0L;

      Scripts.apply(state, tx -> tx.put(NAMES, 2L, LARGE));
      Scripts.apply(
          state,
          tx -> tx.delete(NAMES, 1L),
          tx -> tx.put(NAMES, 3L, tx.get(NAMES, 2L).orElseThrow()));

      assertThat(state.isOutOfDiskSpace()).isTrue();
      assertThat(keys(state)).containsExactly(2L, 3L);
      assertThat(state.stored().getFirst().value()).containsExactly(2);
      assertThatThrownBy(() -> state.beginSync().call())
          .cause()
          .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.retryable()).isTrue());

      try (StateSnapshot view = state.canonicalForm()) {
        freeBytes = () -> Long.MAX_VALUE;
        assertThat(state.isOutOfDiskSpace()).isFalse();
        Scripts.apply(state, tx -> tx.put(NAMES, 4L, "later"));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        view.writeTo(out);
        snapshot = out.toByteArray();
      }
    }

    try (var state = open()) {
      assertThat(keys(state)).containsExactly(2L, 3L, 4L);
      state.restore(new ByteArrayInputStream(snapshot));
      assertThat(keys(state)).containsExactly(2L, 3L);
    }
  }

  /// The measurement reports room, as it does when another writer takes the space just after it.
  @Test
  @Tag("long")
  void closeSucceedsSoonAfterSpaceReturnsHoweverManySyncsHaveFailed() throws Exception {
    assumeTrue(OS.LINUX.isCurrentOs() && mount("-t", "tmpfs", "-o", "size=2m"), "needs root");
    try {
      try (var state = open()) {
        byte[] noise = new byte[4 << 20];
        new Random(1).nextBytes(noise);
        Scripts.apply(state, tx -> tx.put(NAMES, 1L, Base64.getEncoder().encodeToString(noise)));
        for (int attempt = 0; attempt < 40; attempt++) {
          assertThatThrownBy(() -> state.beginSync().call()).hasMessageContaining("No space");
        }

        assertThat(mount("-o", "remount,size=1g")).isTrue();
      }
      try (var state = open()) {
        assertThat(keys(state)).containsExactly(1L);
      }
    } finally {
      run(List.of("umount", "--lazy", directory.toString()));
    }
  }

  private boolean mount(String... options) throws Exception {
    List<String> command = new ArrayList<>(List.of("mount", "none", directory.toString()));
    command.addAll(List.of(options));
    return run(command);
  }

  private static boolean run(List<String> command) throws Exception {
    return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
  }

  @Test
  void diskIsFullWhileASyncStillFits() throws Exception {
    try (var state = open()) {
      freeBytes = () -> 3L << 20;
      Scripts.apply(state, tx -> tx.put(NAMES, 1L, LARGE));

      assertThat(state.isOutOfDiskSpace()).isTrue();
      assertThat(state.diskBytesToKeepFree(directory.getParent())).isGreaterThan(3L << 20);
      state.beginSync().call();
    }
  }

  @Test
  void syncedDatabaseNeedsNoSpaceForASnapshotOrToClose() throws Exception {
    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    try (var state = open()) {
      Scripts.apply(state, tx -> tx.put(NAMES, 1L, "stored"));
      freeBytes = () -> 0L;
      assertThatThrownBy(() -> state.beginSync().call()).hasMessageContaining("no space");
      freeBytes = () -> Long.MAX_VALUE;
      state.beginSync().call();

      freeBytes = () -> 0L;
      try (StateSnapshot view = state.snapshot()) {
        view.writeTo(snapshot);
      }
    }

    var restored = RocksStateMachine.inMemory(Scripts.APPLICATION);
    restored.restore(new ByteArrayInputStream(snapshot.toByteArray()));
    assertThat(keys(restored)).containsExactly(1L);
  }

  @Test
  void damagedDatabaseIsKeptUntilAnotherCanBeOpened() throws Exception {
    try (var state = open()) {
      Scripts.apply(state, tx -> tx.put(NAMES, 1L, "stored"));
      freeBytes = FullDiskTest::noDescriptors;

      assertThatThrownBy(state::replaceDamagedDatabase)
          .cause()
          .isInstanceOfSatisfying(StorageException.class, e -> assertThat(e.retryable()).isTrue());
      assertThat(keys(state)).containsExactly(1L);

      freeBytes = () -> Long.MAX_VALUE;
      state.replaceDamagedDatabase();
      assertThat(keys(state)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nodeWithTooManyDeferredWritesPausesBetweenBatches(boolean closes, @TempDir Path log)
      throws Exception {
    CountDownLatch applying = new CountDownLatch(1);
    CountDownLatch backlog = new CountDownLatch(1);
    RocksApplication<Long, Long> application =
        (bytes, tx) -> {
          applying.countDown();
          backlog.await();
          tx.put(NAMES, bytes, "x".repeat(bytes.intValue()));
          return bytes;
        };
    Member self = Member.voter(NodeId.of("n1"), "n1:7000");
    RaftHost.Builder builder = RaftHost.builder().cluster(ClusterId.of("c")).node(self.id());
    try (var state = open(application);
        RaftHost host = builder.transport(DatabaseToolTest.noPeers()).open()) {
      RaftNode<Long, Long> node =
          host.group(GroupId.of("g"), state)
              .commands(Codec.int64())
              .replies(Codec.int64())
              .directory(log)
              .config(
                  RaftConfig.builder()
                      .electionTimeout(Duration.ofMinutes(2))
                      .proposalTimeout(Duration.ofMinutes(10))
                      .build())
              .bootstrap(Membership.of(self));
      waitUntil(() -> node.isLeader() && node.status().get().service().trouble().isEmpty());
      var large = node.propose(33L << 20);
      applying.await();
      long largeIndex = node.status().get().commitIndex();
      var next = node.propose(1L);
      waitUntil(() -> node.status().get().commitIndex() > largeIndex);

      freeBytes = () -> 0L;
      backlog.countDown();
      try {
        assertThat(large.get().hasReply()).isTrue();
        waitUntil(() -> node.status().get().service().trouble().orElse("").contains("no space"));
        assertThat(node.status().get().lastApplied()).isEqualTo(largeIndex);
        assertThat(!closes || node.close(Duration.ofSeconds(20))).isTrue();
      } finally {
        freeBytes = () -> Long.MAX_VALUE;
      }
      assertThat(next.get().hasReply()).isEqualTo(!closes);
    }
  }

  /// The class's timeout interrupts the wait.
  private static void waitUntil(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      assertThat(Thread.interrupted()).isFalse();
      Thread.onSpinWait();
    }
  }

  @Test
  void closeEndsAWriteThatWaitsForSpace() throws Exception {
    var state = open();
    CountDownLatch retried = new CountDownLatch(2);
    freeBytes =
        () -> {
          retried.countDown();
          return 0L;
        };
    FutureTask<Boolean> write =
        new FutureTask<>(() -> {
          Scripts.apply(state, tx -> tx.put(NAMES, 1L, "x".repeat(33 << 20)));
          Scripts.apply(state, tx -> tx.put(NAMES, 2L, "waits"));
          return true;
        });
    new Thread(write).start();
    retried.await();

    assertThatThrownBy(state::close).isInstanceOf(UncheckedIOException.class);
    assertThatThrownBy(write::get).hasMessageContaining("closed");
  }
}
