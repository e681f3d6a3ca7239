package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.committed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.protocol.TermRun;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import java.io.DataOutputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which combinations of a log and a newest snapshot a node opens.
class LogBehindSnapshotTest {
  @TempDir private Path root;
  private OneNodeGroups groups;
  private SnapshotMeta own;

  @BeforeEach
  void takeSnapshotAndStop() throws Exception {
    groups = new OneNodeGroups(root);
    try (RaftHost host = groups.host(_ -> {})) {
      RaftNode<String, Long> node =
          groups.group(host, "g", new CountingMachine()).bootstrap(OneNodeGroups.SINGLE_MEMBER);
      OneNodeGroups.awaitServing(node);
      assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
    }
    try (RaftStorage storage = openStorage()) {
      own = storage.snapshots().newest();
    }
  }

  @AfterEach
  void close() {
    groups.close();
  }

  @Test
  void logThatEndsBeforeSnapshotIsRefused() throws Exception {
    EntryId end = new EntryId(own.last().index() - 1, own.last().term());

    assertRefused(end, "the log ends at " + end);
  }

  @Test
  void logWithAnotherTermAtSnapshotIsRefused() throws Exception {
    long term = own.last().term() + 1;

    assertRefused(
        new EntryId(own.last().index() + 5, term),
        "the log holds " + new EntryId(own.last().index(), term));
  }

  private void assertRefused(EntryId end, String logPosition) throws Exception {
    LogShape log =
        new LogShape(EntryId.ZERO, List.of(new TermRun(end.term(), 1, end.index())), List.of(), 0);
    RaftHost host = groups.host(_ -> {});
    GroupBuilder<String, Long> faulty = groups.group(host, "g", new CountingMachine());
    faulty.storageDecorator = storage -> reporting(log, storage);

    assertThatThrownBy(faulty::resume)
        .isInstanceOf(RaftException.class)
        .hasMessageContaining("the newest snapshot ends at " + own.last())
        .hasMessageContaining(logPosition);

    RaftNode<String, Long> repaired = groups.group(host, "g", new CountingMachine()).resume();
    assertThat(committed(OneNodeGroups.awaitServing(repaired).read(""))).isGreaterThan(1);
  }

  private static RaftStorage reporting(LogShape log, RaftStorage storage) {
    return (RaftStorage)
        Proxy.newProxyInstance(
            RaftStorage.class.getClassLoader(),
            new Class<?>[] {RaftStorage.class},
            (_, method, arguments) ->
                method.getName().equals("log") ? log : method.invoke(storage, arguments));
  }

  @Test
  void builtInStorageOpensAfterInterruptedInstall() throws Exception {
    try (RaftStorage storage = openStorage()) {
      publishLaterSnapshot(storage.snapshots());
    }

    assertThat(committed(OneNodeGroups.awaitServing(resume()).read(""))).isGreaterThan(1_000);
  }

  /// Such a replica can still vote, and get a snapshot from the leader (durability.md rule P6).
  @Test
  void logThatStartsAfterNewestIntactSnapshotOpens() throws Exception {
    SnapshotMeta later;
    try (RaftStorage storage = openStorage()) {
      later = publishLaterSnapshot(storage.snapshots());
      storage.resetAfter(later, failure -> assertThat(failure).isNull());
      Files.write(storage.snapshots().path(later.last()), new byte[200]);
    }
    try (RaftStorage storage = openStorage()) {
      assertThat(storage.snapshots().newest()).isEqualTo(own);
      assertThat(storage.log().before()).isEqualTo(later.last());
    }

    assertThat(resume()).isNotNull();
  }

  private SnapshotMeta publishLaterSnapshot(SnapshotFiles files) throws Exception {
    EntryId last = new EntryId(2_000, own.last().term());
    SnapshotMeta meta =
        new SnapshotMeta(
            new SnapshotId(1, 2), last, own.replicatedTime(), own.founding(), own.membership());
    try (SnapshotWriter writer = files.create(meta, SnapshotPace.FREE);
        var source = files.open(own.last(), SnapshotPace.FREE)) {
      source.sessions().transferTo(writer.sessions());
      new DataOutputStream(writer.state(0)).writeLong(1_000);
      writer.publish();
    }
    return meta;
  }

  private RaftNode<String, Long> resume() throws Exception {
    return groups.group(groups.host(_ -> {}), "g", new CountingMachine()).resume();
  }

  private RaftStorage openStorage() throws Exception {
    return new SegmentedStorage(
            new FileDisk(), root.resolve("g"), StorageOptions.defaults(), Runnable::run)
        .resume(ClusterId.of("c"), GroupId.of("g"), NodeId.of("n1"), new Random(1));
  }
}
