package io.bowline.raft.runtime.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.NotTaken;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.model.SnapshotOutcome.Taken;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.ManuallySteppedNode;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Tests snapshot scheduling, reporting and failure handling.
class SnapshotCreatorTest {
  /// The command size that makes a log entry exactly 1,000 bytes long, including its header.
  private static final int KILOBYTE = 1_000 - Frame.HEADER_BYTES;

  private final ManualEnvironment environment = new ManualEnvironment();
  private final ManuallySteppedNode node =
      ManuallySteppedNode.startLeaderWithoutPadding(environment);

  SnapshotCreatorTest() throws StorageException {}

  private int kilobytesUntilNextSnapshot() {
    int before = node.machine.captures;
    int count = 0;
    for (; node.machine.captures == before && count < 1_000; count++) {
      node.propose(KILOBYTE);
    }
    return count;
  }

  private void assertSnapshotFails(Reason reason) {
    assertThat(node.snapshot())
        .isInstanceOfSatisfying(NotTaken.class, no -> assertThat(no.reason()).isEqualTo(reason));
  }

  private static void throwFailure() {
    throw new IllegalStateException("broken");
  }

  @Test
  void snapshotsAtConfiguredIntervalPlusJitter() {
    List<Integer> lengths = Stream.generate(this::kilobytesUntilNextSnapshot).limit(8).toList();

    assertThat(lengths).allSatisfy(length -> assertThat(length).isBetween(80, 101));
    assertThat(Set.copyOf(lengths)).as("snapshot intervals are randomized").hasSizeGreaterThan(3);
  }

  @Test
  void logMustGrowByAtLeastTheSnapshotSizeBeforeTheNextSnapshot() {
    node.machine.padding = 300_000;
    node.snapshot();

    assertThat(kilobytesUntilNextSnapshot()).isBetween(300, 400);
  }

  @Test
  void synchronousWriteDoesNotBlockLaterSnapshots() {
    environment.immediate.add(Stage.STATE);

    assertThat(node.snapshot()).isInstanceOf(Taken.class);
    assertThat(node.snapshot()).isInstanceOf(Taken.class);
  }

  @Test
  void completionCallbackCanRequestNextSnapshot() {
    environment.immediate.addAll(List.of(Stage.CALLBACK, Stage.APPLY));
    List<SnapshotOutcome> second = new ArrayList<>();

    node.runtime.snapshot(_ -> node.runtime.snapshot(second::add));
    environment.run();

    assertThat(second).singleElement().isInstanceOf(Taken.class);
  }

  @Test
  void compactsLogAfterSecondSnapshot() {
    kilobytesUntilNextSnapshot();
    environment.advance(ManualEnvironment.SECOND);
    assertThat(node.setup.storage().compactedIndex()).isZero();

    node.propose(1);
    node.snapshot();

    assertThat(node.setup.storage().compactedIndex()).isPositive();
  }

  @Test
  void refusesSnapshotWhileAnotherIsBeingWritten() {
    environment.paused.add(Stage.STATE);
    node.runtime.snapshot(_ -> {});
    environment.run();

    assertSnapshotFails(Reason.IN_PROGRESS);
  }

  @Test
  void snapshotAppearsInStatusEventsAndMetrics() {
    List<SnapshotWork> seen = new ArrayList<>();
    node.machine.inWrite =
        () -> {
          seen.addAll(node.runtime.snapshots().inProgress());
          environment.pause(ManualEnvironment.SECOND);
        };
    node.propose(1);
    long began = environment.nanoTime();

    assertThat(node.snapshot()).isEqualTo(new Taken(2, 3 * 4096));

    long took = environment.nanoTime() - began;
    assertThat(seen).containsExactly(new SnapshotWork(SnapshotWork.Kind.TAKING, null, 2, 4096, 0));
    assertThat(node.runtime.snapshots().inProgress()).isEmpty();
    assertThat(node.runtime.snapshots().newest())
        .isEqualTo(new SnapshotProgress.Newest(2, 3 * 4096, environment.nanoTime(), took));
    assertThat(node.events).contains("taken 2");
    assertThat(node.machine.closedCaptures).isOne();
    assertThat(node.metrics.values)
        .containsEntry("bowline.snapshot.index", 2L)
        .containsEntry("bowline.snapshot.bytes", 3 * 4096L)
        .containsEntry("bowline.snapshot.seconds", took);
  }

  @Test
  void writeAndVerificationAreThrottled() {
    node.machine.padding = (int) ManuallySteppedNode.SNAPSHOT_BYTES_PER_SECOND / 2;
    long began = environment.nanoTime();

    node.snapshot();

    assertThat((environment.nanoTime() - began) / ManualEnvironment.MILLI).isBetween(990L, 1_020L);
  }

  @Test
  void retriesFailedSnapshotAfterOneEighthOfTheSnapshotInterval() {
    kilobytesUntilNextSnapshot();
    node.machine.inWrite = SnapshotCreatorTest::throwFailure;

    assertSnapshotFails(Reason.FAILED);

    assertThat(node.machine.closedCaptures).isEqualTo(2);
    assertThat(kilobytesUntilNextSnapshot()).isEqualTo(10);
  }

  @Test
  void retryDelayGrowsWithTheState() {
    node.machine.padding = 800_000;
    node.snapshot();
    node.machine.inWrite = SnapshotCreatorTest::throwFailure;

    assertSnapshotFails(Reason.FAILED);

    assertThat(kilobytesUntilNextSnapshot()).isBetween(100, 105);
  }

  @Test
  void progressNeverExceedsTheSnapshotSize() {
    node.machine.padding = 2_000_000;
    List<SnapshotWork> seen = new ArrayList<>();
    node.machine.inClose = () -> seen.addAll(node.runtime.snapshots().inProgress());

    long size = ((Taken) node.snapshot()).bytes();

    assertThat(seen).singleElement().matches(work -> work.doneBytes() == work.totalBytes());
    assertThat(seen.getFirst().doneBytes()).isBetween(2_000_000L, size);
  }

  @Test
  void statusAndMetricsForgetCorruptSnapshot() {
    node.snapshot();
    node.propose(1);
    node.snapshot();
    SnapshotFiles files = Objects.requireNonNull(node.setup.storage().snapshots());

    files.damaged(files.kept().getFirst());
    assertThat(node.runtime.snapshots().newest()).extracting("index").isEqualTo(1L);
    assertThat(node.metrics.values).containsEntry("bowline.snapshot.index", 1L);

    files.damaged(files.kept().getFirst());
    assertThat(node.runtime.snapshots().newest()).isNull();
    assertThat(node.metrics.values).containsEntry("bowline.snapshot.index", 0L);
  }

  @Test
  void reportsDistinctReasonForEachFailure() {
    node.machine.inCapture = SnapshotCreatorTest::throwFailure;
    assertSnapshotFails(Reason.FAILED);
    node.machine.inCapture = () -> {};

    environment.files.limitTo(
        environment.files.used() + 100_000); // less than the space reserved for the log
    assertSnapshotFails(Reason.DISK_FULL);

    node.close();
    assertSnapshotFails(Reason.CLOSED);
  }

  @Test
  void closeAbortsSnapshotInProgress() {
    List<SnapshotOutcome> outcomes = new ArrayList<>();
    environment.paused.add(Stage.STATE);
    node.runtime.snapshot(outcomes::add);
    environment.run();
    environment.paused.add(Stage.APPLY);
    node.runtime.snapshot(outcomes::add);

    CompletableFuture<?> closed = node.runtime.close(0);
    environment.advance(ManualEnvironment.SECOND);
    assertThat(closed).as("the captured view is still open").isNotDone();
    environment.paused.remove(Stage.APPLY);
    environment.advance(ManualEnvironment.SECOND);
    assertThat(closed).as("the close does not wait for other groups' snapshots").isCompleted();
    assertThat(node.machine.closedCaptures).isOne();
    environment.paused.clear();
    environment.advance(ManualEnvironment.SECOND);

    assertThat(outcomes).hasSize(2).allMatch(no -> ((NotTaken) no).reason() == Reason.CLOSED);
    assertThat(node.runtime.isIdle()).isTrue();
  }

  @Test
  void restartRestoresAndReportsNewestSnapshot() throws StorageException {
    node.propose(1);
    node.snapshot();
    node.propose(1);
    node.close();

    ManuallySteppedNode restarted = ManuallySteppedNode.startLeader(environment);

    assertThat(restarted.machine.count).isEqualTo(2);
    assertThat(restarted.events).containsOnlyOnce("restored 2");
    assertThat(restarted.runtime.snapshots().inProgress()).isEmpty();
    assertThat(restarted.runtime.snapshots().newest())
        .extracting("index", "bytes")
        .containsExactly(2L, 3 * 4096L);
  }

  @Test
  void restoreExceptionHaltsNode() throws StorageException {
    node.snapshot();
    node.propose(1);
    node.close();
    ManuallySteppedNode restarted = new ManuallySteppedNode(environment);
    restarted.machine.inRestore = SnapshotCreatorTest::throwFailure;

    restarted.runtime.start();
    environment.advance(ManualEnvironment.SECOND);

    assertThat(restarted.runtime.haltedBecause())
        .contains("cannot be restored", "IllegalStateException");
    assertThat(restarted.machine.count)
        .as("no entry is applied to a partially restored state")
        .isEqualTo(-1);
  }

  /// The snapshot becomes corrupt while it is being restored. The node must halt although it still
  /// has the whole log, because entries cannot be replayed onto a partially restored state.
  @Test
  void corruptionDuringRestoreHaltsSoleMember() throws StorageException {
    node.snapshot();
    node.propose(1);
    node.close();
    Path file =
        environment.files.files().stream()
            .filter(name -> name.toString().endsWith(".snapshot"))
            .findFirst()
            .orElseThrow();
    ManuallySteppedNode restarted = new ManuallySteppedNode(environment);
    restarted.machine.inRestore = () -> environment.corrupt(file, 2 * 4096);

    restarted.runtime.start();
    environment.advance(ManualEnvironment.SECOND);

    assertThat(restarted.runtime.haltedBecause()).contains("no snapshot is intact");
    assertThat(restarted.runtime.lastApplied()).isZero();
  }

  @Test
  void aSnapshotKeepsTheReplicatedTimeOfItsLastEntry() throws StorageException {
    environment.advance(ManualEnvironment.SECOND);
    node.propose(1);
    node.snapshot();

    RaftStorage storage = node.setup.storage();
    SnapshotMeta newest = Objects.requireNonNull(storage.snapshots()).newest();
    assertThat(Objects.requireNonNull(newest).replicatedTime())
        .isPositive()
        .isEqualTo(storage.read(2, 1).lastTime());
  }
}
