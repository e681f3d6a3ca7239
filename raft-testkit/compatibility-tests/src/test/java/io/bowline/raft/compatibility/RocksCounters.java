package io.bowline.raft.compatibility;

import io.bowline.raft.compatibility.JsonCounters.Increment;
import io.bowline.raft.compatibility.JsonCounters.Reply;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksQuery;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimedRocksApplication;
import io.bowline.raft.rocksdb.TimerTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;

/// The counters of [MixedClusterTest] in RocksDB, with timers and a watch.
///
/// Each increment sets, renews or cancels the timers of its tags. The state records which timers
/// fired at which index and in which order, so replicas differ if two versions disagree on that.
final class RocksCounters implements TimedRocksApplication<Increment, Reply> {
  /// The counter of fired timers.
  static final String FIRED = "fired";

  /// Incrementing this counter stores enough data for a snapshot of many chunks.
  static final String BULK = "bulk";

  /// Waits until a counter reaches a value. The request is the key, a space and the value.
  static final QueryType<String, Long> REACHES =
      QueryType.of("reaches", Codec.utf8(), Codec.int64())
          .waitingOn(
              RocksCounters::keyOf,
              (request, count) -> count >= Long.parseLong(request.split(" ", -1)[1]));

  private static final String FIRING_HISTORY = "history";
  private static final Table<String, Long> COUNTS =
      Table.of("counts", KeyCodec.utf8(), Codec.int64());
  private static final Table<Long, String> TEXTS =
      Table.of("texts", KeyCodec.int64(), Codec.utf8());
  private static final TimerTable<String> TIMERS = TimerTable.of("timers", KeyCodec.utf8());

  static RocksStateMachine<Increment, Reply> open(Path directory) throws IOException {
    return RocksStateMachine.open(directory, new RocksCounters(), 8 << 20);
  }

  static long count(RocksView view, String key) {
    return view.get(COUNTS, key).orElse(0L);
  }

  private static String keyOf(String request) {
    return request.split(" ", -1)[0];
  }

  @Override
  public Reply apply(Increment increment, RocksTransaction tx) {
    for (String due : TIMERS.removeDue(tx, 3)) {
      tx.put(COUNTS, FIRED, count(tx, FIRED) + 1);
      tx.put(COUNTS, FIRING_HISTORY, 31 * count(tx, FIRING_HISTORY) + due.hashCode() * tx.index());
    }
    long count = count(tx, increment.key()) + 1;
    tx.put(COUNTS, increment.key(), count);
    tx.signal(increment.key());
    for (String tag : new TreeSet<>(increment.tags())) {
      if (count % 7 == 0) {
        TIMERS.remove(tx, tag);
      } else {
        TIMERS.schedule(tx, tag, Duration.ofMillis(count % 4 * 100));
      }
    }
    if (count % 10 == 1) {
      // These timers never fire, so every snapshot and every restart carries some.
      TIMERS.schedule(tx, increment.key() + count, Duration.ofDays(1));
    }
    if (increment.key().equals(BULK)) {
      Random random = new Random(count);
      byte[] bytes = new byte[32 << 10];
      for (long key = 0; key < 80; key++) {
        random.nextBytes(bytes);
        tx.put(TEXTS, key, HexFormat.of().formatHex(bytes));
      }
    }
    return query(increment, tx);
  }

  @Override
  public Reply query(Increment increment, RocksView view) {
    return new Reply(
        count(view, increment.key()), Map.of(FIRING_HISTORY, count(view, FIRING_HISTORY)));
  }

  @Override
  public List<RocksQuery<?, ?>> queries() {
    return List.of(RocksQuery.lookup(REACHES, (view, request) -> count(view, keyOf(request))));
  }

  @Override
  public OptionalLong nextDeadline(RocksView view) {
    return TIMERS.nextDeadline(view);
  }

  @Override
  public Increment tick() {
    return new Increment("ticks", Set.of(), Map.of());
  }
}
