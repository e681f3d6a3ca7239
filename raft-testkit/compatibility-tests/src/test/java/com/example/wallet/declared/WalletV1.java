package com.example.wallet.declared;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import java.util.Objects;

/// The first version of the wallet in docs/guide/releases.md.
final class WalletV1 {
  record Open(String id, String owner, long cents) {
    Open {
      Objects.requireNonNull(id, "id");
      Objects.requireNonNull(owner, "owner");
    }
  }

  record Pay(String from, String to, long cents) {
    Pay {
      Objects.requireNonNull(from, "from");
      Objects.requireNonNull(to, "to");
    }
  }

  record Receipt(long balance) {}

  record Account(String owner, long cents) {}

  static final CommandType<Open, Long> OPEN =
      CommandType.of("open", JacksonCodec.stable(Open.class), Codec.int64());
  static final CommandType<Pay, Receipt> PAY =
      CommandType.of("pay", JacksonCodec.stable(Pay.class), JacksonCodec.stable(Receipt.class));
  static final QueryType<String, Long> BALANCE =
      QueryType.of("balance", Codec.utf8(), Codec.int64());
  static final Table<String, Account> ACCOUNTS =
      Table.of("accounts", KeyCodec.utf8(), JacksonCodec.stable(Account.class));

  static final RocksService SERVICE =
      RocksService.withoutSafeguards()
          .tables(ACCOUNTS)
          .command(OPEN, WalletV1::open)
          .command(PAY, WalletV1::pay)
          .lookup(BALANCE, (view, id) -> view.get(ACCOUNTS, id).map(Account::cents).orElse(0L));

  private static long open(Open in, RocksTransaction tx) {
    if (tx.get(ACCOUNTS, in.id()).isPresent()) {
      throw new Rejection("the account exists");
    }
    tx.put(ACCOUNTS, in.id(), new Account(in.owner(), in.cents()));
    return in.cents();
  }

  /// Has the bug that version 2 fixes: a payment from an account to itself creates money.
  private static Receipt pay(Pay in, RocksTransaction tx) {
    Account from = account(in.from(), tx);
    Account to = account(in.to(), tx);
    if (in.cents() <= 0 || in.cents() > from.cents()) {
      throw new Rejection("the amount is not available");
    }
    long balance = from.cents() - in.cents();
    tx.put(ACCOUNTS, in.from(), new Account(from.owner(), balance));
    tx.put(ACCOUNTS, in.to(), new Account(to.owner(), to.cents() + in.cents()));
    return new Receipt(balance);
  }

  private static Account account(String id, RocksTransaction tx) {
    return tx.get(ACCOUNTS, id).orElseThrow(() -> new Rejection("no such account"));
  }

  private WalletV1() {}
}
