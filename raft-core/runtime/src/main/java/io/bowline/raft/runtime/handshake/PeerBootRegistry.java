package io.bowline.raft.runtime.handshake;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import io.bowline.raft.storage.BootArchive;
import io.bowline.raft.storage.RaftStorage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Remembers the latest boot ID of each peer. A peer that later presents an older or conflicting
/// one was restored from a copy of its data (identity.md rules 11, 12).
///
/// A boot ID is made durable before any Raft message from that run of the peer is accepted. This
/// includes non-members, because a log entry can make them members at any time.
///
/// Owned by the handshake stage.
final class PeerBootRegistry {
  private final RaftStorage storage;
  private final Executor background;
  private final Consumer<Runnable> handshakeStage;
  private final Predicate<Incarnation> isMember;
  private final BiConsumer<String, StorageException> onWriteFailed;
  private final Map<Incarnation, BootId> durable;

  /// Writes that failed for lack of disk space or file descriptors, oldest first.
  private final List<Runnable> retries = new ArrayList<>();

  /// Loads the stored boot IDs.
  ///
  /// @param background runs the file writes
  /// @param handshakeStage queues a task for the handshake stage
  /// @param isMember tests, on any thread, whether a replica is in the effective membership;
  ///   members are never evicted
  /// @param onWriteFailed receives the file name and cause of a failed write, on the handshake
  ///   stage
  PeerBootRegistry(
      RaftStorage storage,
      Executor background,
      Consumer<Runnable> handshakeStage,
      Predicate<Incarnation> isMember,
      BiConsumer<String, StorageException> onWriteFailed) {
    this.storage = storage;
    this.background = background;
    this.handshakeStage = handshakeStage;
    this.isMember = isMember;
    this.onWriteFailed = onWriteFailed;
    this.durable = new LinkedHashMap<>(storage.remembered());
  }

  /// The latest boot ID seen from the replica, or null.
  @Nullable BootId latest(Incarnation replica) {
    // When several groups share one log, the storage keeps a single record of each peer's latest
    // startup for all of them. Prefer that record, because another group may have updated it.
    BootId shared = storage.sharedBootId(replica);
    return shared != null ? shared : durable.get(replica);
  }

  /// Whether the peer's boot ID is older than the last one seen from it or conflicts with that one.
  /// If so, the peer's data directory was restored from a copy.
  boolean isStale(Incarnation replica, BootId bootId) {
    BootId known = latest(replica);
    return known != null
        && (bootId.counter() < known.counter()
            || (bootId.counter() == known.counter() && !bootId.equals(known)));
  }

  /// Stores the boot ID that identifies a peer's current startup. Runs `onDurable` once it is on
  /// disk, unless the peer has restarted again by then.
  void remember(Incarnation replica, BootId bootId, Runnable onDurable) {
    if (bootId.equals(durable.get(replica))) {
      onDurable.run();
    } else {
      background.execute(() -> write(replica, bootId, onDurable));
    }
  }

  /// Archives this replica's current boot ID as one that the peer may store. Returns true if that
  /// is durable already. Otherwise `retry` runs after the write.
  boolean archiveOwnBootId(Incarnation peer, @Nullable BootId remembered, Runnable retry) {
    BootArchive archive = storage.bootArchive();
    if (archive == null || archive.add(storage.identity().incarnation(), peer, remembered)) {
      return true;
    }
    background.execute(() -> {
      try {
        archive.save();
        handshakeStage.accept(retry);
      } catch (StorageException e) {
        handshakeStage.accept(() -> onFailure("boots", e, retry));
      }
    });
    return false;
  }

  /// Repeats the writes that failed with a retryable error.
  void retryFailedWrites() {
    List<Runnable> due = List.copyOf(retries);
    retries.clear();
    due.forEach(Runnable::run);
  }

  private void write(Incarnation replica, BootId bootId, Runnable onDurable) {
    storage.rememberAsync(
        replica,
        bootId,
        isMember,
        (evicted, failure) ->
            handshakeStage.accept(() -> {
              if (failure != null) {
                onFailure(
                    "peers",
                    StorageException.of("cannot store a peer's boot ID", failure),
                    () -> remember(replica, bootId, onDurable));
                return;
              }
              durable.remove(evicted);
              if (isStale(replica, bootId)) {
                return; // the peer restarted again during the write
              }
              durable.put(replica, bootId);
              onDurable.run();
            }));
  }

  private void onFailure(String file, StorageException failure, Runnable retry) {
    if (failure.retryable()) {
      if (retries.size() == RaftStorage.MAX_REMEMBERED_PEERS) {
        retries.removeFirst(); // peers keep redialling, and the oldest links have closed
      }
      retries.add(retry);
    }
    onWriteFailed.accept(file, failure);
  }
}
