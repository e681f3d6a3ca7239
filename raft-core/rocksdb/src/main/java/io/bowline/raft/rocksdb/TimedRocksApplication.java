package io.bowline.raft.rocksdb;

import io.bowline.raft.TimedStateMachine;
import java.util.OptionalLong;

/// An application with timers, such as TTLs. [TimedStateMachine] describes when they fire.
///
/// ```java
/// public String apply(Command command, RocksTransaction tx) {
///   EXPIRIES.removeDue(tx).forEach(key -> tx.delete(VALUES, key));
///   if (command instanceof Put put) {
///     tx.put(VALUES, put.key(), put.value());
///     EXPIRIES.schedule(tx, put.key(), put.ttl());
///   }
///   return "ok";
/// }
///
/// public OptionalLong nextDeadline(RocksView view) { return EXPIRIES.nextDeadline(view); }
///
/// public Command tick() { return new Tick(); }
/// ```
///
/// @param <C> the command type
/// @param <R> the type of replies to commands
/// @see TimerTable
public interface TimedRocksApplication<C, R> extends RocksApplication<C, R> {
  /// Returns when the earliest timer is due; see [TimedStateMachine#nextDeadline].
  OptionalLong nextDeadline(RocksView view) throws Exception;

  /// Returns the command that is proposed at a deadline; see [TimedStateMachine#tick].
  C tick();
}
