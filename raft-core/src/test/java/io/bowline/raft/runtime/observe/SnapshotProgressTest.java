package io.bowline.raft.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.runtime.apply.SnapshotRestorerTest;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/** Tests that a transfer is listed for as long as it makes progress. */
class SnapshotProgressTest {
  private static final NodeId PEER = NodeId.of("n2");

  private final List<Runnable> timers = new ArrayList<>();
  private final List<Long> taken = new ArrayList<>();
  private final SnapshotProgress board =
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
          new SnapshotRestorerTest.Quiet() {
            @Override
            public void snapshotTaken(long index, long bytes) {
              taken.add(index);
            }
          },
          (kind, text) -> {});

  private void tenSecondsPass() {
    timers.remove(0).run();
  }

  @Test
  void aTransferIsShownUntilAllOfItIsThere() {
    SnapshotProgress.Work work = board.begin(Kind.SENDING, PEER, 7, 100);

    work.reached(40);
    assertThat(board.underWay()).containsExactly(new SnapshotWork(Kind.SENDING, PEER, 7, 40, 100));

    work.reached(100);
    assertThat(board.underWay()).isEmpty();

    work.reached(10);
    assertThat(board.underWay()).as("a restarted transfer is listed again").hasSize(1);
  }

  @Test
  void aTransferThatStandsStillIsShownNoMore() {
    board.begin(Kind.SENDING, PEER, 7, 100).reached(40);

    tenSecondsPass();
    assertThat(board.underWay()).hasSize(1);
    tenSecondsPass();

    assertThat(board.underWay()).isEmpty();
    assertThat(timers).as("no timer runs without an operation").isEmpty();
  }

  @Test
  void aSnapshotThatWasTakenIsTold() {
    board.taken(7, 100, 5);

    assertThat(taken).containsExactly(7L);
  }
}
