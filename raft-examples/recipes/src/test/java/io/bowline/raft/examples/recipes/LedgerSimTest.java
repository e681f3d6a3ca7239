package io.bowline.raft.examples.recipes;

import static io.bowline.raft.examples.recipes.RecipeSimulations.FIRST_SEED;
import static io.bowline.raft.examples.recipes.RecipeSimulations.SEEDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.examples.recipes.Ledger.Transfer;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.nio.ByteBuffer;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Simulates transfers among a few accounts, including self-transfers and attempted overdrafts.
class LedgerSimTest {
  private static String account(RandomGenerator random) {
    return RecipeSimulations.any(random, Ledger.WORLD, "ann", "bob");
  }

  private static ServiceUnderTest<Command, Reply, ?> service(Ledger ledger) {
    return ServiceUnderTest.of(ledger.service())
        .asking(random ->
            Ledger.TRANSFER.command(
                new Transfer(account(random), account(random), random.nextInt(100))))
        .reading(Ledger.SUM, _ -> "")
        .holding(books -> {
          assertThat(books.<Long>inspect(view -> Ledger.sum(view, ""))).as("the sum").isZero();
          assertThat(
                  books.<Long>inspect(
                      view -> Math.min(Ledger.sum(view, "ann"), Ledger.sum(view, "bob"))))
              .isNotNegative();
        })
        .endingWith(end ->
            assertThat(
                    RecipeSimulations.replies(end, Ledger.TRANSFER).filter(booking -> booking > 0))
                .doesNotHaveDuplicates());
  }

  @SimTest(seeds = SEEDS, firstSeed = FIRST_SEED, nodes = 3, clients = 2)
  void theSumNeverChangesAndNobodyIsOverdrawn(SimCluster cluster) {
    cluster.run(service(new Ledger()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{'to':'bob','cents':1}| is not a name",
        "{'from':'ann','to':'bob','cents':-5}| cents=-5 is not within"
      })
  void invalidRequestDoesNotDecode(String json, String why) {
    ByteBuffer bytes = ByteBuffer.wrap(Codec.utf8().encode(json.replace("'", "\"")));

    assertThatThrownBy(() -> Recipes.json(Transfer.class).decode(bytes)).hasMessageContaining(why);
  }

  @Test
  void detectsSelfTransferThatCreatesMoney() {
    class Broken extends Ledger {
      @Override
      long transfer(Transfer in, RocksTransaction tx) {
        long payee = sum(tx, in.to());
        long booking = super.transfer(in, tx);
        tx.put(CENTS, in.to(), booking == 0 ? payee : payee + in.cents());
        return booking;
      }
    }

    assertThat(RecipeSimulations.firstFailure(service(new Broken())))
        .startsWith("INVARIANT")
        .contains("the sum");
  }
}
