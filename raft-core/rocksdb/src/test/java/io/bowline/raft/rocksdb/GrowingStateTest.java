package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.engine.MemoryEngine;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Simulates a service that adds a row, two timers and a call with each command.
class GrowingStateTest {
  private static final Table<Long, String> ORDERS =
      Table.of("orders", KeyCodec.int64(), Codec.utf8());
  private static final TimerTable<Long> REMINDERS = TimerTable.of("reminders", KeyCodec.int64());
  private static final DateTable<Long> WARRANTIES = DateTable.of("warranties", KeyCodec.int64());
  private static final CallTable<Long, Boolean> CHARGES =
      CallTable.of("charges", Codec.int64(), Codec.bool());
  private static final CommandType<String, Long> PLACE =
      CommandType.of("place", Codec.utf8(), Codec.int64());
  private static final QueryType<Long, Long> COUNT_NEWEST =
      QueryType.of("count-newest", Codec.int64(), Codec.int64());

  private static final RocksService SERVICE =
      RocksService.of(ORDERS)
          .command(PLACE, GrowingStateTest::place)
          .timers(REMINDERS, (id, tx) -> tx.put(ORDERS, id, "reminded"))
          .timers(WARRANTIES, (id, tx) -> tx.put(ORDERS, id, "expired"))
          .calls(CHARGES, (id, _, tx) -> tx.put(ORDERS, id, "paid"))
          .scan(
              COUNT_NEWEST,
              (view, most) -> view.scan(ORDERS.range().reversed()).limit(most).count());

  private static long place(String item, RocksTransaction tx) {
    long id = tx.keys(ORDERS.range().reversed()).findFirst().orElse(0L) + 1;
    tx.put(ORDERS, id, item);
    REMINDERS.schedule(tx, id, Duration.ofSeconds(1));
    WARRANTIES.schedule(tx, id, tx.now().plus(Duration.ofDays(30)));
    CHARGES.start(tx, "order/" + id, id);
    return id;
  }

  private static <M extends RocksStateMachine<Command, Reply>>
      ServiceUnderTest<Command, Reply, M> modelled(ServiceUnderTest<Command, Reply, M> service) {
    return service
        .asking(random -> PLACE.command("item" + random.nextInt(100)))
        .explainedBy(
            0L,
            (count, command) -> command.is(PLACE) ? count + 1 : count,
            (count, command) -> command.is(PLACE) ? PLACE.reply(count) : Reply.tick())
        .advancingDate((Long count, Instant _) -> count)
        .reading(
            COUNT_NEWEST,
            random -> random.nextLong(10),
            (Long count, Long most) -> Math.min(count, most))
        .performing(Object::new, _ -> {}, _ -> CHARGES.by((_, _) -> true));
  }

  @Tag("long")
  @SimTest(seeds = 5)
  void survivesRandomFaults(SimCluster cluster) {
    cluster.run(modelled(ServiceUnderTest.of(SERVICE)));
  }

  @Test
  void commandCostsNoMoreAfterAThousandCommandsThanAfterAHundred() {
    assertSteadyCost(100, 1_000);
  }

  @Test
  @Tag("long")
  void commandCostsNoMoreAfterTwentyThousandCommandsThanAfterTwoThousand() {
    assertSteadyCost(2_000, 20_000);
  }

  /// A copy inside the engine passes no reader, so the test also counts the allocated bytes. It
  /// compares medians, which leave out the few commands that are followed by a snapshot.
  private static void assertSteadyCost(int fewCommands, int manyCommands) {
    RowCounter counter = new RowCounter();
    var service =
        ServiceUnderTest.of(() ->
                RocksStateMachine.create(
                    counter.wrap(new MemoryEngine()), SERVICE.newApplication()))
            .hashedBy(RocksStateMachine::stateHash);
    var orders = SimulatedCluster.of(1).serve(modelled(service));
    var thread = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long[] rows = new long[manyCommands];
    long[] bytes = new long[rows.length];

    for (int i = 0; i < rows.length; i++) {
      counter.rows = 0;
      long allocated = thread.getCurrentThreadAllocatedBytes();
      orders.write(PLACE, "book");
      orders.read(COUNT_NEWEST, 5L);
      bytes[i] = thread.getCurrentThreadAllocatedBytes() - allocated;
      rows[i] = counter.rows;
    }

    Map.of("rows", rows, "bytes", bytes)
        .forEach((unit, costs) -> {
          long early = medianBefore(fewCommands, costs);
          assertThat(medianBefore(manyCommands, costs)).as(unit).isBetween(1L, early + early / 5);
        });
  }

  private static long medianBefore(int end, long[] costs) {
    return Arrays.stream(costs, end - 50, end).sorted().toArray()[25];
  }
}
