package io.bowline.raft.examples.recipes;

import static io.bowline.raft.examples.recipes.RecipeSimulations.FIRST_SEED;
import static io.bowline.raft.examples.recipes.RecipeSimulations.SEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.recipes.Locks.Acquire;
import io.bowline.raft.examples.recipes.Locks.Claim;
import io.bowline.raft.examples.recipes.Locks.Hold;
import io.bowline.raft.examples.recipes.Locks.Release;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Simulates three owners that compete for an expiring lock and release it with current and stale
/// tokens.
@Tag("slow")
class LocksSimTest {
  private static String owner(RandomGenerator random) {
    return RecipeSimulations.any(random, "ann", "bob", "eve");
  }

  static Command command(RandomGenerator random, long serial) {
    return random.nextInt(3) == 0
        ? Locks.RELEASE.command(new Release("leader", random.nextLong(1 + serial / 8)))
        : Locks.ACQUIRE.command(
            new Acquire("leader", owner(random), random.nextInt(300), random.nextInt(300)));
  }

  private static ServiceUnderTest<Command, Reply, ?> service(Locks locks) {
    return ServiceUnderTest.of(locks.service())
        .asking(LocksSimTest::command)
        .explainedBy(LockModel.FREE, LockModel::after, LockModel::reply)
        .advancingTime(LockModel::at)
        .reading(
            Locks.HOLDER,
            random -> new Claim("leader", owner(random)),
            (LockModel lock, Claim _) -> lock.hold())
        .watching(Locks.HOLDER, random -> new Claim("leader", owner(random)), (claim, _) -> claim)
        .endingWith(end -> {
          List<Long> tokens =
              RecipeSimulations.replies(end, Locks.ACQUIRE).distinct().map(Hold::token).toList();
          assertThat(tokens).as("tokens").doesNotHaveDuplicates();
          assertThat(RecipeSimulations.replies(end, Locks.ACQUIRE).map(Hold::token).toList())
              .as("tokens")
              .isSorted();
        });
  }

  @SimTest(seeds = SEEDS, firstSeed = FIRST_SEED, nodes = 3, clients = 2)
  @Tag("long")
  void fencingTokensNeverDecreaseAndEachIsGivenToOneOwner(SimCluster cluster) {
    cluster.run(service(new Locks()));
  }

  @Test
  void lockPassesToTheWaitersInOrderAndSkipsOneThatGaveUp() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var locks = cluster.serve(service(new Locks()));
    for (String owner : List.of("zoe", "eve", "impatient", "bob", "ann", "eve")) {
      locks.write(
          Locks.ACQUIRE, new Acquire("a", owner, 60_000, owner.equals("impatient") ? 100 : 60_000));
    }
    cluster.letPass(Duration.ofSeconds(1));

    List<String> holders = new ArrayList<>();
    for (long token = 1; token <= 4; token++) {
      holders.add(locks.read(Locks.HOLDER, new Claim("a", "nobody")).owner());
      assertThat(locks.write(Locks.RELEASE, new Release("a", token))).isTrue();
    }

    assertThat(holders).containsExactly("zoe", "eve", "bob", "ann");
    assertThat(locks.read(Locks.HOLDER, new Claim("a", "nobody"))).isEqualTo(Locks.FREE);
  }

  @Test
  void detectsTokenReuseAfterRelease() {
    assertThat(RecipeSimulations.firstFailure(service(new ReusesTokens()))).startsWith("MODEL");
  }

  static final class ReusesTokens extends Locks {
    @Override
    long nextToken(RocksTransaction tx) {
      return tx.scan(HOLDS).mapToLong(row -> row.getValue().token()).max().orElse(0) + 1;
    }
  }
}
