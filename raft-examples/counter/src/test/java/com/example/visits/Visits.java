package com.example.visits;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;

/// Counts visits. A request is a guest's name, and the reply is that guest's count.
final class Visits {
  static final CommandType<String, Long> VISIT =
      CommandType.of("visit", Codec.utf8(), Codec.int64());
  static final QueryType<String, Long> COUNT = QueryType.of("count", Codec.utf8(), Codec.int64());
  static final Table<String, Long> COUNTS = Table.of("counts", KeyCodec.utf8(), Codec.int64());

  static final RocksService SERVICE =
      RocksService.of(COUNTS)
          .command(VISIT, (guest, tx) -> tx.merge(COUNTS, guest, 1L, Long::sum))
          .lookup(COUNT, (view, guest) -> view.get(COUNTS, guest).orElse(0L));

  private Visits() {}
}
