package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.BlockedCallDetector;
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
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotWriter;
import java.io.FilterOutputStream;
import java.io.IOException;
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
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Takes snapshots (Raft paper, section 7). Two are retained, and the log is compacted up to the
 * older one.
 *
 * <p>Owned by the apply stage, which decides when a snapshot is due and captures the state and
 * sessions between batches. The {@code STATE} executor then writes the snapshot, one at a time. The
 * captured view may hold resources of the user's database, so a restore or a close first calls
 * {@link #abandonWrite}.
 */
final class SnapshotCreator {

  /** A failed snapshot is retried after the snapshot interval divided by this number. */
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
  private final Queue<Consumer<SnapshotOutcome>> requests = new LinkedBlockingQueue<>(MAX_REQUESTS);

  /** Whether a captured view is open. */
  private volatile boolean writing;

  /** Whether the write of the open view must fail. */
  private volatile boolean abandoned;

  /** The write of the open view, until a thread takes it. */
  private final AtomicReference<@Nullable Runnable> queuedWrite = new AtomicReference<>();

  /** Completes when the last captured view is closed. */
  private volatile CompletableFuture<@Nullable Void> viewClosed =
      CompletableFuture.completedFuture(null);

  /** Bytes of entries applied since the start, written by the apply stage. */
  private volatile long appliedBytes;

  /**
   * The value of {@link #appliedBytes} at each snapshot index, which is negative for a snapshot
   * that precedes the initial state. Guarded by its own lock.
   */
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
    this.dueAtBytes = interval(files.newestBytes());
  }

  /** Reports the newest snapshot in the status and the metrics, now and whenever it changes. */
  void startReporting() {
    files.watch(this::reportNewest);
    reportNewest();
  }

  private synchronized void reportNewest() {
    List<EntryId> kept = files.kept();
    long index = kept.isEmpty() ? 0 : kept.get(0).index();
    long bytes = kept.isEmpty() ? 0 : files.bytesOf(kept.get(0));
    boolean changesIndex = index > 0 || progress.newest() != null;
    progress.setNewest(index, bytes);
    if (!throttle.isStopped()) { // a stopped node may have closed its metrics sink
      metrics.setSnapshotBytes(bytes);
      if (changesIndex) { // the series is absent until the first snapshot
        metrics.setSnapshotIndex(index);
      }
    }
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
   * Continues from a state that was restored or that a durable state machine had kept. Its entries
   * were not applied by this process, but count towards the next snapshot all the same. Otherwise a
   * node that restarts often would never compact its log.
   */
  void onRestored(SnapshotMeta meta) {
    membership = meta.membership();
    last = meta.last();
    lastTime = meta.replicatedTime();
    List<EntryId> older = files.kept().stream().filter(at -> at.index() <= last.index()).toList();
    for (EntryId snapshot : older) {
      recordAppliedBytes(snapshot.index(), appliedBytes - logBytesUpToLast(snapshot.index()));
    }
    long base = older.isEmpty() ? 0 : older.get(0).index();
    long next = interval(older.isEmpty() ? 0 : files.bytesOf(older.get(0)));
    // A custom storage need not estimate sizes. Its log may already be too long.
    boolean isUnknown = base < last.index() && storage.bytesFrom(base + 1) == 0;
    dueAtBytes = appliedBytes + (isUnknown ? 0 : next - logBytesUpToLast(base));
  }

  /** Estimates the size of the entries after {@code index}, up to the last applied one. */
  private long logBytesUpToLast(long index) {
    return Math.max(0, storage.bytesFrom(index + 1) - storage.bytesFrom(last.index() + 1));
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
    SnapshotMeta meta = meta();
    SessionSnapshot captured = sessions.capture();
    long position = appliedBytes;
    abandoned = false;
    Applier.Captured state;
    try {
      state = source.capture();
    } catch (Exception | Error e) { // not fatal: the state and the log are unchanged
      notifyReceivers(receivers, onFailure(e, 0));
      return;
    } finally {
      UserCodeGuard.clearInterrupt("the state machine's snapshot");
    }
    writing = true;
    viewClosed = new CompletableFuture<>();
    queuedWrite.set(() -> write(meta, captured, state, position, receivers));
    stage.execute(this::runQueuedWrite);
  }

  private void runQueuedWrite() {
    Runnable write = queuedWrite.getAndSet(null);
    if (write != null) {
      write.run();
    }
  }

  /**
   * Makes a queued or running write fail, and runs the action once its view is closed. Called by
   * the apply stage, or after it has stopped.
   */
  void abandonWrite(Runnable then) {
    abandoned = true;
    if (queuedWrite.get() != null) {
      // The write now fails at once, so it need not wait for the snapshots of other groups.
      environment.executor(NodeEnvironment.Stage.APPLY).execute(this::runQueuedWrite);
    }
    var unused = viewClosed.thenRun(then);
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
      long position,
      List<Consumer<SnapshotOutcome>> receivers) {
    long started = environment.nanoTime();
    TimedEvent event = metrics.begin(TimedEvent.Kind.SNAPSHOT);
    SnapshotProgress.Operation work = progress.begin(Kind.TAKING, null, meta.last().index(), 0);
    CompletableFuture<@Nullable Void> closed = viewClosed;
    BlockedCallDetector.Call call = guard.watchSnapshotCall("the state machine's writeTo");
    SnapshotOutcome outcome;
    try {
      long bytes = writeFile(meta, sessions, state, work);
      event.end(meta.last().index(), bytes);
      dueAtBytes = position + interval(bytes);
      recordAppliedBytes(meta.last().index(), position);
      onTaken(meta, bytes, environment.nanoTime() - started);
      outcome = new SnapshotOutcome.Taken(meta.last().index(), bytes);
    } catch (Throwable e) {
      outcome = onFailure(e, work.size());
    } finally {
      closeQuietly(state);
      call.end();
      UserCodeGuard.clearInterrupt("the state machine's snapshot");
      work.end();
      writing = false;
      closed.complete(null);
    }
    // Notify the requesters last, because one of them may immediately request another snapshot.
    notifyReceivers(receivers, outcome);
  }

  /** Writes, verifies and publishes the snapshot, and returns its size. */
  private long writeFile(
      SnapshotMeta meta,
      SessionSnapshot sessions,
      Applier.Captured state,
      SnapshotProgress.Operation work)
      throws Exception {
    requireWanted();
    SnapshotPace pace =
        bytes -> {
          requireWanted();
          throttle.moved(bytes);
        };
    SnapshotCompression compression = config.compression();
    try (SnapshotWriter writer = files.create(meta, work.tracking(pace))) {
      sessions.writeTo(writer.sessions());
      try (OutputStream out = compression.compress(writer.state(compression.code()))) {
        state.writeTo(new AbandonableStream(out));
      }
      work.restart(writer.bytes());
      writer.publish();
      return writer.bytes();
    }
  }

  private void requireWanted() throws IOException {
    throttle.requireRunning();
    if (abandoned) {
      throw new IOException("the snapshot was abandoned for the leader's newer one");
    }
  }

  /** Fails the first write after the snapshot is abandoned, even if no chunk is full yet. */
  private final class AbandonableStream extends FilterOutputStream {
    AbandonableStream(OutputStream out) {
      super(out);
    }

    @Override
    public void write(int value) throws IOException {
      requireWanted();
      out.write(value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      requireWanted();
      out.write(bytes, offset, length);
    }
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

  /** The bytes of entries applied after the snapshot at this index. */
  long logBytesAfter(long index) {
    synchronized (appliedBytesByIndex) {
      Map.Entry<Long, Long> at = appliedBytesByIndex.floorEntry(index);
      return appliedBytes - (at == null ? 0 : at.getValue());
    }
  }

  private void onTaken(SnapshotMeta meta, long bytes, long nanos) {
    progress.onTaken(meta.last().index(), bytes, nanos);
    metrics.recordSnapshot(nanos);
    log.info("snapshot taken", "index", meta.last(), "bytes", bytes, "millis", nanos / 1_000_000);
    compact.run();
  }

  private NotTaken onFailure(Throwable e, long writtenBytes) {
    // The delay grows with the state, like the interval, because each attempt may write all of it.
    long size = Math.max(writtenBytes, files.newestBytes());
    dueAtBytes = appliedBytes + Math.max(config.snapshotLogBytes(), size) / RETRY_INTERVAL_DIVISOR;
    if (throttle.isStopped()) {
      return new NotTaken(Reason.CLOSED, "the node is stopping");
    } else if (abandoned) {
      return new NotTaken(Reason.IN_PROGRESS, "the node is restoring the leader's newer snapshot");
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
}
