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
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import io.bowline.raft.testkit.simulation.RunObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/// Simulates clients that race for keys, and checks their replies against a sequential model.
class KeyValueStoreSimTest {
  /// The model: the last revision, the keys' values, and the last command's fate.
  private record Store(long last, Map<String, Value> values, boolean swapped) {
    Value get(String key) {
      return values.getOrDefault(key, KeyValueStore.ABSENT);
    }

    Store after(Command command) {
      Cas cas = command.request(KeyValueStore.CAS);
      if (cas.revision() != get(cas.key()).revision()) {
        return new Store(last, values, false);
      }
      Map<String, Value> next = new TreeMap<>(values);
      if (cas.text().isEmpty()) {
        next.remove(cas.key());
        return new Store(last, next, true);
      }
      next.put(cas.key(), new Value(last + 1, cas.text()));
      return new Store(last + 1, next, true);
    }

    Reply answer(Command command) {
      long revision = get(command.request(KeyValueStore.CAS).key()).revision();
      return KeyValueStore.CAS.reply(new Result(swapped, revision));
    }
  }

  private static String anyKey(RandomGenerator random) {
    return "k" + random.nextInt(10);
  }

  private static Command anyWrite(RandomGenerator random, Store model) {
    String key = anyKey(random);
    long current = model.get(key).revision();
    long revision = random.nextInt(4) > 0 ? current : random.nextLong(current + 2);
    String text = random.nextInt(5) == 0 ? "" : "v" + random.nextInt(100);
    return KeyValueStore.CAS.command(new Cas(key, revision, text));
  }

  private static ServiceUnderTest<Command, Reply, ?> service(KeyValueStore store) {
    return ServiceUnderTest.of(store.service())
        .asking(ServiceUnderTest.withModel(KeyValueStoreSimTest::anyWrite))
        .explainedBy(new Store(0, Map.of(), false), Store::after, Store::answer)
        .reading(
            KeyValueStore.GET,
            random -> new Since(anyKey(random), 0),
            (Store model, Since since) -> model.get(since.key()))
        .watching(
            KeyValueStore.GET,
            random -> new Since(anyKey(random), 0),
            (since, value) -> new Since(since.key(), value.revision()));
  }

  @SimTest(seeds = SEEDS, firstSeed = FIRST_SEED, nodes = 3, clients = 2)
  void repliesMatchSequentialModel(SimCluster cluster) {
    cluster.run(service(new KeyValueStore()));
  }

  @Test
  void overAThirdOfTheWritesSucceed() {
    List<Result> results = new ArrayList<>();
    var service =
        service(new KeyValueStore())
            .endingWith(
                end -> RecipeSimulations.replies(end, KeyValueStore.CAS).forEach(results::add));

    new SimulatedRun(RunPlan.of(FIRST_SEED).withNodes(3).withClients(2), RunObserver.NONE, service)
        .run()
        .requirePassed();

    assertThat(results).filteredOn(Result::swapped).hasSizeGreaterThan(results.size() / 3);
  }

  @Test
  void detectsBuggyCompareAndSetThatComparesBoxedRevisionsByIdentity() {
    class Broken extends KeyValueStore {
      @Override
      @SuppressWarnings({"BoxedPrimitiveEquality", "ReferenceEquality"}) // Right only up to 127.
      boolean matches(long expected, long current) {
        return Long.valueOf(expected) == Long.valueOf(current);
      }
    }

    assertThat(RecipeSimulations.firstFailure(service(new Broken()))).startsWith("MODEL");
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
