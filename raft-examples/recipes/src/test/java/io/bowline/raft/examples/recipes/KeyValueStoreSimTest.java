package io.bowline.raft.examples.recipes;

import static io.bowline.raft.examples.recipes.RecipeSimulations.FIRST_SEED;
import static io.bowline.raft.examples.recipes.RecipeSimulations.SEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.recipes.KeyValueStore.Cas;
import io.bowline.raft.examples.recipes.KeyValueStore.Result;
import io.bowline.raft.examples.recipes.KeyValueStore.Since;
import io.bowline.raft.examples.recipes.KeyValueStore.Value;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import org.junit.jupiter.api.Test;

/** Simulates clients that race for one key, and checks their replies against a sequential model. */
class KeyValueStoreSimTest {
  /** The model: the store's last revision, the key's value, and the last command's fate. */
  private record Key(long last, Value value, boolean swapped) {
    Key after(Command command) {
      Cas cas = command.request(KeyValueStore.CAS);
      if (cas.revision() != value.revision()) {
        return new Key(last, value, false);
      }
      return cas.text().isEmpty()
          ? new Key(last, KeyValueStore.ABSENT, true)
          : new Key(last + 1, new Value(last + 1, cas.text()), true);
    }

    Reply answer(Command command) {
      return KeyValueStore.CAS.reply(new Result(swapped, value.revision()));
    }
  }

  private static ServiceUnderTest<Command, Reply, ?> service(KeyValueStore store) {
    return ServiceUnderTest.of(store.service())
        .asking(
            (random, serial) ->
                KeyValueStore.CAS.command(
                    new Cas(
                        "k",
                        random.nextBoolean() ? 0 : random.nextLong(2 + serial / 20),
                        RecipeSimulations.any(random, "", "v" + serial))))
        .watching(
            KeyValueStore.GET,
            random -> new Since("k", 0),
            (since, value) -> new Since("k", value.revision()))
        .explainedBy(new Key(0, KeyValueStore.ABSENT, false), Key::after, Key::answer)
        .reading(
            KeyValueStore.GET, random -> new Since("k", 0), (Key key, Since since) -> key.value());
  }

  @SimTest(seeds = SEEDS, firstSeed = FIRST_SEED, nodes = 3, clients = 2)
  void repliesMatchSequentialModel(SimCluster cluster) {
    cluster.run(service(new KeyValueStore()));
  }

  @Test
  void detectsBuggyCompareAndSetThatLetsRevisionZeroMatchAnyRevision() {
    class Broken extends KeyValueStore {
      @Override
      boolean matches(long expected, long current) {
        return expected == 0 || expected == current;
      }
    }

    assertThat(RecipeSimulations.firstFailure(service(new Broken()))).startsWith("MODEL");
  }
}
