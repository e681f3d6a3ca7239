package io.bowline.raft.rocksdb;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Collectors;

/// A service with dates that records each fired timer. Dates are in milliseconds since 1970.
final class Alarms {
  static final CommandType<Boolean, Long> NOW = CommandType.of("now", Codec.bool(), Codec.int64());
  static final CommandType<Boolean, Boolean> PING =
      CommandType.of("ping", Codec.bool(), Codec.bool());

  /// Sets a timer for the given date, which is also its key.
  static final CommandType<Long, Boolean> SET = CommandType.of("set", Codec.int64(), Codec.bool());

  /// Sets a timer with a delay in seconds, which is also its key.
  static final CommandType<Long, Boolean> DELAY =
      CommandType.of("delay", Codec.int64(), Codec.bool());

  /// Lists the keys of the fired timers, in the order of firing. An early one is negative.
  static final QueryType<Boolean, String> FIRED = QueryType.of("fired", Codec.bool(), Codec.utf8());

  static final QueryType<Boolean, Long> ESTIMATE =
      QueryType.of("estimate", Codec.bool(), Codec.int64());

  static final DateTable<Long> DUE = DateTable.of("due", KeyCodec.int64());
  static final TimerTable<Long> DELAYS = TimerTable.of("due", KeyCodec.int64());
  static final Table<Long, Long> HISTORY = Table.of("history", KeyCodec.int64(), Codec.int64());

  /// The release before the one with dates.
  static final RocksService WITHOUT_DATES =
      RocksService.of(HISTORY)
          .command(PING, (_, _) -> true)
          .command(
              DELAY,
              (seconds, tx) -> {
                DELAYS.schedule(tx, seconds, Duration.ofSeconds(seconds));
                return true;
              })
          .timers(DELAYS, Alarms::record)
          .scan(
              FIRED,
              (view, _) ->
                  view.scan(HISTORY)
                      .map(row -> row.getValue().toString())
                      .collect(Collectors.joining(" ")));

  static final RocksService SERVICE = withDatesSince(1);

  private Alarms() {}

  static RocksService withDatesSince(int level) {
    return WITHOUT_DATES
        .command(NOW.since(level), (_, tx) -> tx.now().toEpochMilli())
        .command(
            SET.since(level),
            (date, tx) -> {
              DUE.schedule(tx, date, Instant.ofEpochMilli(date));
              return true;
            })
        .timers(DUE, (date, tx) -> record(tx.now().toEpochMilli() < date ? -date : date, tx))
        .lookup(ESTIMATE, (view, _) -> view.now().toEpochMilli());
  }

  private static void record(long key, RocksTransaction tx) {
    tx.put(HISTORY, tx.keys(HISTORY.range().reversed()).findFirst().orElse(0L) + 1, key);
  }
}
