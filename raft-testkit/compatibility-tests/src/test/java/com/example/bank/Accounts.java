package com.example.bank;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;
import java.util.Map;
import java.util.Objects;

class Accounts {
  record Deposit(String account, long cents) {
    Deposit {
      Objects.requireNonNull(account, "account"); // Keeps a bad request out of the log.
    }
  }

  static final CommandType<Deposit, Long> DEPOSIT =
      CommandType.of("deposit", JacksonCodec.stable(Deposit.class), Codec.int64());
  static final QueryType<String, Long> GET = QueryType.of("get", Codec.utf8(), Codec.int64());
  static final QueryType<String, Long> SUM = QueryType.of("sum", Codec.utf8(), Codec.int64());
  static final Table<String, Long> CENTS = Table.of("cents", KeyCodec.utf8(), Codec.int64());

  static final RocksService SERVICE =
      RocksService.of(CENTS)
          .command(DEPOSIT, (in, tx) -> tx.merge(CENTS, in.account(), in.cents(), Long::sum))
          .lookup(GET, (view, account) -> view.get(CENTS, account).orElse(0L))
          .scan(
              SUM, (view, prefix) -> view.scan(CENTS, prefix).mapToLong(Map.Entry::getValue).sum());
}
