package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.Table;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Checks the queues on data from a release that stored no heads.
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

  @Test
  void earlierVersionGetsNoHeadsThatItWouldLeaveStale() throws Exception {
    List<Command> commands =
        List.of(
            Scheduler.TAKE.command(new Scheduler.Take("ann", 60_000, 60_000)),
            Scheduler.SUBMIT.command(new Scheduler.Submit("resize", 0)),
            Scheduler.SUBMIT.command(new Scheduler.Submit("upload", 0)));
    for (int i = 0; i < commands.size(); i++) {
      QueueCostTest.apply(state, i + 1, /* level= */ 1, commands.get(i));
    }

    assertThat(state.call(Scheduler.ASSIGNED, "ann").task()).isEqualTo("resize");
    for (String name : List.of("heads", "free-head")) {
      var table = Table.of(name, KeyCodec.utf8(), Codec.bytes());
      List<String> keys = state.inspect(view -> view.keys(table.range()).toList());
      assertThat(keys).as(name).isEmpty();
    }
  }

  private long submit() {
    return state.call(Scheduler.SUBMIT, new Scheduler.Submit("resize", 0));
  }

  private long take(String worker) {
    return state.call(Scheduler.TAKE, new Scheduler.Take(worker, 60_000, 60_000)).id();
  }
}
