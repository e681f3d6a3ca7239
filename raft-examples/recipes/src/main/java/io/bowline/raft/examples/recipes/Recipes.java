package io.bowline.raft.examples.recipes;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;

/// What the recipes share: JSON codecs, checks of requests, and counters.
final class Recipes {
  /// A service that calls [#next] or [#current] must declare this table.
  static final Table<String, Long> COUNTERS = table("counters", Long.class);

  /// The first application level at which [#after] skips the numbers of lost writes.
  static final int SKIP_LEVEL = 3;

  private static final long NUMBERS_PER_TERM = 1_000_000;

  /// Half of the million terms that a restore skips, and far more than a group's elections.
  private static final long RESTORE_GAP = 500_000 * NUMBERS_PER_TERM;

  private static final int MAX_NAME_LENGTH = 256;

  private Recipes() {}

  static <Q, A> CommandType<Q, A> command(String name, Class<Q> request, Class<A> reply) {
    return CommandType.of(name, json(request), json(reply));
  }

  static <Q, A> QueryType<Q, A> query(String name, Class<Q> request, Class<A> reply) {
    return QueryType.of(name, json(request), json(reply));
  }

  static <V> Table<String, V> table(String name, Class<V> value) {
    return Table.of(name, KeyCodec.utf8(), json(value));
  }

  static <T> Codec<T> json(Class<T> type) {
    return JacksonCodec.stable(type);
  }

  /// Checks the names in a request. Call it in the request's constructor, so that the leader cannot
  /// decode a bad request and refuses it. In a handler, the exception would be reported as a bug.
  static void requireNames(String... names) {
    for (String name : names) {
      if (name == null || name.isEmpty() || name.length() > MAX_NAME_LENGTH || name.contains(" ")) {
        throw new IllegalArgumentException(
            "'"
                + name
                + "' is not a name: use 1 to "
                + MAX_NAME_LENGTH
                + " characters and no spaces");
      }
    }
  }

  /// Increments a counter, and returns its new value. The first is 1.
  static long next(RocksTransaction tx, String counter) {
    return tx.merge(COUNTERS, counter, 1L, Long::sum);
  }

  /// Like [#next], for a token, revision or ID that must not repeat after a restore.
  static long nextUnique(RocksTransaction tx, String counter) {
    long next = after(current(tx, counter), tx);
    tx.put(COUNTERS, counter, next);
    return next;
  }

  /// Returns the number after `last`. A restore sets counters back, but its terms are a million
  /// higher. A counter that lags that far behind the term jumps over the numbers that were lost.
  static long after(long last, RocksTransaction tx) {
    long floor = tx.term() * NUMBERS_PER_TERM;
    return floor - last > RESTORE_GAP && tx.applicationLevel() >= SKIP_LEVEL ? floor : last + 1;
  }

  static long current(RocksView view, String counter) {
    return view.get(COUNTERS, counter).orElse(0L);
  }
}
