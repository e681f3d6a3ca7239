package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;

/// Checks that a test fails for a typed request that its codec changes.
class CodecFailureTest {
  private static final CommandType<Bank.Deposit, Long> DEPOSIT =
      CommandType.of(
          "deposit",
          Codec.of(
              in -> Codec.int64().encode(in.account()),
              bytes -> new Bank.Deposit(Codec.int64().decode(bytes), 0)),
          Codec.int64());
  private static final QueryType<Long, Long> FUNDS =
      QueryType.of(
          "funds", Codec.of(_ -> Codec.int64().encode(0L), Codec.int64()::decode), Codec.int64());

  private static ServiceUnderTest<Command, Reply, ?> bank(long cents) {
    return ServiceUnderTest.of(
            RocksService.of(Bank.CENTS)
                .command(
                    DEPOSIT, (in, tx) -> tx.merge(Bank.CENTS, in.account(), in.cents(), Long::sum))
                .lookup(FUNDS, (view, account) -> view.get(Bank.CENTS, account).orElse(0L)))
        .asking(_ -> DEPOSIT.command(new Bank.Deposit(42, cents)));
  }

  @SimTest(seeds = 1, nodes = 3, clients = 2, schedule = "# no faults", shrinking = 0)
  void lostAmountAndMergedKeyFailTheTest(SimCluster cluster) {
    assertThatThrownBy(() -> cluster.run(bank(5)))
        .hasMessageStartingWith("CODEC broken")
        .hasMessageContaining(
            "turns 'deposit Deposit[account=42, cents=5]'"
                + " into 'deposit Deposit[account=42, cents=0]'");
    assertThatThrownBy(() -> cluster.run(bank(0).reading(FUNDS, _ -> 42L)))
        .hasMessageContaining("turns funds '42' into '0'");
  }
}
