package io.bowline.raft.rocksdb;

import io.bowline.raft.runtime.service.InvalidQueryException;
import java.util.List;

/// The plain commands and queries of a service whose state is in [Table]s. A [RocksStateMachine]
/// runs it. For a new service, use [RocksService] instead.
///
/// ```java
/// class Guestbook implements RocksApplication<String, Long> {
///   static final Table<String, Long> COUNTS = Table.of("counts", KeyCodec.utf8(), Codec.int64());
///
///   public Long apply(String guest, RocksTransaction tx) {
///     long count = tx.get(COUNTS, guest).orElse(0L) + 1;
///     tx.put(COUNTS, guest, count);
///     return count;
///   }
/// }
/// ```
///
/// Keep all state in the tables. A field would be missing from snapshots, and commands are not
/// replayed from the beginning after a restart.
///
/// @param <C> the command type
/// @param <R> the type of replies to commands
@FunctionalInterface
public interface RocksApplication<C, R> {
  /// Applies one committed command. It must be deterministic, like every
  /// [io.bowline.raft.StateMachine].
  ///
  /// @param tx valid only during this call
  /// @return the reply; not null
  /// @throws Exception to roll back the batch and halt the node. To reject a command, return an
  ///   error value instead
  R apply(C command, RocksTransaction tx) throws Exception;

  /// Lists the typed queries, one for each name. Called when the node opens.
  default List<RocksQuery<?, ?>> queries() {
    return List.of();
  }

  /// Answers a query that has the type of a command, as the simulator's generated reads do. It runs
  /// between batches. The default refuses the query.
  ///
  /// @return the answer; not null
  /// @throws Exception to refuse this read; the node keeps running
  default R query(C query, RocksView view) throws Exception {
    throw new InvalidQueryException(
        "this application answers only typed queries: call read with a QueryType");
  }
}
