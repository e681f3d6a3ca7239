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
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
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
  private static final int RETRIES = 8;

  private final SnapshotFiles files;
  private final Applier.Snapshots source;
  private final RaftStorage storage;
  private final NodeEnvironment environment;
  private final GuardedLogger log;
  private final UserCodeGuard foreign;
  private final Executor stage;
  private final RandomGenerator random;
  private final RuntimeConfig config;
  private final SnapshotThrottle pace;
  private final SnapshotProgress board;
  private final Runnable compact;
  private final NodeMetrics metrics;
  private final long foundBytes;
  private final ConcurrentLinkedQueue<Consumer<SnapshotOutcome>> asked =
      new ConcurrentLinkedQueue<>();
  private volatile boolean writing;

  /** Bytes of entries applied since the start, written by the apply stage. */
  private volatile long applied;

  /** The value of {@link #applied} at each snapshot index. Guarded by its own lock. */
  private final TreeMap<Long, Long> appliedAt = new TreeMap<>();

  /** The value of {@link #applied} at which the next snapshot is due. */
  private volatile long due;

  // Confined to the apply stage.
  private @Nullable MembershipAt membership;
  private EntryId last = EntryId.ZERO;
  private long lastTime;

  /** {@code compact} runs after each snapshot, to compact the log. */
  SnapshotCreator(
      SnapshotFiles files,
      Applier.Snapshots source,
      RaftStorage storage,
      GuardedEnvironment environment,
      RuntimeConfig config,
      SnapshotThrottle pace,
      SnapshotProgress board,
      Runnable compact,
      NodeMetrics metrics) {
    this.files = files;
    this.source = source;
    this.storage = storage;
    this.environment = environment;
    this.log = environment.log(SnapshotCreator.class);
    this.foreign = environment.foreign();
    this.stage = environment.executor(NodeEnvironment.Stage.STATE);
    this.random = environment.random("snapshots");
    this.config = config;
    this.pace = pace;
    this.board = board;
    this.compact = compact;
    this.metrics = metrics;
    this.foundBytes = files.newestBytes();
    this.due = interval(foundBytes);
  }

  /** Publishes the size of the snapshot found at startup. */
  void begin() {
    metrics.setSnapshotBytes(foundBytes);
  }

  /**
   * Returns the log bytes until the next snapshot. The interval is at least the snapshot's size,
   * which limits write amplification to a factor of two. Up to 25% jitter keeps members from taking
   * snapshots at the same index.
   */
  private long interval(long snapshotBytes) {
    long least = Math.max(config.snapshotLogBytes(), snapshotBytes);
    return least + random.nextLong(least / 4 + 1);
  }

  /** Requests a snapshot. The caller must then wake the apply stage. Thread-safe. */
  void ask(Consumer<SnapshotOutcome> receiver) {
    asked.add(receiver);
  }

  boolean isAsked() {
    return !asked.isEmpty();
  }

  /** Continues from the position of a restored snapshot. */
  void restored(SnapshotMeta meta) {
    membership = meta.membership();
    last = meta.last();
    lastTime = meta.replicatedTime();
  }

  /** Advances the position and the byte count past an applied batch. */
  void applied(EntryBatch batch) {
    for (MembershipAt entry : batch.memberships()) {
      membership = entry;
    }
    last = batch.last();
    lastTime = batch.lastTime();
    long sum = applied + batch.byteLength();
    applied = sum;
  }

  /** Takes a snapshot if one is due or requested. Called between batches. */
  void takeIfDue(SessionTable sessions) {
    if (writing) {
      tellAsked(new NotTaken(Reason.IN_PROGRESS, "another snapshot is being written"));
    } else if (last.index() == 0) {
      tellAsked(new NotTaken(Reason.NOTHING_APPLIED, "no entry has been applied yet"));
    } else if (isAsked() || applied >= due) {
      take(sessions);
    }
  }

  private void take(SessionTable sessions) {
    List<Consumer<SnapshotOutcome>> receivers = receivers();
    Applier.Captured state;
    try {
      state = source.capture();
    } catch (Exception | Error e) { // not fatal: the state and the log are unchanged
      tell(receivers, failed(e));
      return;
    } finally {
      UserCodeGuard.clean("the state machine's snapshot");
    }
    SnapshotMeta meta = meta();
    SessionSnapshot captured = sessions.capture();
    writing = true; // set first, because the task may finish before execute() returns
    stage.execute(() -> write(meta, captured, state, receivers));
  }

  private SnapshotMeta meta() {
    Membership founding = storage.identity().founding().record();
    if (founding == null) {
      throw new IllegalStateException("entries were applied before bootstrap completed");
    }
    MembershipAt newest = membership;
    return new SnapshotMeta(
        SnapshotId.draw(random),
        last,
        lastTime,
        founding,
        newest == null ? new MembershipAt(EntryId.ZERO, founding) : newest);
  }

  // ---- on the STATE executor

  private void write(
      SnapshotMeta meta,
      SessionSnapshot sessions,
      Applier.Captured state,
      List<Consumer<SnapshotOutcome>> receivers) {
    long started = environment.nanoTime();
    long begun = applied;
    TimedEvent writes = metrics.begin(TimedEvent.Kind.SNAPSHOT);
    SnapshotCompression compression = config.compression();
    SnapshotProgress.Work work = board.begin(Kind.TAKING, null, meta.last().index(), 0);
    SnapshotOutcome outcome;
    try (SnapshotWriter writer = files.create(meta, work.before(pace))) {
      sessions.writeTo(writer.sessions());
      try (OutputStream out = compression.compress(writer.state(compression.code()))) {
        state.writeTo(out);
      }
      writer.publish();
      writes.end(meta.last().index(), writer.bytes());
      due = begun + interval(writer.bytes());
      noteApplied(meta.last().index(), begun);
      taken(meta, writer.bytes(), environment.nanoTime() - started);
      outcome = new SnapshotOutcome.Taken(meta.last().index(), writer.bytes());
    } catch (Throwable e) {
      outcome = failed(e);
    } finally {
      letGo(state);
      UserCodeGuard.clean("the state machine's snapshot");
      work.end();
      writing = false;
    }
    tell(receivers, outcome); // last, because a receiver may request another snapshot
  }

  private void letGo(Applier.Captured state) {
    try {
      state.close();
    } catch (Throwable e) { // does not affect the written snapshot
      foreign.tell("failed to close the captured state after a snapshot", e);
    }
  }

  /** Records the byte count at a new snapshot, and drops the counts of deleted snapshots. */
  private void noteApplied(long index, long bytes) {
    Set<Long> retained = new TreeSet<>();
    synchronized (appliedAt) {
      appliedAt.put(index, bytes);
      for (EntryId there : files.kept()) {
        Long known = appliedAt.floorKey(there.index());
        if (known != null) {
          retained.add(known);
        }
      }
      appliedAt.keySet().retainAll(retained);
    }
  }

  /**
   * The bytes of entries applied after the snapshot at this index, counting only those since
   * startup.
   */
  long logBytesBehind(long index) {
    synchronized (appliedAt) {
      Map.Entry<Long, Long> at = appliedAt.floorEntry(index);
      if (at != null) {
        appliedAt.headMap(at.getKey()).clear();
      }
      return applied - (at == null ? 0 : at.getValue());
    }
  }

  private void taken(SnapshotMeta meta, long bytes, long nanos) {
    board.taken(meta.last().index(), bytes, nanos);
    metrics.recordSnapshot(meta.last().index(), bytes, nanos);
    log.info("snapshot taken", "index", meta.last(), "bytes", bytes, "millis", nanos / 1_000_000);
    compact.run();
  }

  private NotTaken failed(Throwable e) {
    due = applied + config.snapshotLogBytes() / RETRIES;
    if (pace.isOver()) {
      return new NotTaken(Reason.CLOSED, "the node is stopping");
    }
    foreign.tell("failed to write a snapshot; will retry later", e);
    boolean isFull = e instanceof StorageException error && error.retryable();
    return new NotTaken(isFull ? Reason.DISK_FULL : Reason.FAILED, String.valueOf(e));
  }

  // ---- snapshot requests

  private List<Consumer<SnapshotOutcome>> receivers() {
    List<Consumer<SnapshotOutcome>> all = new ArrayList<>();
    for (var next = asked.poll(); next != null; next = asked.poll()) {
      all.add(next);
    }
    return all;
  }

  private void tellAsked(SnapshotOutcome outcome) {
    if (isAsked()) {
      tell(receivers(), outcome);
    }
  }

  private static void tell(List<Consumer<SnapshotOutcome>> receivers, SnapshotOutcome outcome) {
    receivers.forEach(receiver -> receiver.accept(outcome));
  }

  /** Fails the pending requests because the node is stopping. */
  void stop() {
    tellAsked(new NotTaken(Reason.CLOSED, "the node is closed or has halted"));
  }

  boolean isStill() {
    return !writing;
  }
}
