package io.bowline.raft.runtime.log;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.runtime.exec.Actor;
import io.bowline.raft.runtime.exec.HaltHandler;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.WakeupTimer;
import io.bowline.raft.runtime.observe.NodeMetrics;
import io.bowline.raft.runtime.observe.TimedEvent;
import io.bowline.raft.storage.RaftStorage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The log stage: whatever waits is written together, with one fsync, and reported as one. Writes
 * are issued in the order of their numbers, one group at a time, so a ballot is durable before any
 * entry behind it is even issued (durability O1, O2). A turn is one group: other nodes' writers
 * have theirs between two.
 */
public final class LogWriter extends Actor {
  private static final long MAX_GROUP_BYTES = 8 << 20;
  private static final long SEEK_ROOM_NANOS = 200_000_000L;

  /** The state of the storage. */
  private enum State {
    RESTING,
    WRITING,
    /** A write failed or the storage threw: nothing is written any more (durability D-e). */
    FAILED,
    CLOSED
  }

  /** How far the end of the node is here. */
  private enum End {
    NOT_YET,
    WANTED,
    /** The storage knows, too: what waits for room there waits no longer. */
    TOLD
  }

  /** The raft stage, as it hears of writes. */
  public interface Listener {
    void durable(long write);

    void writeFailed(long write, IOException cause);

    void room(boolean available);

    /** Up to that index the log is no longer here. */
    void compacted(long index);
  }

  /** A ballot or entries. */
  private record Write(
      long number,
      @Nullable Ballot ballot,
      @Nullable EntryBatch entries,
      @Nullable SnapshotMeta snapshot) {}

  private final RaftStorage storage;
  private final Listener listener;
  private final HaltHandler node;
  private final boolean borrows;
  private final NodeEnvironment environment;
  private final NodeMetrics metrics;
  private final WakeupTimer idle;
  private final WakeupTimer roomSearch;
  private final ConcurrentLinkedQueue<Write> waiting = new ConcurrentLinkedQueue<>();
  private volatile long commitIndex;
  private volatile boolean lacksRoom;

  /** Entries up to there may go; 0 when there is nothing to do. */
  private final AtomicLong compactTo = new AtomicLong();

  private volatile End end = End.NOT_YET;
  private volatile Runnable whenClosed = () -> {};

  // Written by the log stage alone.
  private volatile State state = State.RESTING;
  private volatile long call; // the newest: a completion of an older one says nothing
  private long lastNumber;
  private TimedEvent fsync = TimedEvent.NONE;
  private long groupIndex;
  private long groupBytes;

  public LogWriter(
      RaftStorage storage,
      NodeEnvironment environment,
      Executor executor,
      long idleNanos,
      NodeMetrics metrics,
      Listener listener,
      HaltHandler node) {
    super(executor);
    this.storage = storage;
    this.borrows = environment.lendsThreads() && storage.onlyHandsOver();
    this.environment = environment;
    this.idle = new WakeupTimer(environment, idleNanos, this::wake);
    this.roomSearch = new WakeupTimer(environment, SEEK_ROOM_NANOS, this::wake);
    this.metrics = metrics;
    this.listener = listener;
    this.node = node;
    storage.onRoom(this::room);
    storage.onFailure(this::onSharedStorageFailed);
  }

  /** Any thread. A fence is reported as such, because repairing the disk would not help. */
  private void onSharedStorageFailed(IOException cause) {
    String fence = storage.identity().fence();
    if (fence == null) {
      listener.writeFailed(0, cause);
    } else {
      node.halt(fence, cause);
    }
  }

  /** From any thread: durability D-e, a disk that is full is no failed write; it is asked again. */
  private void room(@Nullable IOException lack) {
    lacksRoom = lack != null;
    listener.room(lack == null);
    seekRoomLater();
  }

  private void seekRoomLater() {
    if (lacksRoom && end == End.NOT_YET) {
      roomSearch.set();
    }
  }

  /** From the raft stage, in the order of numbers; {@link #goOn} follows at the end of its turn. */
  public void saveBallot(long write, Ballot ballot) {
    waiting.add(new Write(write, ballot, null, null));
  }

  public void append(long write, EntryBatch entries) {
    waiting.add(new Write(write, null, entries, null));
  }

  /** The log begins anew behind that snapshot. */
  public void beginBehind(long write, SnapshotMeta snapshot) {
    waiting.add(new Write(write, null, null, snapshot));
  }

  /**
   * Has it do what waits; from the raft stage or from a completion. Over a storage that only hands
   * over it borrows that thread, but not to close: that may block, and only the raft stage asks for
   * it.
   */
  public void goOn() {
    if (borrows && end == End.NOT_YET) {
      wakeHere();
    } else {
      wake();
    }
  }

  /** A hint for the next block header; only what is durable here (durability O5). */
  public void commitIndex(long index) {
    commitIndex = index;
  }

  /** From any thread: up to there a snapshot holds what the log does. */
  public void compact(long upTo) {
    compactTo.accumulateAndGet(upTo, Math::max);
    wake();
  }

  /** Whether a write is on its way to the disk; from any thread. */
  public boolean isWriting() {
    return state == State.WRITING;
  }

  /** The number of the newest call of the storage; from any thread. */
  public long issued() {
    return call;
  }

  /** Closes the storage when what waits is written, and says so. */
  public void close(Runnable whenClosed) {
    this.whenClosed = whenClosed;
    end = End.WANTED;
    wake();
  }

  @Override
  public boolean hasWork() {
    return switch (state) {
      case CLOSED -> false; // whatever is set late: a closed node is still
      case WRITING -> roomSearch.isDue() || end == End.WANTED;
      case RESTING, FAILED ->
          !waiting.isEmpty()
              || roomSearch.isDue()
              || idle.isDue()
              || compactTo.get() > 0
              || end != End.NOT_YET;
    };
  }

  @Override
  public void turn() {
    if (roomSearch.take() && end == End.NOT_YET) {
      storage.seekRoom();
      seekRoomLater(); // the storage tells of changes only
    }
    if (end == End.WANTED) {
      end = End.TOLD;
      storage.waitNoLonger();
    }
    if (state == State.RESTING || state == State.FAILED) {
      next();
    }
  }

  private void next() {
    if (state == State.FAILED) {
      waiting.clear();
    }
    Write first = waiting.poll();
    if (first != null) {
      write(first);
    } else if (end != End.NOT_YET) {
      closeStorage();
    } else if (compactTo.get() > 0) {
      compact();
    } else if (idle.take() && state == State.RESTING) {
      // durability D-c: the small block that proves the last one durable, when nothing is to be
      // written.
      issue(storage::idle, () -> {});
    }
  }

  /** Only when no write waits. */
  private void compact() {
    long upTo = compactTo.getAndSet(0);
    if (state == State.RESTING) {
      storage.compact(upTo);
      listener.compacted(storage.beginsBehind());
    }
  }

  private void closeStorage() {
    state = State.CLOSED;
    idle.cancel();
    roomSearch.cancel();
    try {
      storage.close();
    } finally {
      whenClosed.run();
    }
  }

  /** A ballot alone, or entries with those that wait behind them. */
  private void write(Write first) {
    long started = environment.nanoTime();
    lastNumber = first.number();
    fsync = metrics.begin(TimedEvent.Kind.FSYNC);
    groupIndex = 0;
    groupBytes = 0;
    Ballot ballot = first.ballot();
    if (ballot != null) {
      issue(done -> storage.saveBallot(ballot, done), () -> written(started));
      return;
    }
    SnapshotMeta snapshot = first.snapshot();
    if (snapshot != null) {
      issue(done -> storage.beginBehind(snapshot, done), () -> written(started));
      return;
    }
    List<EntryBatch> group = new ArrayList<>();
    long bytes = 0;
    for (EntryBatch next = first.entries(); next != null; next = nextOfGroup(bytes)) {
      bytes += next.byteLength();
      group.add(next);
      groupIndex = next.isEmpty() ? groupIndex : next.lastIndex();
    }

    groupBytes = bytes;
    metrics.countWrittenBytes(bytes);
    issue(done -> storage.append(group, commitIndex, done), () -> written(started));
  }

  /** Takes the entries that wait next, if they fit into a group that has so many bytes. */
  private @Nullable EntryBatch nextOfGroup(long bytes) {
    Write next = waiting.peek();
    EntryBatch entries = next == null ? null : next.entries();
    if (next == null || entries == null || bytes + entries.byteLength() > MAX_GROUP_BYTES) {
      return null;
    }
    waiting.remove();
    lastNumber = next.number();
    return entries;
  }

  private void written(long started) {
    fsync.end(groupIndex, groupBytes);
    metrics.recordFsync(environment.nanoTime() - started);
    metrics.setLogBytes(storage.logBytes());
    if (end == End.NOT_YET) {
      idle.set();
    }
    listener.durable(lastNumber);
  }

  /**
   * The storage answers once, by completing or by throwing: nothing is left under way by half. It
   * completes on this stage, within the call or in a task of its own.
   */
  private void issue(Consumer<Completion> write, Runnable durable) {
    long issued = nextCall();
    state = State.WRITING;
    write.accept(
        failure -> {
          if (issued != call) {
            return;
          }
          if (failure == null) {
            durable.run();
          } else {
            listener.writeFailed(lastNumber, failure);
          }
          state = failure == null ? State.RESTING : State.FAILED;
          goOn();
        });
  }

  private long nextCall() {
    long next = call + 1;
    call = next;
    return next;
  }

  /** What was issued is over, whether its completion still comes or not. */
  @Override
  public void failed(Throwable cause) {
    nextCall();
    state = state == State.CLOSED ? State.CLOSED : State.FAILED;
    node.halt(
        "the log stage threw "
            + cause
            + ": the files are kept as they were last durable; restart the process",
        cause);
  }
}
