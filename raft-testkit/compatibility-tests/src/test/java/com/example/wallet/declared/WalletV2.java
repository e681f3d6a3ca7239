package com.example.wallet.declared;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The second version of the wallet, which makes each change of docs/guide/releases.md.
final class WalletV2 {
  record Open(String id, String owner, long cents) {
    Open {
      Objects.requireNonNull(id, "id");
      Objects.requireNonNull(owner, "owner");
    }
  }

  record Pay(String from, String to, long cents, @Nullable String reference) {
    Pay {
      Objects.requireNonNull(from, "from");
      Objects.requireNonNull(to, "to");
    }
  }

  record Receipt(long balance, @Nullable String reference) {}

  record Account(String owner, long cents, @Nullable Long lastPayment) {}

  record Owned(String owner, String id) {}

  record OldPay(String from, String to, long cents) {}

  static final CommandType<Pay, Receipt> PAY =
      CommandType.of("pay", JacksonCodec.stable(Pay.class), JacksonCodec.stable(Receipt.class))
          .before(2, JacksonCodec.stable(OldPay.class));
  static final CommandType<Open, Long> OPEN =
      CommandType.of("open", JacksonCodec.stable(Open.class), Codec.int64());
  static final CommandType<String, Long> CLOSE =
      CommandType.of("close", Codec.utf8(), Codec.int64()).since(2);
  static final CommandType<String, String> START_FILL =
      CommandType.of("start-fill", Codec.utf8(), Codec.utf8()).since(2);
  static final QueryType<String, Long> BALANCE =
      QueryType.of("balance", Codec.utf8(), Codec.int64());
  static final QueryType<String, Long> COUNT_OWNED =
      QueryType.of("count-owned", Codec.utf8(), Codec.int64());

  static final Table<String, Account> ACCOUNTS =
      Table.of("accounts", KeyCodec.utf8(), JacksonCodec.stable(Account.class));
  static final Table<Owned, String> BY_OWNER =
      Table.of(
          "by-owner",
          KeyCodec.pair(Owned::new, Owned::owner, KeyCodec.utf8(), Owned::id, KeyCodec.utf8()),
          Codec.utf8());
  static final Table<String, String> FILLED = Table.of("filled", KeyCodec.utf8(), Codec.utf8());
  static final TimerTable<String> FILL = TimerTable.of("fill", KeyCodec.utf8());

  /// The handlers without a level guard, which version 3 keeps.
  static final RocksService UNGUARDED =
      RocksService.withoutSafeguards()
          .tables(ACCOUNTS, BY_OWNER, FILLED)
          .applicationLevel(2)
          .command(CLOSE, WalletV2::close)
          .command(START_FILL, WalletV2::startFill)
          .timers(FILL, WalletV2::fill)
          .lookup(BALANCE, (view, id) -> view.get(ACCOUNTS, id).map(Account::cents).orElse(0L))
          .scan(COUNT_OWNED, WalletV2::countOwned);

  static final RocksService SERVICE =
      UNGUARDED.command(OPEN, WalletV2::open).command(PAY, WalletV2::pay);

  private static long open(Open in, RocksTransaction tx) {
    if (tx.get(ACCOUNTS, in.id()).isPresent()) {
      throw new Rejection("the account exists");
    }
    tx.put(ACCOUNTS, in.id(), new Account(in.owner(), in.cents(), null));
    if (tx.applicationLevel() >= 2) {
      tx.put(BY_OWNER, new Owned(in.owner(), in.id()), "");
    }
    return in.cents();
  }

  private static Receipt pay(Pay in, RocksTransaction tx) {
    if (tx.applicationLevel() >= 2 && in.cents() > 500) {
      throw new Rejection("the limit is 500 cents");
    }
    if (tx.applicationLevel() >= 2 && in.from().equals(in.to())) {
      throw new Rejection("an account cannot pay itself"); // Version 1 created money here.
    }
    Account from = account(in.from(), tx);
    Account to = account(in.to(), tx);
    if (in.cents() <= 0 || in.cents() > from.cents()) {
      throw new Rejection("the amount is not available");
    }
    long balance = from.cents() - in.cents();
    Long lastPayment = tx.applicationLevel() >= 2 ? tx.index() : null;
    tx.put(ACCOUNTS, in.from(), new Account(from.owner(), balance, lastPayment));
    tx.put(ACCOUNTS, in.to(), new Account(to.owner(), to.cents() + in.cents(), to.lastPayment()));
    return new Receipt(balance, in.reference());
  }

  private static long close(String id, RocksTransaction tx) {
    Account account = account(id, tx);
    tx.delete(ACCOUNTS, id);
    tx.delete(BY_OWNER, new Owned(account.owner(), id));
    return account.cents();
  }

  static Account account(String id, RocksTransaction tx) {
    return tx.get(ACCOUNTS, id).orElseThrow(() -> new Rejection("no such account"));
  }

  static String startFill(String unused, RocksTransaction tx) {
    FILL.schedule(tx, "", Duration.ZERO);
    return "started";
  }

  static void fill(String cursor, RocksTransaction tx) {
    var rows = tx.scan(ACCOUNTS.range().from(cursor)).limit(1000).toList();
    rows.forEach(row -> tx.put(BY_OWNER, new Owned(row.getValue().owner(), row.getKey()), ""));
    if (rows.size() == 1000) {
      FILL.schedule(tx, rows.get(999).getKey(), Duration.ofMillis(100));
    } else {
      tx.put(FILLED, "by-owner", "");
    }
  }

  static long countOwned(RocksView view, String owner) {
    return view.get(FILLED, "by-owner").isPresent()
        ? view.scan(BY_OWNER, new Owned(owner, "")).count()
        : view.scan(ACCOUNTS).filter(row -> row.getValue().owner().equals(owner)).count();
  }

  private WalletV2() {}
}
