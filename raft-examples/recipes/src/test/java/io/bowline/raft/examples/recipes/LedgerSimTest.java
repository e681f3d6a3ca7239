package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Simulates transfers among a few accounts, including self-transfers and attempted overdrafts. */
class LedgerSimTest {
  private static String account(RandomGenerator random) {
    return RecipeSimulations.any(random, Ledger.WORLD, "ann", "bob");
  }

  private static ServiceUnderTest<String, String, Ledger> service(Supplier<Ledger> ledger) {
    return RecipeSimulations.service(ledger)
        .asking(
            random ->
                "transfer " + account(random) + " " + account(random) + " " + random.nextInt(100))
        .querying(random -> "audit")
        .holding(
            books -> {
              assertThat(books.sum()).as("the sum").isZero();
              assertThat(Math.min(books.balance("ann"), books.balance("bob"))).isNotNegative();
            })
        .endingWith(
            end -> assertThat(RecipeSimulations.replies(end, "booking")).doesNotHaveDuplicates());
  }

  @SimTest(seeds = RecipeSimulations.SEEDS, seconds = RecipeSimulations.SECONDS)
  void theSumNeverChangesAndNobodyIsOverdrawn(SimCluster cluster) {
    cluster.run(service(Ledger::new));
  }

  @Test
  void detectsSelfTransferThatCreatesMoney() {
    class Broken extends Ledger {
      @Override
      void book(String from, String to, long amount) {
        long payee = balance(to);
        state.cents.put(from, balance(from) - amount);
        state.cents.put(to, payee + amount);
      }
    }

    assertThat(RecipeSimulations.firstFailure(service(Broken::new)))
        .startsWith("INVARIANT")
        .contains("the sum");
  }
}
