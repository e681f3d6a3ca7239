package io.bowline.raft.examples.recipes;

import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import java.util.Map;

/// A double-entry ledger whose balances always sum to zero (docs/cookbook/README.md).
class Ledger {
  /// The source of deposits and target of withdrawals. Only this account may be negative.
  static final String WORLD = "world";

  /// Limits an amount and the money in circulation, so that no balance overflows.
  private static final long MAX_CENTS = 1_000_000_000_000_000L;

  record Transfer(String from, String to, long cents) {
    Transfer {
      Recipes.requireNames(from, to);
      if (cents < 0 || cents > MAX_CENTS) {
        throw new IllegalArgumentException("cents=" + cents + " is not within 0 to " + MAX_CENTS);
      }
    }
  }

  /// Replies with the number of the booking, or 0 if the payer's balance is too low.
  static final CommandType<Transfer, Long> TRANSFER =
      Recipes.command("transfer", Transfer.class, Long.class);

  static final QueryType<String, Long> BALANCE = Recipes.query("balance", String.class, Long.class);

  /// Adds the balances of the accounts with a prefix.
  static final QueryType<String, Long> SUM = Recipes.query("sum", String.class, Long.class);

  static final Table<String, Long> CENTS = Recipes.table("cents", Long.class);

  RocksService service() {
    return RocksService.of(CENTS, Recipes.COUNTERS)
        .applicationLevel(Recipes.SKIP_LEVEL)
        .command(TRANSFER, this::transfer)
        .lookup(BALANCE, (view, account) -> view.get(CENTS, account).orElse(0L))
        .scan(SUM, Ledger::sum);
  }

  /// Debits and credits in one command, so no replica, snapshot or read sees half a transfer.
  long transfer(Transfer in, RocksTransaction tx) {
    long left = tx.merge(CENTS, in.from(), -in.cents(), Long::sum);
    if (left < (in.from().equals(WORLD) ? -MAX_CENTS : 0)) {
      tx.rollback();
      return 0;
    }
    tx.merge(CENTS, in.to(), in.cents(), Long::sum);
    return Recipes.nextUnique(tx, "booking");
  }

  static long sum(RocksView view, String prefix) {
    return view.scan(CENTS, prefix).mapToLong(Map.Entry::getValue).sum();
  }

  public static void main(String[] args) {
    try (RecipeDemo ledger = new RecipeDemo(new Ledger().service())) {
      ledger.write(TRANSFER, new Transfer(WORLD, "ann", 1000));
      ledger.write(TRANSFER, new Transfer("ann", "bob", 700));
      ledger.write(TRANSFER, new Transfer("ann", "eve", 700));
      ledger.read(BALANCE, "ann");
      ledger.read(SUM, "");
    }
  }
}
