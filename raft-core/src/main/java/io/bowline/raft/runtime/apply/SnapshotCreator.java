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
 * Takes snapshots (§7). The apply stage decides when, and captures state and sessions between two
 * batches; they are written on a stage of their own, one at a time. The log is compacted to the
 * older one of the two that are kept.
 */
final class SnapshotCreator {

  /** One that failed is tried again after this part of the log that lies between two. */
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

  /** How many there were at each index of which there is or was a snapshot; guarded by itself. */
  private final TreeMap<Long, Long> appliedAt = new TreeMap<>();

  /** With so many of them it is time for the next one. */
  private volatile long due;

  // Confined to the apply stage.
  private @Nullable MembershipAt membership;
  private EntryId last = EntryId.ZERO;
  private long lastTime;

  /** {@code compact} runs when the log may be needed less. */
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

  /** Once, at the start. */
  void begin() {
    metrics.setSnapshotBytes(foundBytes);
  }

  /**
   * Bytes of log between two. Each time a share of its own, so that not all members write at the
   * same index; and no fewer than a snapshot has, for what is written then is twice the log at
   * most.
   */
  private long interval(long snapshotBytes) {
    long least = Math.max(config.snapshotLogBytes(), snapshotBytes);
    return least + random.nextLong(least / 4 + 1);
  }

  /** Any thread, before the apply stage is woken: take one now; who asks hears what becomes. */
  void ask(Consumer<SnapshotOutcome> receiver) {
    asked.add(receiver);
  }

  boolean isAsked() {
    return !asked.isEmpty();
  }

  /** Apply stage: the state is what that snapshot holds. */
  void restored(SnapshotMeta meta) {
    membership = meta.membership();
    last = meta.last();
    lastTime = meta.replicatedTime();
  }

  /** Apply stage: so much more has had its effect. */
  void applied(EntryBatch batch) {
    for (MembershipAt entry : batch.memberships()) {
      membership = entry;
    }
    last = batch.last();
    lastTime = batch.lastTime();
    long sum = applied + batch.byteLength();
    applied = sum;
  }

  /** Apply stage, between two batches: takes one if it is time for it. */
  void takeIfDue(SessionTable sessions) {
    if (writing) {
      tellAsked(new NotTaken(Reason.IN_PROGRESS, "another snapshot is being written"));
    } else if (last.index() == 0) {
      tellAsked(new NotTaken(Reason.NOTHING_APPLIED, "no entry is applied yet"));
    } else if (isAsked() || applied >= due) {
      take(sessions);
    }
  }

  private void take(SessionTable sessions) {
    List<Consumer<SnapshotOutcome>> receivers = receivers();
    Applier.Captured state;
    try {
      state = source.capture();
    } catch (Exception | Error e) { // the machine is as it was, and the log stays
      tell(receivers, failed(e));
      return;
    } finally {
      UserCodeGuard.clean("the state machine's snapshot");
    }
    SnapshotMeta meta = meta();
    SessionSnapshot captured = sessions.capture();
    writing = true; // the stage takes each task in the end, and may have done it when it returns
    stage.execute(() -> write(meta, captured, state, receivers));
  }

  private SnapshotMeta meta() {
    Membership founding = storage.identity().founding().record();
    if (founding == null) {
      throw new IllegalStateException("entries are applied before the founding is complete");
    }
    MembershipAt newest = membership;
    return new SnapshotMeta(
        SnapshotId.draw(random),
        last,
        lastTime,
        founding,
        newest == null ? new MembershipAt(EntryId.ZERO, founding) : newest);
  }

  // ---- on the stage that takes its time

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
    tell(receivers, outcome); // only now: a receiver may ask for the next one at once
  }

  private void letGo(Applier.Captured state) {
    try {
      state.close();
    } catch (Throwable e) { // what was written is whole
      foreign.tell("a state that is not needed any more did not close", e);
    }
  }

  /** Only the snapshots that are there are asked about: the two that are kept, and those sent. */
  private void noteApplied(long index, long bytes) {
    Set<Long> asked = new TreeSet<>();
    synchronized (appliedAt) {
      appliedAt.put(index, bytes);
      for (EntryId there : files.kept()) {
        Long known = appliedAt.floorKey(there.index());
        if (known != null) {
          asked.add(known);
        }
      }
      appliedAt.keySet().retainAll(asked);
    }
  }

  /** How much log there is behind a snapshot of that index, as far as it came since the start. */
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
      return new NotTaken(Reason.CLOSED, "the node ends");
    }
    foreign.tell("no snapshot was written: it is tried again later", e);
    boolean isFull = e instanceof StorageException error && error.retryable();
    return new NotTaken(isFull ? Reason.DISK_FULL : Reason.FAILED, String.valueOf(e));
  }

  // ---- who has asked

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

  /** The node ends: who waits for one is told. */
  void stop() {
    tellAsked(new NotTaken(Reason.CLOSED, "the node is closed or has halted"));
  }

  boolean isStill() {
    return !writing;
  }
}
