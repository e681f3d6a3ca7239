package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.Table;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the queues on data from a release that stored no heads. */
class QueueUpgradeTest {
  private static final CommandType<String, String> CLEAR =
      CommandType.of("clear", Codec.utf8(), Codec.utf8());

  private final RocksStateMachine<Command, Reply> state =
      new Scheduler()
          .service()
          .command(
              CLEAR,
              (name, tx) -> {
                var table = Table.of(name, KeyCodec.utf8(), Codec.bytes());
                tx.keys(table.range()).forEach(key -> tx.delete(table, key));
                return name;
              })
          .inMemory();

  @Test
  void newJobDoesNotHideOlderOnes() {
    long oldJob = submit();
    state.call(CLEAR, "free-head");
    long newJob = submit();

    assertThat(take("ann")).isEqualTo(oldJob);
    assertThat(take("bob")).isEqualTo(newJob);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void olderWaitersKeepTheirPlaces(boolean anotherJoins) {
    take("ann");
    take("bob");
    state.call(CLEAR, "heads");
    if (anotherJoins) {
      take("eve");
    }

    assertThat(submit()).isEqualTo(state.call(Scheduler.ASSIGNED, "ann").id());
    assertThat(submit()).isEqualTo(state.call(Scheduler.ASSIGNED, "bob").id());
  }

  private long submit() {
    return state.call(Scheduler.SUBMIT, new Scheduler.Submit("resize", 0));
  }

  private long take(String worker) {
    return state.call(Scheduler.TAKE, new Scheduler.Take(worker, 60_000, 60_000)).id();
  }
}
