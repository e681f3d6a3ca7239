package io.bowline.raft.rocksdb;

import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// The estimates from which a query gets its times. Thread-safe.
///
/// @param timeNanos estimates the replicated time
/// @param agreedMillis returns the date of a majority of the voters, if this host knows it
record QueryClock(LongSupplier timeNanos, Supplier<OptionalLong> agreedMillis) {
  static final QueryClock NONE =
      new QueryClock(
          () -> {
            throw new IllegalStateException(
                "only a node's commands, timers and queries have a time");
          },
          OptionalLong::empty);
}
