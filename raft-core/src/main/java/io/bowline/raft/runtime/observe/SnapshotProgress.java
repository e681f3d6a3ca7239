package io.bowline.raft.runtime.observe;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.model.SnapshotWork;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots that a node writes, reads or sends now, and the newest one: for its status, and for
 * the log, which hears of what takes long every ten seconds. Safe from any thread.
 */
public final class SnapshotProgress {

  private static final long EVERY_NANOS = 10_000_000_000L;

  /** The newest snapshot; {@code tookNanos} is 0 where an earlier process took it. */
  public record Newest(long index, long bytes, long atNanos, long tookNanos) {}

  /** One of them, until {@link #end}. */
  public final class Work {
    private final Kind kind;
    private final @Nullable NodeId peer;
    private final long index;
    private final long total;
    private volatile long done; // one thread at a time writes it
    private long told;

    Work(Kind kind, @Nullable NodeId peer, long index, long total) {
      this.kind = kind;
      this.peer = peer;
      this.index = index;
      this.total = total;
    }

    /** Counts what is moved, before somebody else hears of it. */
    public SnapshotPace before(SnapshotPace next) {
      return bytes -> {
        long sum = done + bytes;
        done = sum;
        next.moved(bytes);
      };
    }

    /** A transfer is so far; with all of it, it is over. */
    public void reached(long bytes) {
      done = bytes;
      if (bytes < total) {
        works.add(this);
        tick();
      } else {
        end();
      }
    }

    public void end() {
      works.remove(this);
    }

    private SnapshotWork picture() {
      return new SnapshotWork(kind, peer, index, done, total);
    }

    private void tell() {
      long now = done;
      String what = "snapshot: " + kind.name().toLowerCase(Locale.ROOT);
      if (now == told && peer != null) {
        end(); // until the peer is heard again
      } else if (now == told) {
        log.warn(null, what + " has stood still for 10 s", "index", index, "done", now);
      } else {
        log.info(what, "index", index, "peer", peer, "done", now, "total", total);
      }
      told = now;
    }
  }

  private final NodeEnvironment environment;
  private final GuardedLogger log;
  private final NodeEventListener events;
  private final BiConsumer<RaftEvent.Kind, String> feed;
  private final CopyOnWriteArraySet<Work> works = new CopyOnWriteArraySet<>();
  private volatile @Nullable Newest newest;
  private Runnable cancel = () -> {};
  private boolean ticks;
  private boolean stopped;

  public SnapshotProgress(
      NodeEnvironment environment,
      NodeEventListener events,
      BiConsumer<RaftEvent.Kind, String> feed) {
    this.feed = feed;
    this.environment = environment;
    this.log = environment.log(SnapshotProgress.class);
    this.events = events;
  }

  /** It begins; {@code total} is 0 where nobody can say. */
  public Work begin(Kind kind, @Nullable NodeId peer, long index, long total) {
    Work begun = new Work(kind, peer, index, total);
    works.add(begun);
    tick();
    return begun;
  }

  private synchronized void tick() {
    if (!ticks && !stopped && !works.isEmpty()) {
      ticks = true;
      cancel =
          environment.schedule(
              environment.nanoTime() + EVERY_NANOS,
              () -> environment.executor(NodeEnvironment.Stage.BACKGROUND).execute(this::tell));
    }
  }

  private void tell() {
    works.forEach(Work::tell);
    synchronized (this) {
      ticks = false;
    }
    tick();
  }

  public void taken(long index, long bytes, long tookNanos) {
    newest = new Newest(index, bytes, environment.nanoTime(), tookNanos);
    events.snapshotTaken(index, bytes);
    feed.accept(RaftEvent.Kind.SNAPSHOT, "taken at index " + index + ", " + bytes + " bytes");
  }

  public void restored(long index, long bytes) {
    newest = new Newest(index, bytes, environment.nanoTime(), 0);
    events.stateRestored(index);
    feed.accept(RaftEvent.Kind.SNAPSHOT, "restored at index " + index + ", " + bytes + " bytes");
  }

  /** The newest snapshot; null if there is none. */
  public @Nullable Newest newest() {
    return newest;
  }

  /** All that is done now. */
  public List<SnapshotWork> underWay() {
    return works.stream().map(Work::picture).toList();
  }

  /** The node ends. */
  public synchronized void stop() {
    stopped = true;
    cancel.run();
  }
}
