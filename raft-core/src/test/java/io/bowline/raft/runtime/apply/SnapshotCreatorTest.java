package io.bowline.raft.runtime.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Frame;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.NotTaken;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.model.SnapshotOutcome.Taken;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.runtime.ManualNode;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.RaftStorage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests snapshot scheduling, reporting and failure handling. */
class SnapshotCreatorTest {
  /** A command whose frame has 1,000 bytes. */
  private static final int KILOBYTE = 1_000 - Frame.HEADER_BYTES;

  private final ManualEnvironment world = new ManualEnvironment();
  private final ManualNode node = ManualNode.leading(world);

  SnapshotCreatorTest() throws StorageException {}

  private int kilobytesUntilTheNextOne() {
    int before = node.machine.captures;
    int count = 0;
    for (; node.machine.captures == before && count < 1_000; count++) {
      node.propose(KILOBYTE);
    }
    return count;
  }

  private void isNotTaken(Reason reason) {
    assertThat(node.snapshot())
        .isInstanceOfSatisfying(NotTaken.class, no -> assertThat(no.reason()).isEqualTo(reason));
  }

  private static void breaks() {
    throw new IllegalStateException("broken");
  }

  @Test
  void eachComesAfterTheSetLengthOfLogAndUpToAQuarterMore() {
    List<Integer> lengths = Stream.generate(this::kilobytesUntilTheNextOne).limit(8).toList();

    assertThat(lengths).allSatisfy(length -> assertThat(length).isBetween(80, 101));
    assertThat(Set.copyOf(lengths)).as("snapshot intervals are randomized").hasSizeGreaterThan(3);
  }

  @Test
  void aLargeStateWaitsForAsMuchLogAsItHasBytes() {
    node.machine.padding = 300_000;
    node.snapshot();

    assertThat(kilobytesUntilTheNextOne()).isBetween(300, 400);
  }

  @Test
  void aWriterThatIsDoneBeforeItsHandOverReturnsBlocksNoLaterOne() {
    world.immediate.add(Stage.STATE);

    assertThat(node.snapshot()).isInstanceOf(Taken.class);
    assertThat(node.snapshot()).isInstanceOf(Taken.class);
  }

  @Test
  void theNextOneMayBeAskedForAsSoonAsOneIsTold() {
    world.immediate.addAll(List.of(Stage.CALLBACK, Stage.APPLY));
    List<SnapshotOutcome> second = new ArrayList<>();

    node.runtime.snapshot(first -> node.runtime.snapshot(second::add));
    world.run();

    assertThat(second).singleElement().isInstanceOf(Taken.class);
  }

  @Test
  void theLogIsCompactedAsSoonAsThereAreTwo() {
    kilobytesUntilTheNextOne();
    world.pass(ManualEnvironment.SECOND);
    assertThat(node.setup.storage().beginsBehind()).isZero();

    node.propose(1);
    node.snapshot();

    assertThat(node.setup.storage().beginsBehind()).isPositive();
  }

  @Test
  void oneIsWrittenAtATime() {
    world.standing.add(Stage.STATE);
    node.runtime.snapshot(first -> {});
    world.run();

    isNotTaken(Reason.IN_PROGRESS);
  }

  @Test
  void statusEventAndFiguresTellOfIt() {
    List<SnapshotWork> seen = new ArrayList<>();
    node.machine.inWrite =
        () -> {
          seen.addAll(node.runtime.snapshots().underWay());
          world.pause(ManualEnvironment.SECOND);
        };
    node.propose(1);
    long began = world.nanoTime();

    assertThat(node.snapshot()).isEqualTo(new Taken(2, 3 * 4096));

    long took = world.nanoTime() - began;
    assertThat(seen).containsExactly(new SnapshotWork(SnapshotWork.Kind.TAKING, null, 2, 4096, 0));
    assertThat(node.runtime.snapshots().underWay()).isEmpty();
    assertThat(node.runtime.snapshots().newest())
        .isEqualTo(new SnapshotProgress.Newest(2, 3 * 4096, world.nanoTime(), took));
    assertThat(node.told).contains("taken 2");
    assertThat(node.machine.closedCaptures).isOne();
    assertThat(node.metrics.values)
        .containsEntry("bowline.snapshot.index", 2L)
        .containsEntry("bowline.snapshot.bytes", 3 * 4096L)
        .containsEntry("bowline.snapshot.seconds", took);
  }

  @Test
  void writingAndReadingBackKeepToThePace() {
    node.machine.padding = (int) ManualNode.SNAPSHOT_BYTES_A_SECOND / 2;
    long began = world.nanoTime();

    node.snapshot();

    assertThat((world.nanoTime() - began) / ManualEnvironment.MILLI).isBetween(990L, 1_020L);
  }

  @Test
  void aFailedOneIsTriedAgainAfterAnEighthOfTheLog() {
    kilobytesUntilTheNextOne();
    node.machine.inWrite = SnapshotCreatorTest::breaks;

    isNotTaken(Reason.FAILED);

    assertThat(node.machine.closedCaptures).isEqualTo(2);
    assertThat(kilobytesUntilTheNextOne()).isEqualTo(10);
  }

  @Test
  void eachFailureHasItsReason() {
    node.machine.inCapture = SnapshotCreatorTest::breaks;
    isNotTaken(Reason.FAILED);
    node.machine.inCapture = () -> {};

    world.files.limitTo(world.files.used() + 100_000); // less than the space reserved for the log
    isNotTaken(Reason.DISK_FULL);

    node.close();
    isNotTaken(Reason.CLOSED);
  }

  @Test
  void theEndOfTheNodeBreaksOffTheOneThatIsWritten() {
    List<SnapshotOutcome> heard = new ArrayList<>();
    world.standing.add(Stage.STATE);
    node.runtime.snapshot(heard::add);
    world.run();
    world.standing.add(Stage.APPLY);
    node.runtime.snapshot(heard::add);

    node.close();
    assertThat(node.runtime.isStill()).isFalse();
    world.standing.clear();
    world.pass(ManualEnvironment.SECOND);

    assertThat(heard).hasSize(2).allMatch(no -> ((NotTaken) no).reason() == Reason.CLOSED);
    assertThat(node.runtime.isStill()).isTrue();
  }

  @Test
  void aStartRestoresTheNewestOneAndTellsOfIt() throws StorageException {
    node.propose(1);
    node.snapshot();
    node.propose(1);
    node.close();

    ManualNode again = ManualNode.leading(world);

    assertThat(again.machine.count).isEqualTo(2);
    assertThat(again.told).containsOnlyOnce("restored 2");
    assertThat(again.runtime.snapshots().underWay()).isEmpty();
    assertThat(again.runtime.snapshots().newest())
        .extracting("index", "bytes")
        .containsExactly(2L, 3 * 4096L);
  }

  @Test
  void aRestoreThatThrowsHaltsTheNode() throws StorageException {
    node.snapshot();
    node.propose(1);
    node.close();
    ManualNode again = new ManualNode(world);
    again.machine.inRestore = SnapshotCreatorTest::breaks;

    again.runtime.start();
    world.pass(ManualEnvironment.SECOND);

    assertThat(again.runtime.haltedBecause()).contains("cannot be restored", "broken");
    assertThat(again.machine.count)
        .as("no entry is applied to a partially restored state")
        .isEqualTo(-1);
  }

  /** The log is complete, but it cannot be replayed onto a partially restored state. */
  @Test
  void aFileThatRotsWhileItIsRestoredLeavesNoStateToGoOnWith() throws StorageException {
    node.snapshot();
    node.propose(1);
    node.close();
    Path file =
        world.files.files().stream()
            .filter(name -> name.toString().endsWith(".snapshot"))
            .findFirst()
            .orElseThrow();
    ManualNode again = new ManualNode(world);
    again.machine.inRestore = () -> world.rot(file, 2 * 4096);

    again.runtime.start();
    world.pass(ManualEnvironment.SECOND);

    assertThat(again.runtime.haltedBecause()).contains("no snapshot is intact");
    assertThat(again.runtime.lastApplied()).isZero();
  }

  @Test
  void aSnapshotKeepsTheReplicatedTimeOfItsLastEntry() throws StorageException {
    world.pass(ManualEnvironment.SECOND);
    node.propose(1);
    node.snapshot();

    RaftStorage storage = node.setup.storage();
    SnapshotMeta newest = Objects.requireNonNull(storage.snapshots()).newest();
    assertThat(Objects.requireNonNull(newest).replicatedTime())
        .isPositive()
        .isEqualTo(storage.read(2, 1).lastTime());
  }
}
