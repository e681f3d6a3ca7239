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
 * Reads snapshot chunks for the peers that a leader is catching up. An open transfer pins its
 * snapshot and the log after it, so idle transfers are closed.
 *
 * <p>Thread-safe. Methods block on disk I/O, so the Raft stage must not call them.
 */
final class SnapshotSender {
  /** A transfer is closed after this long without a chunk request. */
  static final long LATELY_NANOS = 30_000_000_000L;

  private static final long FIRST_PAUSE_NANOS = 10_000_000_000L;
  private static final int MOST_DOUBLINGS = 6;

  /** An open transfer and the time of its last read. */
  private record Sending(SnapshotReader reader, SnapshotProgress.Work work, long usedAt) {}

  /** The backoff after aborted transfers: how often it has doubled, and when it ends. */
  private record GivenUp(int times, long retryAt) {}

  private final NodeId self;
  private final SnapshotFiles files;
  private final NodeEnvironment environment;
  private final SnapshotProgress board;
  private final Runnable take;
  private final Map<Peer, Sending> sending = new LinkedHashMap<>();
  private final Map<Peer, GivenUp> givenUp = new LinkedHashMap<>();
  private long askedAt;

  /** {@code requestSnapshot} asks the apply stage to take a snapshot asynchronously. */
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
   * Reads the requested chunk, or the first chunk of the newest snapshot if the requested snapshot
   * is unusable. Returns null if nothing can be sent now.
   *
   * @throws IOException if the chunk is unreadable or corrupt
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

  /** Updates the transfer's progress, starting a new operation if the snapshot has changed. */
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

  /**
   * Whether the snapshot satisfies the request. The offset applies only to the snapshot that the
   * request names.
   */
  private static boolean serves(SnapshotReader reader, Effect.SendSnapshot ask) {
    return reader.meta().last().index() >= ask.atLeast() && offsetIn(reader, ask) <= reader.bytes();
  }

  private static long offsetIn(SnapshotReader reader, Effect.SendSnapshot ask) {
    return reader.meta().id().equals(ask.id()) ? ask.offset() : 0;
  }

  /**
   * Opens the snapshot that the peer has started to receive if it is still usable, otherwise the
   * newest.
   */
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

  /**
   * Reads a chunk. On failure, marks the snapshot as corrupt so that the next request uses another
   * one.
   */
  private Payload chunk(SnapshotReader reader, long offset) throws IOException {
    try {
      return reader.chunk(offset);
    } catch (IOException e) {
      files.damaged(reader.meta().last());
      close(reader);
      throw e;
    }
  }

  /**
   * Requests a snapshot, at most every ten seconds, because no intact one is recent enough for the
   * peer.
   */
  private void takeOne() {
    long now = environment.nanoTime();
    if (now - askedAt >= FIRST_PAUSE_NANOS) {
      askedAt = now;
      take.run();
    }
  }

  /**
   * Aborts one transfer of a snapshot at or below the index, because it pins too much log. The peer
   * is retried with exponential backoff.
   *
   * @return the peer, or null if there is no such transfer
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

  /** Closes idle transfers, and returns whether any transfer is still open. */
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

  /** Closes all transfers. */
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
      // Ignored: the file was only read, so no data can be lost.
    }
  }
}
