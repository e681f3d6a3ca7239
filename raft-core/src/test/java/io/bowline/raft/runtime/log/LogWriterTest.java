package io.bowline.raft.runtime.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.RealEnvironment;
import io.bowline.raft.runtime.observe.RecordedMetrics;
import io.bowline.raft.storage.RaftStorage;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the log stage's scheduling and shutdown against a fake storage that can fail. */
class LogWriterTest {
  private static final long IDLE = 100;

  private final RealEnvironment real = new RealEnvironment("n1", null);
  private final ArrayDeque<Runnable> executor = new ArrayDeque<>();
  private final List<Runnable> timers = new ArrayList<>();
  private final List<String> heard = new ArrayList<>();
  private final List<String> calls = new ArrayList<>();
  private final ArrayDeque<Completion> open = new ArrayDeque<>();
  private @Nullable Error storageThrows;
  private boolean completesAtOnce;
  private boolean onlyHandsOver;
  private RaftStorage.RoomListener room = lack -> {};

  private LogWriter writer = writer();

  private LogWriter writer() {
    return new LogWriter(
        storage(),
        environment(),
        executor::add,
        IDLE,
        RecordedMetrics.reportingTo(new RecordedMetrics()),
        new Recorder(),
        (reason, cause) -> heard.add("crashed " + cause));
  }

  @AfterEach
  void close() {
    real.close();
  }

  private NodeEnvironment environment() {
    return new ForwardingEnvironment(real) {
      @Override
      public Runnable schedule(long deadlineNanos, Runnable task) {
        timers.add(task);
        return () -> timers.remove(task);
      }
    };
  }

  /** Returns a storage that records calls and lets the test complete writes. */
  private RaftStorage storage() {
    return (RaftStorage)
        Proxy.newProxyInstance(
            RaftStorage.class.getClassLoader(),
            new Class<?>[] {RaftStorage.class},
            (self, method, arguments) -> {
              if (method.getName().equals("logBytes")) {
                return 0L; // read only for metrics
              } else if (method.getName().equals("onlyHandsOver")) {
                return onlyHandsOver;
              }
              calls.add(method.getName());
              if (method.getName().equals("onRoom")) {
                room = (RaftStorage.RoomListener) arguments[0];
              }
              if (storageThrows != null) {
                throw storageThrows;
              }
              if (method.getName().equals("waitNoLonger") && !open.isEmpty()) {
                open.remove().completed(new IOException("closed while waiting for disk space"));
              }
              if (arguments != null && arguments[arguments.length - 1] instanceof Completion done) {
                if (completesAtOnce) {
                  done.completed(null);
                } else {
                  open.add(done);
                }
              }
              return null;
            });
  }

  private final class Recorder implements LogWriter.Listener {
    @Override
    public void compacted(long index) {
      throw new AssertionError("unexpected compaction");
    }

    @Override
    public void durable(long write) {
      heard.add("durable " + write);
    }

    @Override
    public void writeFailed(long write, IOException cause) {
      heard.add("failed " + write);
    }

    @Override
    public void room(boolean available) {}
  }

  private void runAll() {
    for (int turns = 0; !executor.isEmpty(); turns++) {
      assertThat(turns).as("iterations before the writer becomes idle").isLessThan(1_000);
      executor.remove().run();
    }
  }

  private void write(long number) {
    writer.saveBallot(number, Ballot.NONE);
    writer.wake();
    runAll();
  }

  @Test
  void aTimerThatRingsBehindTheEndFindsAWriterThatIsStill() {
    write(1);
    open.remove().completed(null);
    runAll();
    Runnable idle = timers.get(0);
    writer.close(() -> heard.add("closed"));
    runAll();
    assertThat(heard).endsWith("closed");
    assertThat(timers).as("cancelled").isEmpty();

    idle.run(); // fires despite the cancellation

    runAll();
    assertThat(writer.isStill()).isTrue();
    assertThat(calls).endsWith("close");
  }

  @Test
  void aStorageThatOnlyHandsOverNeedsAThreadOfTheLogOnlyToClose() {
    onlyHandsOver = true;
    writer = writer();

    writer.saveBallot(1, Ballot.NONE);
    writer.saveBallot(2, Ballot.NONE);
    writer.goOn();
    open.remove().completed(null);
    assertThat(executor).isEmpty();

    writer.close(() -> heard.add("closed"));
    open.remove().completed(null);
    writer.goOn();
    assertThat(heard).containsExactly("durable 1", "durable 2");
    runAll();
    assertThat(heard).endsWith("closed");
  }

  @Test
  void aTurnIsOneGroup() {
    writer.saveBallot(1, Ballot.NONE);
    writer.saveBallot(2, Ballot.NONE);
    writer.wake();

    executor.remove().run();
    open.remove().completed(null);

    assertThat(calls).containsOnlyOnce("saveBallot");
    assertThat(executor).as("the writer is requeued after one write").hasSize(1);
    runAll();
    assertThat(heard).containsExactly("durable 1");
    open.remove().completed(null);
    assertThat(heard).containsExactly("durable 1", "durable 2");
  }

  /**
   * A real disk completes synchronously, so no later wakeup arrives for entries queued after a term
   * and vote.
   */
  @Test
  void whatWaitsBehindAWriteThatCompletesAtOnceIsWrittenToo() {
    completesAtOnce = true;
    writer.saveBallot(1, Ballot.NONE);
    writer.append(2, EntryBatch.EMPTY);
    writer.wake();

    runAll();

    assertThat(heard).containsExactly("durable 1", "durable 2");
  }

  @Test
  void aStorageThatThrowsEndsTheLogWithItsTrueCause() {
    storageThrows = new OutOfMemoryError("direct buffer memory");

    write(1);
    storageThrows = null;
    writer.append(2, EntryBatch.EMPTY);
    writer.close(() -> heard.add("closed"));
    runAll();

    assertThat(heard)
        .containsExactly("crashed " + new OutOfMemoryError("direct buffer memory"), "closed");
    assertThat(calls).doesNotContain("append").endsWith("close");
    assertThat(writer.isStill()).isTrue();
  }

  @Test
  void aCompletionThatComesBehindAThrowSaysNothing() {
    write(1);
    storageThrows = new AssertionError("twice");
    Completion late = open.remove();
    writer.failed(storageThrows);
    storageThrows = null;

    late.completed(null);

    assertThat(heard).containsExactly("crashed java.lang.AssertionError: twice");
  }

  @Test
  void aWriteThatWaitsForRoomDoesNotHoldUpTheEnd() {
    write(1);
    assertThat(writer.isWriting()).isTrue();

    writer.close(() -> heard.add("closed"));
    runAll();

    assertThat(calls).contains("waitNoLonger").endsWith("close");
    assertThat(heard).containsExactly("failed 1", "closed");
  }

  @Test
  void aStorageThatThrowsWhenItIsClosedIsClosedAllTheSame() {
    writer.close(() -> heard.add("closed"));
    executor.add(
        () -> {
          storageThrows = null;
        });
    storageThrows = new StackOverflowError();
    runAll();
    runAll();

    assertThat(heard).contains("closed");
    assertThat(writer.isStill()).isTrue();
  }

  @Test
  void roomIsSoughtAgainAndAgainUntilThereIsSome() {
    room.room(new IOException("full"));
    for (int tries = 1; tries <= 2; tries++) {
      assertThat(timers).hasSize(1);
      timers.remove(0).run();
      runAll();
      assertThat(calls).filteredOn("seekRoom"::equals).hasSize(tries);
    }

    room.room(null);
    timers.remove(0).run();
    runAll();
    assertThat(timers).isEmpty();
  }
}
