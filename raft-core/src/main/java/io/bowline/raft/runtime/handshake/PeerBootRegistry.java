package io.bowline.raft.runtime.handshake;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.StartPair;
import io.bowline.raft.storage.RaftStorage;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the latest boot ID of each peer replica, to detect a peer that was restored from a copy
 * (identity 11, 12).
 *
 * <p>A boot ID is made durable before any Raft message from that boot is accepted. This includes
 * non-members, because a log entry can make them members at any time.
 *
 * <p>Owned by the handshake stage.
 */
final class PeerBootRegistry {
  private final RaftStorage storage;
  private final Executor background;
  private final Consumer<Runnable> here;
  private final Predicate<Incarnation> counts;
  private final Consumer<StorageException> failed;
  private final Map<Incarnation, StartPair> durable;

  /**
   * Loads the stored boot IDs.
   *
   * @param background runs the file writes
   * @param here queues a task for the handshake stage
   * @param counts tests, on any thread, whether a replica is in the effective membership; members
   *     are never evicted
   * @param failed receives write failures on the handshake stage
   */
  PeerBootRegistry(
      RaftStorage storage,
      Executor background,
      Consumer<Runnable> here,
      Predicate<Incarnation> counts,
      Consumer<StorageException> failed) {
    this.storage = storage;
    this.background = background;
    this.here = here;
    this.counts = counts;
    this.failed = failed;
    this.durable = new LinkedHashMap<>(storage.remembered());
  }

  /** The latest boot ID seen from the replica, or null. */
  @Nullable StartPair of(Incarnation directory) {
    // The groups of a host directory overwrite one shared record, so each must check against it.
    StartPair shared = storage.sharedBootId(directory);
    return shared != null ? shared : durable.get(directory);
  }

  /**
   * Whether the boot ID is older than the remembered one or conflicts with it, which indicates a
   * restored copy.
   */
  boolean isStale(Incarnation directory, StartPair start) {
    StartPair known = of(directory);
    return known != null
        && (start.counter() < known.counter()
            || (start.counter() == known.counter() && !start.equals(known)));
  }

  /**
   * Stores a confirmed boot ID and runs {@code onDurable} once it is durable, unless it has been
   * superseded.
   */
  void remember(Incarnation directory, StartPair start, Runnable then) {
    if (start.equals(durable.get(directory))) {
      then.run();
    } else {
      background.execute(() -> write(directory, start, then));
    }
  }

  private void write(Incarnation directory, StartPair start, Runnable then) {
    try {
      Incarnation forgotten = storage.remember(directory, start, counts);
      here.accept(
          () -> {
            durable.remove(forgotten);
            if (isStale(directory, start)) {
              return; // the peer restarted again during the write
            }
            durable.put(directory, start);
            then.run();
          });
    } catch (StorageException e) {
      here.accept(() -> failed.accept(e));
    }
  }
}
