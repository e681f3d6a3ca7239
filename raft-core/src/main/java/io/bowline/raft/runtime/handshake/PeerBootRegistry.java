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
 * The newest start of each directory that this node has met (identity 11, 12): by it a restored
 * copy is told from the directory that it was taken of. Each is durable before a message of that
 * start passes, also of one that is no member: an entry may make it one at any time.
 */
final class PeerBootRegistry {
  private final RaftStorage storage;
  private final Executor background;
  private final Consumer<Runnable> here;
  private final Predicate<Incarnation> counts;
  private final Consumer<StorageException> failed;
  private final Map<Incarnation, StartPair> durable;

  /**
   * Of one node; one thread.
   *
   * @param background where files are written
   * @param here hands a task back to the thread of this memory
   * @param counts whether the membership in force names a directory: it is never forgotten; any
   *     thread
   * @param failed is told on that thread of a file that cannot be written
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

  /** The newest start seen of that directory. */
  @Nullable StartPair of(Incarnation directory) {
    // The groups of a host directory overwrite one shared record, so each must check against it.
    StartPair shared = storage.sharedBootId(directory);
    return shared != null ? shared : durable.get(directory);
  }

  /** Whether a start cannot follow the one that is remembered: it is a copy's. */
  boolean isStale(Incarnation directory, StartPair start) {
    StartPair known = of(directory);
    return known != null
        && (start.counter() < known.counter()
            || (start.counter() == known.counter() && !start.equals(known)));
  }

  /** Remembers a start that its owner has confirmed, then goes on: at once, or when durable. */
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
              return; // while the disk was slow its owner has started again
            }
            durable.put(directory, start);
            then.run();
          });
    } catch (StorageException e) {
      here.accept(() -> failed.accept(e));
    }
  }
}
