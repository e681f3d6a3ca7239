package io.bowline.raft.runtime.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.runtime.exec.ForwardingEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.RealEnvironment;
import io.bowline.raft.runtime.observe.RecordedMetrics;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Tests the log stage's scheduling and shutdown against a fake storage that can fail.
class LogWriterTest {
  private static final long IDLE = 100;

  private static final Identity IDENTITY = anyIdentity();

  private final RealEnvironment real = new RealEnvironment("n1", null);
  private final ArrayDeque<Runnable> executor = new ArrayDeque<>();
  private final List<Runnable> timers = new ArrayList<>();
  private final List<String> events = new ArrayList<>();
  private final List<String> calls = new ArrayList<>();
  private final ArrayDeque<Completion> pendingWrites = new ArrayDeque<>();
  private @Nullable Error storageThrows;
  private boolean completesSynchronously;
  private boolean nonBlocking;
  private boolean expectsCompaction;
  private boolean hasIntactSnapshot = true;
  private boolean hasUnsavedLogEnd;
  private RaftStorage.DiskSpaceListener diskSpaceListener = _ -> {};

  private long electionTimeoutNanos = Long.MAX_VALUE; // so that no call counts as slow

  private LogWriter writer = writer();

  private static Identity anyIdentity() {
    try (RaftStorage storage = StorageFixture.bootstrap(new CrashDisk())) {
      return storage.identity();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private LogWriter writer() {
    LogWriter created =
        new LogWriter(
            storage(),
            () -> hasIntactSnapshot,
            environment(),
            executor::add,
            IDLE,
            electionTimeoutNanos,
            RecordedMetrics.reportingTo(new RecordedMetrics()),
            new Recorder(),
            (_, cause) -> events.add("crashed " + cause));
    created.start();
    return created;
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

  /// Returns a storage that records calls and lets the test complete writes.
  private RaftStorage storage() {
    return (RaftStorage)
        Proxy.newProxyInstance(
            RaftStorage.class.getClassLoader(),
            new Class<?>[] {RaftStorage.class},
            (_, method, arguments) -> {
              if (method.getName().equals("logBytes")) {
                return 0L; // read only for metrics
              } else if (method.getName().equals("compactedIndex")) {
                return 0L;
              } else if (method.getName().equals("isNonBlocking")) {
                return nonBlocking;
              } else if (method.getName().equals("identity")) {
                return IDENTITY;
              } else if (method.getName().equals("hasUnsavedLogEnd")) {
                return hasUnsavedLogEnd;
              }
              calls.add(method.getName());
              if (method.getName().equals("onDiskSpace")) {
                diskSpaceListener = (RaftStorage.DiskSpaceListener) arguments[0];
              }
              if (storageThrows != null) {
                throw storageThrows;
              }
              if (method.getName().equals("stopWaitingForSpace") && !pendingWrites.isEmpty()) {
                pendingWrites
                    .remove()
                    .completed(new IOException("closed while waiting for disk space"));
              }
              if (arguments != null && arguments[arguments.length - 1] instanceof Completion done) {
                if (completesSynchronously) {
                  done.completed(null);
                } else {
                  pendingWrites.add(done);
                }
              }
              return null;
            });
  }

  private final class Recorder implements LogWriter.Listener {
    @Override
    public void onCompacted(long index) {
      assertThat(expectsCompaction).as("a compaction is expected").isTrue();
      events.add("compacted");
    }

    @Override
    public void onDurable(long write) {
      events.add("durable " + write);
    }

    @Override
    public void onProgress() {
      events.add("progress");
    }

    @Override
    public void onWriteFailed(long write, IOException cause) {
      events.add("failed " + write);
    }

    @Override
    public void onDiskSpaceChanged(boolean available) {}
  }

  private void runAll() {
    for (int iterations = 0; !executor.isEmpty(); iterations++) {
      assertThat(iterations).as("iterations before the writer becomes idle").isLessThan(1_000);
      executor.remove().run();
    }
  }

  private void write(long number) {
    writer.saveTermAndVote(number, Ballot.NONE);
    writer.wake();
    runAll();
  }

  @Test
  void idleBlockThatMovesUpInAQueueWakesTheCoreOnlyIfItsWriteWaits() {
    electionTimeoutNanos = 0;
    writer = writer();
    writer.requestIdleCall();
    runAll();
    long before = writer.progress();

    writer.onQueueAdvanced();
    assertThat(writer.progress()).isGreaterThan(before);
    assertThat(events).isEmpty();

    writer.saveTermAndVote(1, new Ballot(1, StorageFixture.OTHER));
    writer.onQueueAdvanced();
    assertThat(events).containsExactly("progress");
  }

  @Test
  void waitingCompactionIsDroppedIfNoSnapshotStaysIntact() {
    write(1);
    writer.compact(5);
    hasIntactSnapshot = false;
    pendingWrites.remove().completed(null);
    runAll();
    assertThat(calls).doesNotContain("compact");

    hasIntactSnapshot = true;
    expectsCompaction = true;
    writer.compact(5);
    runAll();
    assertThat(calls).containsOnlyOnce("compact");
    assertThat(events).containsExactly("durable 1", "compacted");
  }

  /// Starts a writer whose storage has copied blocks, and fires its only timer.
  private void makeLogEndSaveDue() {
    hasUnsavedLogEnd = true;
    writer = writer();
    assertThat(timers).hasSize(1);
    calls.clear();
    timers.removeFirst().run();
  }

  @Test
  void dueLogEndSaveOvertakesQueuedWrites() {
    makeLogEndSaveDue();
    write(1);
    assertThat(calls).containsExactly("saveLogEnd");

    pendingWrites.remove().completed(null);
    runAll();
    assertThat(calls).containsExactly("saveLogEnd", "saveBallot");
  }

  @Test
  void closeCancelsALogEndSaveThatHasNotBegun() {
    makeLogEndSaveDue();
    writer.close(() -> {});
    runAll();

    assertThat(calls).containsExactly("stopWaitingForSpace", "close");
  }

  @Test
  void closeAwaitsALogEndSaveThatHasBegun() {
    makeLogEndSaveDue();
    runAll();
    Completion save = pendingWrites.remove();
    writer.close(() -> {});
    runAll();
    assertThat(calls).containsExactly("saveLogEnd", "stopWaitingForSpace");

    save.completed(null);
    runAll();
    assertThat(calls).endsWith("close");
    assertThat(timers).isEmpty();
  }

  @Test
  void timerThatFiresDuringAWriteCausesNoIdleWrite() {
    write(1);
    pendingWrites.remove().completed(null);
    write(2);

    timers.removeFirst().run();
    pendingWrites.remove().completed(null);
    runAll();
    assertThat(calls).doesNotContain("idle");

    timers.removeFirst().run();
    runAll();
    assertThat(calls).containsOnlyOnce("idle");
  }

  @Test
  void timerFiringAfterCloseLeavesWriterIdle() {
    write(1);
    pendingWrites.remove().completed(null);
    runAll();
    Runnable idle = timers.getFirst();
    writer.close(() -> events.add("closed"));
    runAll();
    assertThat(events).endsWith("closed");
    assertThat(timers).as("cancelled").isEmpty();

    idle.run(); // Simulate the idle timer firing although it was cancelled.

    runAll();
    assertThat(writer.isIdle()).isTrue();
    assertThat(calls).endsWith("close");
  }

  @Test
  void nonBlockingStorageUsesExecutorOnlyToClose() {
    nonBlocking = true;
    writer = writer();

    writer.saveTermAndVote(1, Ballot.NONE);
    writer.saveTermAndVote(2, Ballot.NONE);
    writer.startQueuedWrites();
    pendingWrites.remove().completed(null);
    assertThat(executor).isEmpty();

    writer.close(() -> events.add("closed"));
    pendingWrites.remove().completed(null);
    writer.startQueuedWrites();
    assertThat(events).containsExactly("durable 1", "durable 2");
    runAll();
    assertThat(events).endsWith("closed");
  }

  @Test
  void issuesOneWritePerIteration() {
    writer.saveTermAndVote(1, Ballot.NONE);
    writer.saveTermAndVote(2, Ballot.NONE);
    writer.wake();

    executor.remove().run();
    pendingWrites.remove().completed(null);

    assertThat(calls).containsOnlyOnce("saveBallot");
    assertThat(executor).as("the writer is requeued after one write").hasSize(1);
    runAll();
    assertThat(events).containsExactly("durable 1");
    pendingWrites.remove().completed(null);
    assertThat(events).containsExactly("durable 1", "durable 2");
  }

  /// A real disk completes a write before the call returns, so no later completion wakes the
  /// writer. After writing the term and vote, the writer must go on to the queued entries by
  /// itself.
  @Test
  void continuesWithQueuedWritesAfterSynchronousCompletion() {
    completesSynchronously = true;
    writer.saveTermAndVote(1, Ballot.NONE);
    writer.append(2, EntryBatch.EMPTY);
    writer.wake();

    runAll();

    assertThat(events).containsExactly("durable 1", "durable 2");
  }

  @Test
  void storageExceptionHaltsWithOriginalCause() {
    storageThrows = new OutOfMemoryError("direct buffer memory");

    write(1);
    storageThrows = null;
    writer.append(2, EntryBatch.EMPTY);
    writer.close(() -> events.add("closed"));
    runAll();

    assertThat(events)
        .containsExactly("crashed " + new OutOfMemoryError("direct buffer memory"), "closed");
    assertThat(calls).doesNotContain("append").endsWith("close");
    assertThat(writer.isIdle()).isTrue();
  }

  @Test
  void ignoresCompletionAfterFailure() {
    write(1);
    storageThrows = new AssertionError("twice");
    Completion late = pendingWrites.remove();
    writer.onFailure(storageThrows);
    storageThrows = null;

    late.completed(null);

    assertThat(events).containsExactly("crashed java.lang.AssertionError: twice");
  }

  @Test
  void writeWaitingForDiskSpaceDoesNotBlockClose() {
    write(1);
    assertThat(writer.isWriting()).isTrue();

    writer.close(() -> events.add("closed"));
    runAll();

    assertThat(calls).contains("stopWaitingForSpace").endsWith("close");
    assertThat(events).containsExactly("failed 1", "closed");
  }

  @Test
  void closeCompletesEvenIfStorageThrows() {
    writer.close(() -> events.add("closed"));
    executor.add(() -> {
      storageThrows = null;
    });
    storageThrows = new StackOverflowError();
    runAll();
    runAll();

    assertThat(events).contains("closed");
    assertThat(writer.isIdle()).isTrue();
  }

  @Test
  void pollsUntilDiskSpaceIsAvailable() {
    diskSpaceListener.diskSpaceChanged(new IOException("full"));
    for (int tries = 1; tries <= 2; tries++) {
      assertThat(timers).hasSize(1);
      timers.removeFirst().run();
      runAll();
      assertThat(calls).filteredOn("retryAllocation"::equals).hasSize(tries);
    }

    diskSpaceListener.diskSpaceChanged(null);
    timers.removeFirst().run();
    runAll();
    assertThat(timers).isEmpty();
  }
}
