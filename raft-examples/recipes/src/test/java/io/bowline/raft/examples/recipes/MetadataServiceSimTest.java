package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.examples.recipes.MetadataApi.Changes;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Delete;
import io.bowline.raft.examples.recipes.MetadataApi.Page;
import io.bowline.raft.examples.recipes.MetadataApi.Published;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataApi.Since;
import io.bowline.raft.examples.recipes.MetadataApi.Status;
import io.bowline.raft.examples.recipes.MetadataApi.Version;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.SimulatedService;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class MetadataServiceSimTest {
  private static final int HISTORY_SIZE = 20;

  private static ServiceUnderTest<Command, Result, RocksStateMachine<Command, Result>> service() {
    return ServiceUnderTest.of(
            () -> RocksStateMachine.inMemory(new MetadataService(HISTORY_SIZE)),
            MetadataApi.COMMANDS,
            MetadataApi.RESULTS)
        .hashedBy(RocksStateMachine::stateHash)
        .recoveredBy(RocksStateMachine::afterCrash);
  }

  private static Command anyCommand(RandomGenerator random, long serial) {
    String key = RecipeSimulations.any(random, "a/1", "a/2", "a/b/1", "ab/1");
    return switch (random.nextInt(5)) {
      case 0 -> new Delete(key);
      case 1 -> new Published(serial);
      case 2 -> new Put(key, "v" + serial);
      default -> new Put(key, "v" + serial, random.nextLong(300), null);
    };
  }

  /// A watcher of "a/" that replays the kept history must arrive at the current values.
  private static Void requireHistoryMatchesValues(RocksView view) {
    long latest = MetadataService.list(view, new Page("", null)).revision();
    Changes changes =
        MetadataService.changes(view, new Since("a/", Math.max(0, latest - HISTORY_SIZE)));
    assertThat(changes.forgotten()).isFalse();
    Map<String, Version> replayed =
        changes.events().stream()
            .collect(Collectors.toMap(Version::key, v -> v, (_, newer) -> newer, TreeMap::new));
    replayed.forEach((key, last) -> {
      assertThat(key).startsWith("a/");
      assertThat(MetadataService.get(view, key).value()).isEqualTo(last.value());
    });
    for (Version current : MetadataService.list(view, new Page("a/", null)).keys()) {
      if (current.revision() > latest - HISTORY_SIZE) {
        assertThat(replayed).containsEntry(current.key(), current);
      }
    }
    return null;
  }

  @SimTest(seeds = 2, firstSeed = 5, nodes = 3, clients = 2)
  void historyExplainsTheValuesUnderFaults(SimCluster cluster) {
    cluster.run(
        service()
            .asking(MetadataServiceSimTest::anyCommand)
            .watching(
                MetadataApi.CHANGES,
                _ -> new Since("a/", 0),
                (_, changes) -> new Since("a/", changes.revision()))
            .holding(state -> state.inspect(MetadataServiceSimTest::requireHistoryMatchesValues)));
  }

  @Test
  void keyExpiresAfterAFailoverWithoutAnotherWrite() {
    SimulatedCluster cluster = SimulatedCluster.of(3);
    SimulatedService<Command, Result> store = cluster.serve(service());
    store.write(new Put("workers/ann", "up", 60_000L, null));

    cluster.letPass(Duration.ofSeconds(50));
    cluster.crash(cluster.leader());
    cluster.letPass(Duration.ofSeconds(8));
    assertThat(store.read(MetadataApi.GET, "workers/ann").value()).isEqualTo("up");
    cluster.letPass(Duration.ofSeconds(8));

    assertThat(store.read(MetadataApi.CHANGES, new Since("workers/", 1)).events())
        .isEqualTo(List.of(new Version(2, "workers/ann", null)));
  }

  @Test
  void storesEveryValidTextUnchanged() {
    SimulatedService<Command, Result> store = SimulatedCluster.of(1).serve(service());
    store.write(new Put("é/😀", "😀é"));
    store.write(new Put("é/😀", ""));
    store.write(new Delete("é/😀"));

    assertThat(store.read(MetadataApi.CHANGES, new Since("é/", 0)).events())
        .containsExactly(
            new Version(1, "é/😀", "😀é"),
            new Version(2, "é/😀", ""),
            new Version(3, "é/😀", null));
    assertThatThrownBy(() -> new Put("k", "v" + Character.MIN_SURROGATE))
        .hasMessageContaining("unpaired surrogate at index 1");
  }

  @Test
  void unpublishedChangesAreKeptAndLimitTheWriters() {
    SimulatedService<Command, Result> store = SimulatedCluster.of(1).serve(service());
    for (int i = 0; i < HISTORY_SIZE; i++) {
      store.write(new Put("k", "v"));
    }
    assertThat(store.write(new Put("k", "v")).status()).isEqualTo(Status.BACKLOG_FULL);

    store.write(new Published(2));
    assertThat(store.write(new Put("k", "w", null, 1L))).isEqualTo(new Result(Status.CONFLICT, 20));
    assertThat(store.write(new Put("k", "w", null, 20L))).isEqualTo(new Result(Status.OK, 21));
    store.write(new Published(21));

    assertThat(store.read(MetadataApi.CHANGES, new Since("", 0)).forgotten()).isTrue();
    assertThat(store.read(MetadataApi.CHANGES, new Since("", 1)).events()).hasSize(HISTORY_SIZE);
  }
}
