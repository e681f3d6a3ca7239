package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryBatch.MembershipAt;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.SnapshotId;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.SnapshotOutcome.NotTaken;
import io.bowline.raft.model.SnapshotOutcome.Reason;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.observe.TimedEvent;
import io.bowline.raft.runtime.session.SessionSnapshot;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Takes snapshots (Raft paper, section 7). Two are retained, and the log is compacted up to the
 * older one.
 *
 * <p>Owned by the apply stage, which decides when a snapshot is due and captures the state and
 * sessions between batches. The {@code STATE} executor then writes the snapshot, one at a time.
 */
final class SnapshotCreator {

  /** A failed snapshot is retried after the configured snapshot interval divided by this number. */
  private static final int RETRY_INTERVAL_DIVISOR = 8;

  /** Limits the requests that accumulate while the state machine is stuck. */
  static final int MAX_REQUESTS = 256;

  private final SnapshotFiles files;
  private final Applier.Snapshots source;
  private final RaftStorage storage;
  private final NodeEnvironment environment;
  private final GuardedLogger log;
  private final UserCodeGuard guard;
  private final Executor stage;
  private final RandomGenerator random;
  private final RuntimeConfig config;
  private final SnapshotThrottle throttle;
  private final SnapshotProgress progress;
  private final Runnable compact;
  private final NodeMetrics metrics;
  private final long initialSnapshotBytes;
  private final Queue<Consumer<SnapshotOutcome>> requests = new LinkedBlockingQueue<>(MAX_REQUESTS);
  private volatile boolean writing;

  /** Completes when the last write that has started no longer uses the captured state. */
  private volatile CompletableFuture<@Nullable Void> writeEnded =
      CompletableFuture.completedFuture(null);

  /** Bytes of entries applied since the start, written by the apply stage. */
  private volatile long appliedBytes;

  /** The value of {@link #appliedBytes} at each snapshot index. Guarded by its own lock. */
  private final TreeMap<Long, Long> appliedBytesByIndex = new TreeMap<>();

  /** The value of {@link #appliedBytes} at which the next snapshot is due. */
  private volatile long dueAtBytes;

  // Confined to the apply stage.
  private @Nullable MembershipAt membership;
  private EntryId last = EntryId.ZERO;
  private long lastTime;

  /** Creates the instance. {@code compact} is called after each snapshot to compact the log. */
  SnapshotCreator(
      SnapshotFiles files,
      Applier.Snapshots source,
      RaftStorage storage,
      GuardedEnvironment environment,
      RuntimeConfig config,
      SnapshotThrottle throttle,
      SnapshotProgress progress,
      Runnable compact,
      NodeMetrics metrics) {
    this.files = files;
    this.source = source;
    this.storage = storage;
    this.environment = environment;
    this.log = environment.log(SnapshotCreator.class);
    this.guard = environment.guard();
    this.stage = environment.executor(NodeEnvironment.Stage.STATE);
    this.random = environment.random("snapshots");
    this.config = config;
    this.throttle = throttle;
    this.progress = progress;
    this.compact = compact;
    this.metrics = metrics;
    this.initialSnapshotBytes = files.newestBytes();
    this.dueAtBytes = interval(initialSnapshotBytes);
  }

  /** Publishes the size of the snapshot found at startup. */
  void publishInitialMetrics() {
    metrics.setSnapshotBytes(initialSnapshotBytes);
  }

  /**
   * Returns how many bytes of entries to apply before the next snapshot. This is at least the size
   * of the last snapshot, so snapshots at most double the bytes written to disk. Up to 25% jitter
   * keeps members from taking snapshots at the same index.
   */
  private long interval(long snapshotBytes) {
    long minimum = Math.max(config.snapshotLogBytes(), snapshotBytes);
    return minimum + random.nextLong(minimum / 4 + 1);
  }

  /** Requests a snapshot. The caller must then wake the apply stage. Thread-safe. */
  void request(Consumer<SnapshotOutcome> receiver) {
    if (!requests.offer(receiver)) {
      receiver.accept(
          new NotTaken(
              Reason.IN_PROGRESS,
              MAX_REQUESTS + " snapshot requests are already waiting for the state machine"));
    }
  }

  boolean isRequested() {
    return !requests.isEmpty();
  }

  /**
   * Updates the last applied entry and the membership to those of a snapshot that was just
   * restored.
   */
  void onRestored(SnapshotMeta meta) {
    membership = meta.membership();
    last = meta.last();
    lastTime = meta.replicatedTime();
  }

  /**
   * Records an applied batch: remembers its last entry, and counts its bytes towards the next
   * snapshot.
   */
  void onApplied(EntryBatch batch) {
    for (MembershipAt entry : batch.memberships()) {
      membership = entry;
    }
    last = batch.last();
    lastTime = batch.lastTime();
    long sum = appliedBytes + batch.byteLength();
    appliedBytes = sum;
  }

  /** Takes a snapshot if one is due or requested. Called between batches. */
  void takeIfDue(SessionTable sessions) {
    if (writing) {
      completeRequests(new NotTaken(Reason.IN_PROGRESS, "another snapshot is being written"));
    } else if (last.index() == 0) {
      completeRequests(new NotTaken(Reason.NOTHING_APPLIED, "no entry has been applied yet"));
    } else if (isRequested() || appliedBytes >= dueAtBytes) {
      take(sessions);
    }
  }

  private void take(SessionTable sessions) {
    List<Consumer<SnapshotOutcome>> receivers = drainRequests();
    Applier.Captured state;
    try {
      state = source.capture();
    } catch (Exception | Error e) { // not fatal: the state and the log are unchanged
      notifyReceivers(receivers, onFailure(e));
      return;
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's snapshot");
    }
    SnapshotMeta meta = meta();
    SessionSnapshot captured = sessions.capture();
    writing = true; // set first, because the task may finish before execute() returns
    stage.execute(() -> write(meta, captured, state, receivers));
  }

  private SnapshotMeta meta() {
    Membership bootstrapMembership = storage.identity().founding().record();
    if (bootstrapMembership == null) {
      throw new IllegalStateException("entries were applied before bootstrap completed");
    }
    MembershipAt newest = membership;
    return new SnapshotMeta(
        SnapshotId.draw(random),
        last,
        lastTime,
        bootstrapMembership,
        newest == null ? new MembershipAt(EntryId.ZERO, bootstrapMembership) : newest);
  }

  // ---- on the STATE executor

  private void write(
      SnapshotMeta meta,
      SessionSnapshot sessions,
      Applier.Captured state,
      List<Consumer<SnapshotOutcome>> receivers) {
    long started = environment.nanoTime();
    long bytesAtStart = appliedBytes;
    TimedEvent event = metrics.begin(TimedEvent.Kind.SNAPSHOT);
    SnapshotCompression compression = config.compression();
    SnapshotProgress.Operation work = progress.begin(Kind.TAKING, null, meta.last().index(), 0);
    CompletableFuture<@Nullable Void> ended = new CompletableFuture<>();
    writeEnded = ended;
    SnapshotOutcome outcome;
    try (SnapshotWriter writer = files.create(meta, work.tracking(throttle))) {
      throttle.requireRunning(); // a close that began earlier does not wait for this write
      sessions.writeTo(writer.sessions());
      try (OutputStream out = compression.compress(writer.state(compression.code()))) {
        state.writeTo(out);
      }
      writer.publish();
      event.end(meta.last().index(), writer.bytes());
      dueAtBytes = bytesAtStart + interval(writer.bytes());
      recordAppliedBytes(meta.last().index(), bytesAtStart);
      onTaken(meta, writer.bytes(), environment.nanoTime() - started);
      outcome = new SnapshotOutcome.Taken(meta.last().index(), writer.bytes());
    } catch (Throwable e) {
      outcome = onFailure(e);
    } finally {
      closeQuietly(state);
      UserCodeGuard.clearInterrupt("the state machine's snapshot");
      work.end();
      writing = false;
      ended.complete(null);
    }
    // Notify the requesters last, because one of them may immediately request another snapshot.
    notifyReceivers(receivers, outcome);
  }

  private void closeQuietly(Applier.Captured state) {
    try {
      state.close();
    } catch (Throwable e) { // does not affect the written snapshot
      guard.reportFailure("failed to close the captured state after a snapshot", e);
    }
  }

  /**
   * Remembers how many bytes of entries had been applied when the snapshot at this index was taken,
   * and forgets the values of deleted snapshots.
   */
  private void recordAppliedBytes(long index, long bytes) {
    Set<Long> retained = new TreeSet<>();
    synchronized (appliedBytesByIndex) {
      appliedBytesByIndex.put(index, bytes);
      for (EntryId snapshot : files.kept()) {
        Long known = appliedBytesByIndex.floorKey(snapshot.index());
        if (known != null) {
          retained.add(known);
        }
      }
      appliedBytesByIndex.keySet().retainAll(retained);
    }
  }

  /**
   * The bytes of entries applied after the snapshot at this index, counting only those since
   * startup.
   */
  long logBytesAfter(long index) {
    synchronized (appliedBytesByIndex) {
      Map.Entry<Long, Long> at = appliedBytesByIndex.floorEntry(index);
      if (at != null) {
        appliedBytesByIndex.headMap(at.getKey()).clear();
      }
      return appliedBytes - (at == null ? 0 : at.getValue());
    }
  }

  private void onTaken(SnapshotMeta meta, long bytes, long nanos) {
    progress.onTaken(meta.last().index(), bytes, nanos);
    metrics.recordSnapshot(meta.last().index(), bytes, nanos);
    log.info("snapshot taken", "index", meta.last(), "bytes", bytes, "millis", nanos / 1_000_000);
    compact.run();
  }

  private NotTaken onFailure(Throwable e) {
    dueAtBytes = appliedBytes + config.snapshotLogBytes() / RETRY_INTERVAL_DIVISOR;
    if (throttle.isStopped()) {
      return new NotTaken(Reason.CLOSED, "the node is stopping");
    }
    guard.reportFailure("failed to write a snapshot; will retry later", e);
    boolean isFull = e instanceof StorageException error && error.retryable();
    return new NotTaken(isFull ? Reason.DISK_FULL : Reason.FAILED, String.valueOf(e));
  }

  // ---- snapshot requests

  private List<Consumer<SnapshotOutcome>> drainRequests() {
    List<Consumer<SnapshotOutcome>> all = new ArrayList<>();
    for (var next = requests.poll(); next != null; next = requests.poll()) {
      all.add(next);
    }
    return all;
  }

  void completeRequests(SnapshotOutcome outcome) {
    if (isRequested()) {
      notifyReceivers(drainRequests(), outcome);
    }
  }

  private static void notifyReceivers(
      List<Consumer<SnapshotOutcome>> receivers, SnapshotOutcome outcome) {
    receivers.forEach(receiver -> receiver.accept(outcome));
  }

  /** Fails the pending requests because the node is stopping. */
  void stop() {
    completeRequests(new NotTaken(Reason.CLOSED, "the node is closed or has halted"));
  }

  boolean isIdle() {
    return !writing;
  }

  /** Runs the action once no snapshot write is executing user code. Thread-safe. */
  void afterWrite(Runnable action) {
    var unused = writeEnded.thenRun(action);
  }
}
