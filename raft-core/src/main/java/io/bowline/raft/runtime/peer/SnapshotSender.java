package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.Effect;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import java.io.IOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A leader's snapshots on their way to peers that need one. Each stays, and the log behind it, as
 * long as it is sent; one that nobody asked for lately is let go. Safe from any thread; blocks in
 * the disk.
 */
final class SnapshotSender {
  /** So long a member that is sent one may be silent. */
  static final long LATELY_NANOS = 30_000_000_000L;

  private static final long FIRST_PAUSE_NANOS = 10_000_000_000L;
  private static final int MOST_DOUBLINGS = 6;

  /** One that is open, and when it was read last. */
  private record Sending(SnapshotReader reader, SnapshotProgress.Work work, long usedAt) {}

  /** So often in a row it was given up; not before that time it is tried again. */
  private record GivenUp(int times, long retryAt) {}

  private final NodeId self;
  private final SnapshotFiles files;
  private final NodeEnvironment environment;
  private final SnapshotProgress board;
  private final Runnable take;
  private final Map<Peer, Sending> sending = new LinkedHashMap<>();
  private final Map<Peer, GivenUp> givenUp = new LinkedHashMap<>();
  private long askedAt;

  /** {@code take} has a snapshot taken, which is there some time later. */
  SnapshotSender(
      NodeId self,
      SnapshotFiles files,
      NodeEnvironment environment,
      SnapshotProgress board,
      Runnable take) {
    this.self = self;
    this.files = files;
    this.environment = environment;
    this.board = board;
    this.take = take;
    this.askedAt = environment.nanoTime() - FIRST_PAUSE_NANOS;
  }

  /**
   * The chunk that is asked for, or the first one of the newest; null if there is none now.
   *
   * @throws IOException if it cannot be read, or is not whole
   */
  synchronized Message.@Nullable SnapshotChunk part(Effect.SendSnapshot ask) throws IOException {
    boolean unused = letGoIdle();
    GivenUp failed = givenUp.get(ask.to());
    if (failed != null && environment.nanoTime() - failed.retryAt() < 0) {
      return null;
    }
    Sending before = sending.remove(ask.to());
    SnapshotReader reader = reader(before, ask);
    if (reader == null) {
      takeOne();
      return null;
    }
    long offset = offsetIn(reader, ask);
    Payload chunk = chunk(reader, offset);
    sending.put(ask.to(), new Sending(reader, work(before, reader, ask), environment.nanoTime()));
    return new Message.SnapshotChunk(
        self,
        ask.term(),
        ask.replication(),
        reader.meta().id(),
        reader.meta().last(),
        reader.bytes(),
        offset,
        chunk);
  }

  /** How far that peer is; over when it has all of it. */
  private SnapshotProgress.Work work(
      @Nullable Sending before, SnapshotReader reader, Effect.SendSnapshot ask) {
    SnapshotProgress.Work work =
        before != null && before.reader() == reader
            ? before.work()
            : board.begin(
                Kind.SENDING, ask.to().id(), reader.meta().last().index(), reader.bytes());
    work.reached(offsetIn(reader, ask));
    return work;
  }

  private @Nullable SnapshotReader reader(@Nullable Sending before, Effect.SendSnapshot ask) {
    if (before == null) {
      return open(ask);
    }
    SnapshotReader reader = before.reader();
    if (reader.meta().id().equals(ask.id()) && serves(reader, ask)) {
      return reader;
    }
    close(before);
    return open(ask);
  }

  /** The offset is of the snapshot that the peer names: another one may be shorter than that. */
  private static boolean serves(SnapshotReader reader, Effect.SendSnapshot ask) {
    return reader.meta().last().index() >= ask.atLeast() && offsetIn(reader, ask) <= reader.bytes();
  }

  private static long offsetIn(SnapshotReader reader, Effect.SendSnapshot ask) {
    return reader.meta().id().equals(ask.id()) ? ask.offset() : 0;
  }

  /** The one that the peer has begun to take, if it is still there; else the newest. */
  private @Nullable SnapshotReader open(Effect.SendSnapshot ask) {
    List<EntryId> kept = files.kept();
    for (int i = kept.size() - 1; i >= 0; i--) {
      SnapshotReader reader = open(kept.get(i));
      if (reader == null) {
        continue;
      }
      if ((i == 0 || reader.meta().id().equals(ask.id())) && serves(reader, ask)) {
        return reader;
      }
      close(reader);
    }
    return null;
  }

  private @Nullable SnapshotReader open(EntryId last) {
    try {
      return files.open(last, SnapshotPace.FREE);
    } catch (StorageException e) {
      if (!e.retryable()) {
        files.damaged(last);
      }
      return null;
    }
  }

  /** What rotted here counts for nothing from now on: the next part is another one's. */
  private Payload chunk(SnapshotReader reader, long offset) throws IOException {
    try {
      return reader.chunk(offset);
    } catch (IOException e) {
      files.damaged(reader.meta().last());
      close(reader);
      throw e;
    }
  }

  /** None that is whole holds what the peer needs. */
  private void takeOne() {
    long now = environment.nanoTime();
    if (now - askedAt >= FIRST_PAUSE_NANOS) {
      askedAt = now;
      take.run();
    }
  }

  /**
   * The log behind that index grows too long: a member that is sent a snapshot of it gets another
   * one, after a pause that doubles each time.
   *
   * @return that member; null if none is sent one
   */
  synchronized @Nullable NodeId letGo(long index) {
    boolean unused = letGoIdle();
    for (Map.Entry<Peer, Sending> one : sending.entrySet()) {
      SnapshotReader reader = one.getValue().reader();
      if (reader.meta().last().index() <= index) {
        Peer to = one.getKey();
        GivenUp before = givenUp.get(to);
        int times = before == null ? 0 : Math.min(before.times() + 1, MOST_DOUBLINGS);
        givenUp.put(to, new GivenUp(times, environment.nanoTime() + (FIRST_PAUSE_NANOS << times)));
        sending.remove(to);
        close(one.getValue());
        return to.id();
      }
    }
    return null;
  }

  /** A member that has not asked lately keeps nothing back; whether another one still does. */
  synchronized boolean letGoIdle() {
    long unusedSince = environment.nanoTime() - LATELY_NANOS;
    for (Iterator<Map.Entry<Peer, Sending>> all = sending.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<Peer, Sending> next = all.next();
      if (next.getValue().usedAt() - unusedSince <= 0) {
        all.remove();
        givenUp.remove(next.getKey());
        close(next.getValue());
      }
    }
    return !sending.isEmpty();
  }

  /** The node ends. */
  synchronized void close() {
    sending.values().forEach(SnapshotSender::close);
    sending.clear();
  }

  private static void close(Sending over) {
    over.work().end();
    close(over.reader());
  }

  private static void close(SnapshotReader reader) {
    try {
      reader.close();
    } catch (IOException e) {
      // it was only read: nothing depends on it
    }
  }
}
