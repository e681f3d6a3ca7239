package io.bowline.raft.examples.recipes;

import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/// Queues of callers that wait for a lock or a job, in their order of arrival.
///
/// The command that frees the resource gives it to the first waiter, and signals only that waiter.
/// If all waiters woke and competed instead, each handover would cost a log entry per waiter.
final class WaitingList {
  /// A caller that will get the resource for `leaseMillis`.
  record Waiter(String name, long leaseMillis) {}

  /// The first application level that stores heads. An earlier version would leave them stale.
  static final int HEADS_LEVEL = 2;

  /// The waiters, by queue and then by the log index at which they joined.
  static final Table<String, Waiter> ORDER = Recipes.table("waiters", Waiter.class);

  /// The key in [#ORDER] of each waiter, by [#id].
  static final Table<String, String> PLACES = Recipes.table("places", String.class);

  /// The first key in [#ORDER] of each queue that has waiters. A scan from the start of the queue
  /// would step over the deleted keys of all earlier waiters.
  static final Table<String, String> HEADS = Recipes.table("heads", String.class);

  /// Removes a waiter that has not joined again in time, because it may have died.
  static final TimerTable<String> TIMEOUTS = TimerTable.of("waits", KeyCodec.utf8());

  private WaitingList() {}

  /// Identifies a waiter, and is its topic. The last space keeps it from prefixing another one.
  static String id(String queue, String name) {
    return queue + " " + name + " ";
  }

  /// Adds a waiter. If it waits already, it keeps its place and its wait starts again.
  static void join(RocksTransaction tx, String queue, Waiter waiter, long waitMillis) {
    String id = id(queue, waiter.name());
    String place =
        tx.get(PLACES, id).orElse(String.format(Locale.ROOT, "%s %019d", queue, tx.index()));
    tx.put(PLACES, id, place);
    tx.put(ORDER, place, waiter);
    if (tx.applicationLevel() >= HEADS_LEVEL) {
      initializeHeads(tx);
      tx.merge(HEADS, queue, place, (head, _) -> head);
    }
    TIMEOUTS.schedule(tx, id, Duration.ofMillis(waitMillis));
  }

  /// Removes and signals the first waiter, to which the caller must give the resource.
  static Optional<Waiter> poll(RocksTransaction tx, String queue) {
    Optional<Waiter> first = firstPlace(tx, queue).flatMap(place -> tx.get(ORDER, place));
    first.ifPresent(waiter -> {
      leave(id(queue, waiter.name()), tx);
      tx.signal(id(queue, waiter.name()));
    });
    return first;
  }

  static void leave(String id, RocksTransaction tx) {
    tx.remove(PLACES, id).ifPresent(place -> vacate(place, tx));
    TIMEOUTS.remove(tx, id);
  }

  private static Optional<String> firstPlace(RocksTransaction tx, String queue) {
    if (tx.applicationLevel() < HEADS_LEVEL) {
      return tx.keys(ORDER.range().withPrefix(queue + " ")).findFirst();
    }
    initializeHeads(tx);
    return tx.get(HEADS, queue);
  }

  /// Finds the heads in data from a release that stored none. The empty key records that it ran.
  private static void initializeHeads(RocksTransaction tx) {
    if (tx.get(HEADS, "").isEmpty()) {
      tx.keys(ORDER.range())
          .forEach(place -> tx.merge(HEADS, queueOf(place), place, (head, _) -> head));
      tx.put(HEADS, "", "");
    }
  }

  private static String queueOf(String place) {
    return place.substring(0, place.indexOf(' '));
  }

  private static void vacate(String place, RocksTransaction tx) {
    String queue = queueOf(place);
    tx.delete(ORDER, place);
    if (tx.get(HEADS, queue).equals(Optional.of(place))) {
      tx.keys(ORDER.range().withPrefix(queue + " ").after(place))
          .findFirst()
          .ifPresentOrElse(next -> tx.put(HEADS, queue, next), () -> tx.delete(HEADS, queue));
    }
  }
}
