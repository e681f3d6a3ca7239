package io.bowline.raft.rocksdb;

import java.time.Instant;
import java.util.Optional;

/// Names a set of timers that fire at instants on the calendar. A [TimerTable] is for delays, which
/// no wall clock may affect. Declare it as a constant. Immutable and thread-safe.
///
/// ```java
/// RENEWALS.schedule(tx, customer, endOfMonth); // set or move, in a handler
/// RENEWALS.remove(tx, customer); // cancel
///
/// RocksService.of(PLANS).timers(RENEWALS, Billing::renew); // fire
/// ```
///
/// A timer fires exactly once, and never before [RocksTransaction#now] has reached its instant.
/// Timers that fell due during an outage fire afterwards, in the order of their instants.
///
/// @param <K> the key type
public final class DateTable<K> {
  /// Ends the stored name, so that no release can take instants for replicated times.
  static final String SUFFIX = "@date";

  private static final Instant MIN = Instant.ofEpochMilli(Long.MIN_VALUE);
  private static final Instant MAX = Instant.ofEpochMilli(Long.MAX_VALUE);

  /// Its deadlines are in milliseconds since 1970.
  final TimerTable<K> timers;

  private DateTable(TimerTable<K> timers) {
    this.timers = timers;
  }

  /// Declares a set of timers. Messages and tools call it the timer table `NAME@date`.
  ///
  /// @param name as for [Table#of]; a table or a timer table may have the same name
  /// @throws IllegalArgumentException if the name is invalid
  public static <K> DateTable<K> of(String name, KeyCodec<K> keys) {
    return new DateTable<>(new TimerTable<>(Table.requireValidName(name) + SUFFIX, keys));
  }

  /// Sets a timer, replacing any timer with the same key. This works even while the date is
  /// unknown.
  ///
  /// @param instant is rounded up to a millisecond, and limited to 292 million years from 1970. If
  ///   it has passed, the timer fires before the next command
  /// @throws io.bowline.raft.model.Rejection below feature level 4
  public void schedule(RocksTransaction tx, K key, Instant instant) {
    tx.requireDateLevel();
    long millis;
    if (instant.isBefore(MIN)) {
      millis = Long.MIN_VALUE;
    } else {
      millis = instant.isAfter(MAX) ? Long.MAX_VALUE : instant.plusNanos(999_999).toEpochMilli();
    }
    timers.put(tx, key, millis);
  }

  /// Cancels the key's timer, if it has one.
  public void remove(RocksTransaction tx, K key) {
    timers.remove(tx, key);
  }

  /// Returns the instant of the key's timer, or empty if it has none.
  public Optional<Instant> get(RocksView view, K key) {
    return view.get(timers.slots, key).map(slot -> Instant.ofEpochMilli(slot.deadline()));
  }
}
