package com.example.wallet.declared;

import static com.example.wallet.declared.WalletV2.ACCOUNTS;
import static com.example.wallet.declared.WalletV2.BY_OWNER;
import static com.example.wallet.declared.WalletV2.OPEN;
import static com.example.wallet.declared.WalletV2.PAY;
import static com.example.wallet.declared.WalletV2.account;

import com.example.wallet.declared.WalletV2.Account;
import com.example.wallet.declared.WalletV2.Open;
import com.example.wallet.declared.WalletV2.Owned;
import com.example.wallet.declared.WalletV2.Pay;
import com.example.wallet.declared.WalletV2.Receipt;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;

/// The third version of the wallet: version 2 without its level guards.
final class WalletV3 {
  static final RocksService SERVICE =
      WalletV2.UNGUARDED
          .oldestApplicationLevel(2)
          .command(OPEN, WalletV3::open)
          .command(PAY, WalletV3::pay);

  private static long open(Open in, RocksTransaction tx) {
    if (tx.get(ACCOUNTS, in.id()).isPresent()) {
      throw new Rejection("the account exists");
    }
    tx.put(ACCOUNTS, in.id(), new Account(in.owner(), in.cents(), null));
    tx.put(BY_OWNER, new Owned(in.owner(), in.id()), "");
    return in.cents();
  }

  private static Receipt pay(Pay in, RocksTransaction tx) {
    if (in.cents() > 500) {
      throw new Rejection("the limit is 500 cents");
    }
    if (in.from().equals(in.to())) {
      throw new Rejection("an account cannot pay itself");
    }
    Account from = account(in.from(), tx);
    Account to = account(in.to(), tx);
    if (in.cents() <= 0 || in.cents() > from.cents()) {
      throw new Rejection("the amount is not available");
    }
    long balance = from.cents() - in.cents();
    tx.put(ACCOUNTS, in.from(), new Account(from.owner(), balance, tx.index()));
    tx.put(ACCOUNTS, in.to(), new Account(to.owner(), to.cents() + in.cents(), to.lastPayment()));
    return new Receipt(balance, in.reference());
  }

  private WalletV3() {}
}
