package io.bowline.raft.runtime.request;

import java.util.ArrayDeque;

/// Queues the reads of watches apart from other reads, and lets the two take turns. One signal can
/// wake thousands of watches, and no other read should wait for them all. Not thread-safe.
final class FairReadQueue {
  final ArrayDeque<Query> watches = new ArrayDeque<>(0);
  final ArrayDeque<Query> others = new ArrayDeque<>(0);
  private boolean isWatchTurn;

  void add(Query query) {
    (query.isWatch ? watches : others).add(query);
  }

  boolean isEmpty() {
    return watches.isEmpty() && others.isEmpty();
  }

  Query remove() {
    isWatchTurn = others.isEmpty() || (!isWatchTurn && !watches.isEmpty());
    return (isWatchTurn ? watches : others).remove();
  }
}
