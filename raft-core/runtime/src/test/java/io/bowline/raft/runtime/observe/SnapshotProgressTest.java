package io.bowline.raft.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.snapshot.SnapshotRestorerTest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/// Tests that a snapshot transfer appears in the node's status for as long as it makes progress.
class SnapshotProgressTest {
  private static final NodeId PEER = NodeId.of("n2");

  private final List<Runnable> timers = new ArrayList<>();
  private final List<Long> taken = new ArrayList<>();
  private final FailureTracker failures = new FailureTracker(() -> 0);
  private final SnapshotProgress progress =
      new SnapshotProgress(
          new ForwardingEnvironment(NodeEnvironment.real("test", Runnable::run, new CrashDisk())) {
            @Override
            public Runnable schedule(long deadlineNanos, Runnable task) {
              timers.add(task);
              return () -> timers.remove(task);
            }

            @Override
            public Executor executor(Stage stage) {
              return Runnable::run;
            }
          },
          failures,
          new SnapshotRestorerTest.NoOpListener() {
            @Override
            public void snapshotTaken(long index, long bytes) {
              taken.add(index);
            }
          },
          (_, _) -> {});

  private void tenSecondsPass() {
    timers.removeFirst().run();
  }

  @Test
  void transferIsReportedAsInProgressUntilComplete() {
    SnapshotProgress.Operation work = progress.begin(Kind.SENDING, PEER, 7, 100);

    work.setTransferredBytes(40);
    assertThat(progress.inProgress())
        .containsExactly(new SnapshotWork(Kind.SENDING, PEER, 7, 40, 100));

    work.setTransferredBytes(100);
    assertThat(progress.inProgress()).isEmpty();

    work.setTransferredBytes(10);
    assertThat(progress.inProgress()).as("a restarted transfer is listed again").hasSize(1);
  }

  @Test
  void stalledTransferIsNoLongerReportedAsInProgress() {
    progress.begin(Kind.SENDING, PEER, 7, 100).setTransferredBytes(40);

    tenSecondsPass();
    assertThat(progress.inProgress()).hasSize(1);
    tenSecondsPass();

    assertThat(progress.inProgress()).isEmpty();
    assertThat(timers).as("no timer runs without an operation").isEmpty();
  }

  @Test
  void notifiesListenerOfNewSnapshot() {
    progress.onTaken(7, 100, 5);

    assertThat(taken).containsExactly(7L);
  }

  @Test
  void timerOfAnEarlierOperationDoesNotMarkANewOneAsStalled() {
    progress.begin(Kind.TAKING, null, 7, 0).end();
    progress.begin(Kind.SENDING, PEER, 7, 100);
    timers.removeFirst().run();
    assertThat(progress.inProgress()).hasSize(1);

    tenSecondsPass();
    assertThat(progress.inProgress()).isEmpty();
  }

  @Test
  void blockedWriteIsFailingWorkUntilItEnds() {
    SnapshotProgress.Operation work = progress.begin(Kind.TAKING, null, 7, 0);

    tenSecondsPass();
    tenSecondsPass();
    assertThat(failures.current())
        .extracting(FailureTracker.Failure::name)
        .containsExactly("snapshot_progress");

    work.end();
    tenSecondsPass();
    assertThat(failures.current()).isEmpty();
  }
}
