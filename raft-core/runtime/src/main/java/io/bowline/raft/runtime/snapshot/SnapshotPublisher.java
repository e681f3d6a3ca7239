package io.bowline.raft.runtime.snapshot;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.logging.SnapshotCheckReport;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.NotTaken;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.exec.ExceptionRedactor;
import io.bowline.raft.runtime.exec.FailureTracker;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment.Stage;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.observe.TimedEvent;
import io.bowline.raft.runtime.session.SessionSnapshot;
import io.bowline.raft.runtime.snapshot.SnapshotDatabase.SyncFailure;
import io.bowline.raft.runtime.snapshot.SnapshotPolicy.Kind;
import io.bowline.raft.runtime.snapshot.SnapshotPolicy.Plan;
import io.bowline.raft.runtime.state.Applier;
import io.bowline.raft.runtime.state.StateContext;
import io.bowline.raft.runtime.state.UnstoredEntries;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Turns a captured state into a snapshot file, on the `STATE` executor. Each [Job]:
///
/// 1. waits until the log has stored its entries (durability.md rule O5);
/// 2. syncs the database, if the state machine has one;
/// 3. writes, verifies and publishes the file;
/// 4. compacts the log as far as its plan allows;
/// 5. closes the captured view, and leaves its [Result] for the apply stage.
///
/// Later commands could change a view that is not isolated, so the apply stage
/// [writes][Job#isolate] it before these steps. Its file keeps the temporary name, which no restart
/// reads, until step 3.
///
/// No later step waits for the apply stage, which may itself be waiting for disk space.
/// Thread-safe.
public final class SnapshotPublisher {
  /// A state up to this size waits for its job on the heap. That takes no more memory than the
  /// buffer of an open file, and a slow disk cannot hold up the commands.
  private static final int MAX_HELD_BYTES = 256 << 10;

  /// The parts of one snapshot, captured between two batches.
  ///
  /// @param sync null if the state machine cannot sync
  /// @param contents null for a metadata snapshot
  record Capture(SnapshotMeta meta, @Nullable Callable<?> sync, @Nullable Contents contents) {}

  record Contents(SessionSnapshot sessions, Applier.Captured state) {}

  /// How a job ended.
  ///
  /// @param bytes the size of the snapshot, or after a failure the best estimate of it
  record Result(SnapshotOutcome outcome, long bytes, long startNanos, long endNanos) {}

  private final SnapshotFiles files;
  private final GuardedEnvironment environment;
  private final GuardedLogger log;
  private final SnapshotCompression compression;
  private final SnapshotThrottle throttle;
  private final SnapshotProgress progress;
  private final UnstoredEntries unstored;
  private final SnapshotDatabase database;
  private final BiConsumer<Long, Boolean> compact;
  private final NodeMetrics metrics;

  SnapshotPublisher(StateContext context, SnapshotFiles files, SnapshotDatabase database) {
    this.files = files;
    this.environment = context.environment();
    this.log = SnapshotCreator.logger(environment);
    this.compression = context.config().compression();
    this.throttle = context.throttle();
    this.progress = context.progress();
    this.unstored = context.unstored();
    this.database = database;
    this.compact = context.compact();
    this.metrics = context.metrics();
  }

  /// Shows the newest snapshot in the status and the metrics.
  synchronized void reportNewest() {
    List<EntryId> kept = files.kept();
    long index = kept.isEmpty() ? 0 : kept.getFirst().index();
    long bytes = kept.isEmpty() ? 0 : files.bytesOf(kept.getFirst());
    boolean changesIndex = index > 0 || progress.newest() != null;
    progress.setNewest(index, bytes);
    if (!throttle.isStopped()) { // a stopped node may have closed its metrics sink
      metrics.setSnapshotBytes(bytes);
      if (changesIndex) { // the series is absent until the first snapshot
        metrics.setSnapshotIndex(index);
      }
    }
  }

  /// Deletes the unread full snapshots up to this synced index, and the log that they pinned.
  public void release(long index) {
    compact.accept(index, true);
    files.discardFull(index + 1);
    reportNewest();
  }

  /// Replaces the newest snapshot by its own metadata, if the database is synced up to it. Unlike a
  /// new snapshot, this need not wait for the log. No job may be writing.
  public void reduceNewestToMetadata(long syncedIndex) {
    try {
      SnapshotMeta newest = files.newest();
      if (newest != null && newest.last().index() == syncedIndex) {
        files.publishMetadata(newest, /* replacesFull= */ true);
        release(syncedIndex);
      }
    } catch (StorageException e) {
      onFailure(Work.SNAPSHOT, e, false);
    }
  }

  /// Reports a failed capture or write, which leaves the state and the log unchanged.
  NotTaken onFailure(Work failed, Throwable e, boolean wasAbandoned) {
    if (e instanceof SyncFailure) { // the database has reported it
      return new NotTaken(Reason.FAILED, String.valueOf(e.getMessage()));
    } else if (throttle.isStopped()) {
      return new NotTaken(Reason.CLOSED, "the node is stopping");
    } else if (wasAbandoned) {
      return new NotTaken(Reason.IN_PROGRESS, "the node is restoring the leader's newer snapshot");
    }
    String detail = ExceptionRedactor.redactUnlessIo(e);
    environment.guard().failures().record(failed, detail);
    environment.guard().reportFailure("failed to write a snapshot; will retry later", e);
    boolean isFull = e instanceof StorageException error && error.retryable();
    return new NotTaken(isFull ? Reason.DISK_FULL : Reason.FAILED, detail);
  }

  /// The writing of one snapshot.
  final class Job {
    private final Plan plan;

    /// The name under which a failure appears in the node's status.
    private final Work reportedAs;

    /// The write, until a thread takes it. A finished job thus retains no captured state.
    private final AtomicReference<@Nullable Runnable> queuedWrite = new AtomicReference<>();

    /// Completes after the captured view is closed.
    private final CompletableFuture<Result> result = new CompletableFuture<>();

    private volatile boolean abandoned;

    // Owned by the apply stage until start(), and then by the thread that takes the write.
    private @Nullable SnapshotWriter writer;
    private @Nullable OutputStream stateSection;
    private SnapshotProgress.@Nullable Operation work;

    /// Whether the apply stage is the writer. It waits for no fsync and no rate limit.
    private boolean blocksCommands;

    /// How long the apply stage has written.
    private long pauseNanos;

    Job(Plan plan, Work reportedAs) {
      this.plan = plan;
      this.reportedAs = reportedAs;
    }

    Plan plan() {
      return plan;
    }

    boolean isDone() {
      return result.isDone();
    }

    /// Returns the result of a job that [#isDone].
    Result result() {
      return result.join();
    }

    /// The best known size of the snapshot, after a failure.
    long estimateBytes() {
      return Math.max(work == null ? 0 : work.size(), files.newestBytes());
    }

    /// Returns contents that later commands cannot change. If the view is not isolated, this writes
    /// and closes it, and the result holds only the bytes that are not in the file yet. Called by
    /// the apply stage. After an exception, the job is over and has left no file.
    Contents isolate(SnapshotMeta meta, Contents contents) throws Exception {
      if (contents.state().isIsolated()) {
        progress.setLastPauseNanos(0);
        return contents;
      }
      long started = environment.nanoTime();
      SnapshotProgress.Operation writing = beginWork();
      SpillingStream out = new SpillingStream(meta, contents.sessions());
      blocksCommands = true;
      try {
        writeState(contents.state(), new AbandonableStream(out));
        return new Contents(contents.sessions(), out.held::writeTo);
      } catch (Exception | Error e) {
        closeFile();
        throw e;
      } finally {
        closeQuietly(contents.state());
        blocksCommands = false;
        writing.end();
        pauseNanos = environment.nanoTime() - started;
        progress.setLastPauseNanos(pauseNanos);
        environment.guard().reportPause("snapshot()", started);
      }
    }

    private SnapshotProgress.Operation beginWork() {
      work = progress.begin(SnapshotWork.Kind.TAKING, null, plan.index(), 0);
      return work;
    }

    /// Queues the write. `onDone` runs on its thread, once [#isDone] is true. Called by the apply
    /// stage.
    void start(Capture capture, Consumer<SnapshotOutcome> onDone) {
      queuedWrite.set(() -> onDone.accept(write(capture)));
      unstored.afterStored(
          plan.index(), () -> environment.executor(Stage.STATE).execute(this::runQueuedWrite));
    }

    boolean awaitsLog() {
      return !unstored.isStored(plan.index());
    }

    private void runQueuedWrite() {
      Runnable write = queuedWrite.getAndSet(null);
      if (write != null) {
        write.run();
      }
    }

    /// Makes a queued or running write fail, and runs the action once its view is closed.
    void abandon(Runnable then) {
      abandoned = true;
      if (queuedWrite.get() != null) {
        // The write now fails at once, so it need not wait for the snapshots of other groups.
        environment.executor(Stage.APPLY).execute(this::runQueuedWrite);
      }
      var _ = result.thenRun(then);
    }

    private SnapshotOutcome write(Capture capture) {
      long index = capture.meta().last().index();
      Contents contents = capture.contents();
      long started = environment.nanoTime() - pauseNanos;
      TimedEvent event = metrics.begin(TimedEvent.Kind.SNAPSHOT);
      SnapshotProgress.Operation writing = beginWork();
      String name = "the state machine's " + (contents == null ? "sync" : "writeTo");
      BlockedCallDetector.Call call = environment.guard().watchSnapshotCall(name);
      SnapshotOutcome outcome = new NotTaken(Reason.FAILED, "the failure could not be reported");
      long bytes = 0;
      try {
        sync(capture);
        bytes =
            contents == null
                ? writeMetadata(capture.meta())
                : writeFile(capture.meta(), contents, writing);
        event.end(index, bytes);
        onTaken(capture.meta().last(), bytes, environment.nanoTime() - started);
        outcome = new SnapshotOutcome.Taken(index, bytes);
      } catch (SyncFailure e) {
        outcome = onFailure(reportedAs, e, abandoned);
      } catch (Throwable e) {
        bytes = estimateBytes();
        outcome = onFailure(reportedAs, e, abandoned);
      } finally {
        closeFile();
        if (contents != null) {
          closeQuietly(contents.state());
        }
        call.end();
        UserCodeGuard.clearInterrupt("the state machine's snapshot");
        writing.end();
        result.complete(new Result(outcome, bytes, started, environment.nanoTime()));
      }
      return outcome;
    }

    private void sync(Capture capture) throws Exception {
      Callable<?> task = capture.sync();
      if (task != null) {
        requireWanted();
        task.call();
      }
    }

    /// Publishes a metadata snapshot, and returns its size.
    private long writeMetadata(SnapshotMeta meta) throws IOException {
      requireWanted();
      boolean expires = plan.kind() == Kind.EXPIRING_METADATA;
      files.publishMetadata(meta, expires);
      if (expires) {
        files.discardFull(meta.last().index());
      }
      return files.bytesOf(meta.last());
    }

    /// Writes, verifies and publishes a full snapshot, and returns its size.
    private long writeFile(SnapshotMeta meta, Contents contents, SnapshotProgress.Operation writing)
        throws Exception {
      requireWanted();
      try (OutputStream out = openStateSection(meta, contents.sessions())) {
        stateSection = null; // this block closes it
        writeState(contents.state(), new AbandonableStream(out));
      }
      SnapshotWriter file = requireNonNull(writer);
      writing.restart(file.bytes());
      file.publish(plan.needsReadBack());
      return file.bytes();
    }

    /// Returns the stream for the state. The first call creates the file.
    private OutputStream openStateSection(SnapshotMeta meta, SessionSnapshot sessions)
        throws IOException {
      if (stateSection == null) {
        writer = files.create(meta, expectedBytes(), this::pace);
        if (blocksCommands) {
          writer.deferSync();
        }
        sessions.writeTo(writer.sessions());
        stateSection = compression.compress(writer.state(compression.code()));
      }
      return stateSection;
    }

    private void pace(int bytes) throws IOException {
      requireWanted();
      requireNonNull(work).tracking(blocksCommands ? SnapshotPace.FREE : throttle).moved(bytes);
    }

    /// Deletes the file unless it is published, and releases the buffers.
    private void closeFile() {
      if (writer != null) {
        writer.close();
      }
      OutputStream section = stateSection;
      if (section != null) {
        try {
          section.close(); // a compression may hold native memory
        } catch (Exception | Error _) {
          // The snapshot has already failed, and its file is closed.
        }
      }
      writer = null;
      stateSection = null;
    }

    private void writeState(Applier.Captured state, AbandonableStream out) throws Exception {
      SnapshotCheckReport check = SnapshotCheckReport.begin();
      try {
        state.writeTo(out);
        if (out.hasFailed) { // a PrintStream, for example, hides the exception
          throw new IOException("the state machine ignored a failed write to its snapshot");
        }
      } catch (Exception e) {
        // A storage error of the snapshot's own file passes through the state machine too.
        if (!out.hasFailed) {
          database.onCopyFailed(e);
        }
        throw e;
      } finally {
        FailureTracker failures = environment.guard().failures();
        check.end(
            () -> failures.clear(Work.SNAPSHOT_CHECK),
            problem -> failures.record(Work.SNAPSHOT_CHECK, problem));
      }
    }

    private void requireWanted() throws IOException {
      throttle.requireRunning();
      if (abandoned) {
        throw new IOException("the snapshot was abandoned for the leader's newer one");
      }
    }

    private void onTaken(EntryId at, long bytes, long nanos) {
      environment.guard().failures().clear(Work.SNAPSHOT);
      if (plan.kind().isFull()) {
        environment.guard().failures().clear(Work.PEER_SNAPSHOT);
      }
      progress.onTaken(at.index(), bytes, nanos);
      metrics.recordSnapshot(nanos);
      String what =
          plan.kind().isFull() ? "snapshot taken" : "database synced and metadata snapshot taken";
      log.info(what, "index", at, "bytes", bytes, "millis", nanos / 1_000_000);
      compact.accept(plan.compactTo(), plan.mayRetainLog());
    }

    /// Holds a small state on the heap, and moves a larger one to the file.
    private final class SpillingStream extends OutputStream {
      /// The bytes that follow those in the file.
      final ByteArrayOutputStream held = new ByteArrayOutputStream();

      private final SnapshotMeta meta;
      private final SessionSnapshot sessions;

      SpillingStream(SnapshotMeta meta, SessionSnapshot sessions) {
        this.meta = meta;
        this.sessions = sessions;
      }

      @Override
      public void write(int value) throws IOException {
        target(1).write(value);
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        target(length).write(bytes, offset, length);
      }

      private OutputStream target(int length) throws IOException {
        if (length <= MAX_HELD_BYTES - held.size()) {
          return held;
        }
        OutputStream file = openStateSection(meta, sessions);
        held.writeTo(file);
        held.reset();
        return file;
      }
    }

    /// Fails the first write after the snapshot is abandoned, even if no chunk is full yet.
    private final class AbandonableStream extends FilterOutputStream {
      boolean hasFailed;

      AbandonableStream(OutputStream out) {
        super(out);
      }

      @Override
      public void write(int value) throws IOException {
        try {
          requireWanted();
          out.write(value);
        } catch (IOException e) {
          throw noteFailure(e);
        }
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        try {
          requireWanted();
          out.write(bytes, offset, length);
        } catch (IOException e) {
          throw noteFailure(e);
        }
      }

      @Override
      public void flush() throws IOException {
        try {
          out.flush();
        } catch (IOException e) {
          throw noteFailure(e);
        }
      }

      @Override
      public void close() throws IOException {
        try {
          super.close();
        } catch (IOException e) {
          throw noteFailure(e);
        }
      }

      private IOException noteFailure(IOException e) {
        hasFailed = true;
        return e;
      }
    }
  }

  /// The free space that a full snapshot needs before it starts. A database estimates its size
  /// before compression, which says nothing about the size after. The [SnapshotWriter] checks the
  /// space again while it writes.
  private long expectedBytes() {
    OptionalLong estimate = progress.databaseBytes();
    if (estimate.isEmpty()) {
      return files.newestBytes();
    }
    return compression.code() == SnapshotCompression.NONE.code() ? estimate.getAsLong() : 0;
  }

  private void closeQuietly(Applier.Captured state) {
    try {
      state.close();
    } catch (Throwable e) { // does not affect the written snapshot
      environment.guard().reportFailure("failed to close the captured state after a snapshot", e);
    }
  }
}
