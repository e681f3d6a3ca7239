package io.bowline.raft.runtime;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.BackupOutcome;
import io.bowline.raft.model.BackupOutcome.NotWritten;
import io.bowline.raft.model.BackupOutcome.Reason;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.OutputStream;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One backup: a snapshot that is taken now, and written to a sink. The sink is not ours and may
 * wait for ever, so it has a spare thread, and the deadline lets go of the snapshot without it: one
 * that is being read keeps the log from being compacted.
 */
public final class BackupJob {
  private final NodeRuntime node;
  private final GuardedEnvironment world;
  private final OutputStream sink;
  private final Consumer<BackupOutcome> receiver;

  // Guarded by this.
  private Runnable cancelDeadline = () -> {};
  private @Nullable SnapshotReader reader;
  private boolean isOver;

  private BackupJob(NodeRuntime node, OutputStream sink, Consumer<BackupOutcome> receiver) {
    this.node = node;
    this.world = node.setup().world();
    this.sink = sink;
    this.receiver = receiver;
  }

  /** Begins one; the receiver hears once, on the callback executor. Any thread. */
  public static void begin(
      NodeRuntime node, OutputStream sink, long timeoutNanos, Consumer<BackupOutcome> receiver) {
    BackupJob backup = new BackupJob(node, sink, receiver);
    backup.endWithin(timeoutNanos);
    node.snapshot(backup::taken);
  }

  private synchronized void endWithin(long nanos) {
    NotWritten late =
        new NotWritten(
            Reason.TIMED_OUT,
            "not written within " + nanos / 1_000_000 + " ms: give it more time by within()");
    cancelDeadline =
        world.schedule(world.nanoTime() + nanos, () -> node.callbacks().execute(() -> end(late)));
  }

  private void taken(SnapshotOutcome outcome) {
    if (!(outcome instanceof SnapshotOutcome.Taken)) {
      end(new NotWritten(Reason.NO_SNAPSHOT, outcome.toString()));
      return;
    }
    try {
      world
          .spareCallbacks()
          .execute(
              () -> {
                BackupOutcome written = write();
                node.callbacks().execute(() -> end(written));
              });
    } catch (RuntimeException e) {
      end(new NotWritten(Reason.SINK_FAILED, "no thread is left for the sink: " + e));
    }
  }

  /** Tells what the sink throws from what the disk does. */
  private static final class SinkFailed extends IOException {
    private static final long serialVersionUID = 1L;

    SinkFailed(Throwable cause) {
      super("the sink threw " + cause, cause);
    }
  }

  private BackupOutcome write() {
    try {
      SnapshotReader snapshot = open();
      long bytes = BackupFormat.write(snapshot, part -> give(part, false));
      give(new byte[0], true);
      return new BackupOutcome.Written(snapshot.meta().last().index(), bytes);
    } catch (SinkFailed e) {
      return new NotWritten(Reason.SINK_FAILED, String.valueOf(e.getMessage()));
    } catch (IOException | RuntimeException e) {
      return new NotWritten(Reason.UNREADABLE, e.toString());
    }
  }

  private SnapshotReader open() throws IOException {
    SnapshotFiles files = requireNonNull(node.setup().storage().snapshots());
    SnapshotReader opened = files.open(files.kept().get(0), SnapshotPace.FREE);
    synchronized (this) {
      if (!isOver) {
        reader = opened;
        return opened;
      }
    }
    opened.close();
    throw new IOException("its time is over");
  }

  private void give(byte[] part, boolean flushes) throws IOException {
    synchronized (this) {
      if (isOver || node.lifecycle().isStopping()) {
        throw new IOException("the node has ended, or the time is over");
      }
    }
    try {
      sink.write(part);
      if (flushes) {
        sink.flush();
      }
    } catch (Exception | Error e) {
      throw new SinkFailed(e);
    } finally {
      UserCodeGuard.clean("the sink of a backup");
    }
  }

  /** On the callback executor; the first one counts. */
  private void end(BackupOutcome outcome) {
    SnapshotReader open;
    synchronized (this) {
      if (isOver) {
        return;
      }
      isOver = true;
      cancelDeadline.run();
      open = reader;
    }
    try {
      if (open != null) {
        open.close();
      }
    } catch (IOException e) {
      world.foreign().tell("the snapshot of a backup does not close", e);
    } finally {
      receiver.accept(outcome);
    }
  }
}
