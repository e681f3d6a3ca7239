package io.bowline.raft.examples.peers.adapter;

import io.bowline.raft.model.Outcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

/** The client of a key-value store, whose writes go to random keys of its {@link KeySpace}. */
public interface StoreClient extends Client {
  /** Starts a linearizable read of a random key. It fails unless it returns a whole value. */
  CompletableFuture<Outcome<Long>> read();

  /**
   * Watches each directory with its own watcher, until the result is closed.
   *
   * @param events counts the changes that the watchers receive
   */
  AutoCloseable watch(LongAdder events) throws Exception;
}
