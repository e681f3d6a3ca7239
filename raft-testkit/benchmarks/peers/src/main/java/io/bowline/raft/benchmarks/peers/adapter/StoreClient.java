package io.bowline.raft.benchmarks.peers.adapter;

import java.util.concurrent.atomic.LongAdder;

/// The client of a key-value store, whose writes go to random keys of its [KeySpace].
public interface StoreClient extends Client {
  /// Watches each directory with its own watcher, until the result is closed.
  ///
  /// @param events counts the changes that the watchers receive
  AutoCloseable watch(LongAdder events) throws Exception;
}
