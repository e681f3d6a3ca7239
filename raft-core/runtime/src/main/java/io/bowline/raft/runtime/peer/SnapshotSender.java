package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.CoreStatus;
import io.bowline.raft.core.Effect;
import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.protocol.Message;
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

/// Reads snapshot chunks for a leader to send to lagging peers. An open transfer prevents the
/// deletion of its snapshot and of the log after it, so idle transfers are closed.
///
/// If the node keeps metadata snapshots, each transfer costs a new copy of the database. That copy
/// is requested only for a peer that answers, and is kept while the peer still needs it or the log
/// after it, so that an interrupted transfer can resume.
///
/// Thread-safe. Methods block on disk I/O, so the Raft stage must not call them.
final class SnapshotSender {
  /// A transfer is closed after this long without progress.
  static final long IDLE_TIMEOUT_NANOS = 30_000_000_000L;

  /// The idle timeout of a needed transfer that is costly to repeat, while the disk has space.
  static final long RESUME_TIMEOUT_NANOS = 600_000_000_000L;

  private static final long INITIAL_BACKOFF_NANOS = 10_000_000_000L;
  private static final int MAX_DOUBLINGS = 6;

  /// An open transfer.
  ///
  /// @param usedAt when the peer last advanced in the snapshot or in the pinned log
  /// @param offset where the chunk starts that was read last
  /// @param isSent whether the last chunk has been read
  /// @param matchIndex the peer's last known match index
  /// @param isNeeded whether the peer is known to lack the snapshot or the log that it pins
  private record OpenTransfer(
      SnapshotReader reader,
      SnapshotProgress.Operation work,
      long usedAt,
      long offset,
      boolean isSent,
      long matchIndex,
      boolean isNeeded) {}

  /// The backoff after aborted transfers: how often it has doubled, and when it ends.
  private record Backoff(int doublings, long retryAt) {}

  private final NodeId self;
  private final SnapshotFiles files;
  private final NodeEnvironment environment;
  private final SnapshotProgress progress;
  private final Runnable requestSnapshot;
  private final Map<Peer, OpenTransfer> transfers = new LinkedHashMap<>();
  private final Map<Peer, Backoff> backoffs = new LinkedHashMap<>();

  /// When each peer last asked for a snapshot that did not exist.
  private final Map<Peer, Long> unservedAt = new LinkedHashMap<>();

  private long lastSnapshotRequestNanos;

  /// The highest minimum index for which a snapshot was requested without delay.
  private long requestedMinSnapshotIndex;

  /// Creates the sender. It calls `requestSnapshot` to have a new snapshot taken asynchronously
  /// when no existing one can be sent.
  SnapshotSender(
      NodeId self,
      SnapshotFiles files,
      NodeEnvironment environment,
      SnapshotProgress progress,
      Runnable requestSnapshot) {
    this.self = self;
    this.files = files;
    this.environment = environment;
    this.progress = progress;
    this.requestSnapshot = requestSnapshot;
    this.lastSnapshotRequestNanos = environment.nanoTime() - INITIAL_BACKOFF_NANOS;
  }

  /// Reads the requested chunk, or the first chunk of the newest snapshot if the requested snapshot
  /// is unusable. Returns null if nothing can be sent now.
  ///
  /// @throws IOException if the chunk is unreadable or corrupt
  synchronized Message.@Nullable SnapshotChunk nextChunk(Effect.SendSnapshot request)
      throws IOException {
    var _ = closeIdleTransfers();
    Backoff failed = backoffs.get(request.to());
    if (failed != null && environment.nanoTime() - failed.retryAt() < 0) {
      return null;
    }
    OpenTransfer before = transfers.remove(request.to());
    SnapshotReader reader = reader(before, request);
    if (reader == null) {
      // The core tries once even for a peer that is down, and again only after the peer answers.
      boolean hasAnswered = unservedAt.put(request.to(), environment.nanoTime()) != null;
      if (request.minSnapshotIndex() > requestedMinSnapshotIndex && !progress.isTaking()) {
        // A new learner need not wait because another one has just had its snapshot.
        requestedMinSnapshotIndex = request.minSnapshotIndex();
        lastSnapshotRequestNanos = environment.nanoTime();
        requestSnapshot.run();
      } else if (hasAnswered || !hasMetadataSnapshot()) {
        requestNewSnapshot();
      }
      return null;
    }
    long offset = offsetIn(reader, request);
    Payload chunk = request.isProbe() ? Payload.EMPTY : chunk(reader, offset);
    unservedAt.remove(request.to());
    boolean isSent = offset + chunk.length() == reader.bytes();
    // A peer without room for the snapshot is sent the same chunk for ever. The empty chunk at the
    // end also repeats, but only while the peer verifies the file, which can take many minutes.
    long usedAt = environment.nanoTime();
    if (before != null
        && before.offset() == offset
        && offset < reader.bytes()
        && before.reader().meta().equals(reader.meta())) {
      usedAt = before.usedAt();
    }
    transfers.put(
        request.to(),
        new OpenTransfer(reader, work(before, reader, request), usedAt, offset, isSent, 0, true));
    return new Message.SnapshotChunk(
        self,
        request.term(),
        request.replication(),
        reader.meta().id(),
        reader.meta().last(),
        reader.bytes(),
        offset,
        chunk);
  }

  /// Updates the transfer progress that the node's status shows. Progress starts again if a
  /// different snapshot is now being sent to the peer.
  private SnapshotProgress.Operation work(
      @Nullable OpenTransfer before, SnapshotReader reader, Effect.SendSnapshot request) {
    SnapshotProgress.Operation work =
        before != null && before.reader() == reader
            ? before.work()
            : progress.begin(
                Kind.SENDING, request.to().id(), reader.meta().last().index(), reader.bytes());
    work.setTransferredBytes(offsetIn(reader, request));
    return work;
  }

  private @Nullable SnapshotReader reader(
      @Nullable OpenTransfer before, Effect.SendSnapshot request) {
    if (before == null) {
      return open(request);
    }
    SnapshotReader reader = before.reader();
    if (reader.meta().id().equals(request.id()) && satisfies(reader, request)) {
      return reader;
    }
    close(before);
    return open(request);
  }

  /// Whether the open snapshot can be used to serve the request. The requested byte offset is
  /// checked only if this is the snapshot that the request names, because any other is sent from
  /// its start.
  private static boolean satisfies(SnapshotReader reader, Effect.SendSnapshot request) {
    return !reader.isMetadataOnly()
        && reader.meta().last().index() >= request.atLeast()
        && offsetIn(reader, request) <= reader.bytes();
  }

  private static long offsetIn(SnapshotReader reader, Effect.SendSnapshot request) {
    return reader.meta().id().equals(request.id()) ? request.offset() : 0;
  }

  /// Opens the snapshot that the peer has started to receive if it is still usable, otherwise the
  /// newest full one.
  private @Nullable SnapshotReader open(Effect.SendSnapshot request) {
    List<EntryId> kept = files.keptFull();
    for (int i = kept.size() - 1; i >= 0; i--) {
      SnapshotReader reader = open(kept.get(i));
      if (reader == null) {
        continue;
      }
      if ((i == 0 || reader.meta().id().equals(request.id())) && satisfies(reader, request)) {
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
      if (CorruptFileException.caused(e)) {
        files.damaged(last);
      }
      return null;
    }
  }

  /// Reads a chunk. If it is corrupt, marks the snapshot so that the next request uses another one.
  private Payload chunk(SnapshotReader reader, long offset) throws IOException {
    try {
      return reader.chunk(offset);
    } catch (IOException e) {
      if (CorruptFileException.caused(e)) {
        files.damaged(reader.meta().last());
      } else {
        requestNewSnapshot(); // in case the read error persists
      }
      close(reader);
      throw e;
    }
  }

  /// Requests a snapshot, at most every ten seconds, because no intact one is recent enough for the
  /// peer.
  private void requestNewSnapshot() {
    long now = environment.nanoTime();
    if (now - lastSnapshotRequestNanos >= INITIAL_BACKOFF_NANOS) {
      lastSnapshotRequestNanos = now;
      requestSnapshot.run();
    }
  }

  /// Aborts one transfer of a snapshot at or below the index, because it keeps too much of the log
  /// from being compacted. Sending to that peer is retried with exponential backoff.
  ///
  /// @return the peer, or null if there is no such transfer
  synchronized @Nullable NodeId abortTransfer(long index) {
    var _ = closeIdleTransfers();
    for (Map.Entry<Peer, OpenTransfer> one : transfers.entrySet()) {
      SnapshotReader reader = one.getValue().reader();
      if (reader.meta().last().index() <= index) {
        Peer to = one.getKey();
        Backoff before = backoffs.get(to);
        int doublings = before == null ? 0 : Math.min(before.doublings() + 1, MAX_DOUBLINGS);
        backoffs.put(
            to,
            new Backoff(doublings, environment.nanoTime() + (INITIAL_BACKOFF_NANOS << doublings)));
        transfers.remove(to);
        close(one.getValue());
        return to.id();
      }
    }
    return null;
  }

  private boolean hasMetadataSnapshot() {
    return files.keptFull().size() < files.kept().size();
  }

  /// Notes which peers still need their transfers. The list is empty unless this node leads.
  synchronized void onReplicationStatus(List<CoreStatus.Replication> peers) {
    long retained = files.retainedFrom();
    transfers.replaceAll((to, open) -> {
      CoreStatus.Replication peer =
          peers.stream().filter(one -> one.to().equals(to)).findFirst().orElse(null);
      long match = peer == null ? 0 : peer.matchIndex();
      boolean isNeeded = peer != null && (!open.isSent() || match < retained);
      boolean isCatchingUp = isNeeded && open.isSent() && match > open.matchIndex();
      long usedAt = isCatchingUp ? environment.nanoTime() : open.usedAt();
      return new OpenTransfer(
          open.reader(), open.work(), usedAt, open.offset(), open.isSent(), match, isNeeded);
    });
  }

  /// Whether transfers outlive [#IDLE_TIMEOUT_NANOS] while their peers need them.
  synchronized boolean keepsNeededTransfers() {
    return !transfers.isEmpty() && hasMetadataSnapshot();
  }

  /// Closes idle transfers, and returns whether any transfer is still open.
  synchronized boolean closeIdleTransfers() {
    long now = environment.nanoTime();
    unservedAt.values().removeIf(at -> now - at >= IDLE_TIMEOUT_NANOS);
    for (Iterator<Map.Entry<Peer, OpenTransfer>> all = transfers.entrySet().iterator();
        all.hasNext(); ) {
      Map.Entry<Peer, OpenTransfer> next = all.next();
      long idle = now - next.getValue().usedAt();
      boolean isKept = next.getValue().isNeeded() && hasMetadataSnapshot();
      // A sent snapshot only pins log, which would fill the disk before any timeout.
      boolean isDispensable = next.getValue().isSent() || (isKept && idle >= IDLE_TIMEOUT_NANOS);
      boolean needsSpace = isDispensable && hasMetadataSnapshot() && files.freeBytes() == 0;
      if (needsSpace || idle >= (isKept ? RESUME_TIMEOUT_NANOS : IDLE_TIMEOUT_NANOS)) {
        all.remove();
        backoffs.remove(next.getKey());
        if (needsSpace) { // leaves time to delete the snapshot before the peer opens it again
          backoffs.put(next.getKey(), new Backoff(0, now + INITIAL_BACKOFF_NANOS));
        }
        close(next.getValue());
      }
    }
    return !transfers.isEmpty();
  }

  /// Closes all transfers.
  synchronized void close() {
    transfers.values().forEach(SnapshotSender::close);
    transfers.clear();
  }

  private static void close(OpenTransfer transfer) {
    transfer.work().end();
    close(transfer.reader());
  }

  private static void close(SnapshotReader reader) {
    try {
      reader.close();
    } catch (IOException _) {
      // Ignored: the file was only read, so no data can be lost.
    }
  }
}
