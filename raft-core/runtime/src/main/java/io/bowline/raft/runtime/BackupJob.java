package io.bowline.raft.runtime;

import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.BackupOutcome.NotWritten;
import io.bowline.raft.model.BackupOutcome.Reason;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Takes a snapshot and writes it to a user's output stream as a backup.
///
/// The stream may block indefinitely, so it is written on a spare thread. At the deadline the
/// snapshot is closed without waiting for that thread, because an open snapshot prevents log
/// compaction.
///
/// Shared by that thread and the callback executor, under this object's lock.
final class BackupJob {
  private static final int STALL_SECONDS = 60;
  private static final int CHECK_SECONDS = 5;

  private record Progress(List<SnapshotWork> taking, long writes) {}

  private final GuardedEnvironment environment;
  private final Executor callbacks;
  private final SnapshotFiles files;
  private final SnapshotProgress snapshots;
  private final NodeLifecycle lifecycle;
  private final OutputStream sink;
  private final byte @Nullable [] head;
  private final Consumer<BackupOutcome> receiver;

  // Guarded by this.
  private Runnable cancelDeadline = () -> {};
  private @Nullable SnapshotReader reader;
  private long writes;
  private boolean completed;

  BackupJob(
      NodeSetup setup,
      SnapshotProgress snapshots,
      NodeLifecycle lifecycle,
      OutputStream sink,
      byte @Nullable [] head,
      Consumer<BackupOutcome> receiver) {
    this.head = head;
    this.environment = setup.environment();
    this.callbacks = environment.executor(Stage.CALLBACK);
    this.files = setup.storage().snapshots();
    this.snapshots = snapshots;
    this.lifecycle = lifecycle;
    this.sink = sink;
    this.receiver = receiver;
  }

  /// Starts the backup. `takeSnapshot` must answer on the callback executor.
  void start(OptionalLong timeoutNanos, Consumer<Consumer<SnapshotOutcome>> takeSnapshot) {
    timeoutNanos.ifPresentOrElse(this::scheduleTimeout, () -> checkProgress(progress(), 0));
    if (head == null) {
      takeSnapshot.accept(this::onSnapshotOutcome);
    } else {
      callbacks.execute(() -> startWriting(0));
    }
  }

  private void scheduleTimeout(long nanos) {
    NotWritten timedOut =
        new NotWritten(
            Reason.TIMED_OUT,
            "the backup was not written within "
                + nanos / 1_000_000
                + " ms: set a longer timeout with the within() method");
    schedule(nanos, () -> complete(timedOut));
  }

  /// Fails the backup if it has stood at `last` for too long, or else checks again later.
  private void checkProgress(Progress last, int idleSeconds) {
    Progress now = progress();
    int idle = now.equals(last) ? idleSeconds : 0;
    if (idle < STALL_SECONDS) {
      schedule(CHECK_SECONDS * 1_000_000_000L, () -> checkProgress(now, idle + CHECK_SECONDS));
    } else {
      complete(
          new NotWritten(
              Reason.TIMED_OUT,
              "the backup has made no progress for "
                  + STALL_SECONDS
                  + " s: check the output stream and the state machine's snapshot"));
    }
  }

  private synchronized Progress progress() {
    // Once this backup reads its snapshot, later snapshots are not its progress.
    List<SnapshotWork> taking =
        reader != null
            ? List.of()
            : snapshots.inProgress().stream()
                .filter(work -> work.kind() == SnapshotWork.Kind.TAKING)
                .toList();
    return new Progress(taking, writes);
  }

  private synchronized void schedule(long delayNanos, Runnable task) {
    if (!completed) {
      cancelDeadline =
          environment.schedule(environment.nanoTime() + delayNanos, () -> callbacks.execute(task));
    }
  }

  private void onSnapshotOutcome(SnapshotOutcome outcome) {
    switch (outcome) {
      case SnapshotOutcome.NotTaken failure -> {
        if (failure.reason() == SnapshotOutcome.Reason.FAILED
            || failure.reason() == SnapshotOutcome.Reason.DISK_FULL) {
          environment.guard().failures().record(Work.BACKUP, failure.detail());
        }
        complete(
            new NotWritten(
                failure.reason() == SnapshotOutcome.Reason.IN_PROGRESS
                    ? Reason.IN_PROGRESS
                    : Reason.NO_SNAPSHOT,
                "no snapshot could be taken (" + failure.reason() + "): " + failure.detail()));
      }
      case SnapshotOutcome.Taken taken -> startWriting(taken.index());
    }
  }

  private void startWriting(long minIndex) {
    try {
      environment
          .spareCallbackExecutor()
          .execute(() -> {
            BackupOutcome written = write(minIndex);
            callbacks.execute(() -> complete(written));
          });
    } catch (RuntimeException | Error e) {
      complete(
          new NotWritten(Reason.SINK_FAILED, "no thread is available to write the backup: " + e));
    }
  }

  /// Distinguishes a failure of the user's output stream from a failure to read the snapshot.
  private static final class SinkFailed extends IOException {
    private static final long serialVersionUID = 1L;

    SinkFailed(Throwable cause) {
      super("the backup's output stream threw " + cause, cause);
    }
  }

  private BackupOutcome write(long index) {
    try {
      SnapshotReader snapshot = open(index);
      if (snapshot == null) {
        return new NotWritten(Reason.NO_SNAPSHOT, "the snapshot is gone: start a new backup");
      }
      long bytes = BackupFormat.write(snapshot, part -> writeToSink(part, false));
      writeToSink(new byte[0], true);
      return new BackupOutcome.Written(snapshot.meta().last().index(), bytes);
    } catch (SinkFailed e) {
      return new NotWritten(Reason.SINK_FAILED, String.valueOf(e.getMessage()));
    } catch (IOException | RuntimeException | Error e) {
      return new NotWritten(Reason.UNREADABLE, e.toString());
    }
  }

  private @Nullable SnapshotReader open(long minIndex) throws IOException {
    for (EntryId last : files.keptFull()) {
      SnapshotReader opened = files.open(last, SnapshotPace.FREE);
      register(opened);
      if (head == null ? last.index() >= minIndex : BackupFormat.beginsWith(opened, head)) {
        return opened;
      }
      opened.close();
    }
    return null;
  }

  private void register(SnapshotReader opened) throws IOException {
    synchronized (this) {
      if (!completed) {
        reader = opened;
        return;
      }
    }
    opened.close();
    throw new IOException("the backup timed out");
  }

  private void writeToSink(byte[] part, boolean flushes) throws IOException {
    synchronized (this) {
      if (completed || lifecycle.isStopping()) {
        throw new IOException("the node has stopped or the backup timed out");
      }
      writes++;
    }
    try {
      sink.write(part);
      if (flushes) {
        sink.flush();
      }
    } catch (Exception | Error e) {
      throw new SinkFailed(e);
    } finally {
      UserCodeGuard.clearInterrupt("the backup sink");
    }
  }

  /// Completes the backup on the callback executor. Only the first call has an effect.
  private void complete(BackupOutcome outcome) {
    SnapshotReader open;
    synchronized (this) {
      if (completed) {
        return;
      }
      completed = true;
      cancelDeadline.run();
      open = reader;
    }
    // A failed sink or a timeout is the caller's concern, and says nothing about this replica.
    switch (outcome) {
      case BackupOutcome.Written _ -> environment.guard().failures().clear(Work.BACKUP);
      case NotWritten failure when failure.reason() == Reason.UNREADABLE ->
          environment.guard().failures().record(Work.BACKUP, failure.detail());
      case NotWritten _ -> {}
    }
    try {
      if (open != null) {
        open.close();
      }
    } catch (IOException e) {
      environment.guard().reportFailure("failed to close the snapshot after a backup", e);
    } finally {
      receiver.accept(outcome);
    }
  }
}
