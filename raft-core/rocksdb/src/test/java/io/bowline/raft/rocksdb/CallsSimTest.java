package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.CallPerformer;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;

class CallsSimTest {
  private static final CallTable<Long, Long> PINGS =
      CallTable.of("pings", Codec.int64(), Codec.int64());
  private static final Table<String, Long> SUMS = Table.of("sums", KeyCodec.utf8(), Codec.int64());
  private static final CommandType<Long, Boolean> PING =
      CommandType.of("ping", Codec.int64(), Codec.bool());
  private static final QueryType<String, Long> SUM =
      QueryType.of("sum", Codec.utf8(), Codec.int64());

  private static final RocksService WITHOUT_CALLS =
      RocksService.of(SUMS).command(PING, (_, _) -> true);

  /// Few keys, so that late results meet later calls. Some results need a second try.
  private static RocksService serviceWithCallsFrom(int level) {
    return RocksService.of(SUMS)
        .applicationLevel(level)
        .command(
            PING,
            (number, tx) -> {
              if (tx.applicationLevel() >= level && !PINGS.isPending(tx, "k" + number % 8)) {
                PINGS.start(tx, "k" + number % 8, number);
              }
              return true;
            })
        .calls(
            PINGS,
            (number, echo, tx) -> {
              if (!echo.equals(number)) {
                throw new IllegalStateException("the result of another call");
              } else if (number % 50 == 0 && tx.timeNanos() < 50_000_000_000L) {
                throw new Rejection("too early");
              }
              tx.merge(SUMS, "", echo, Long::sum);
            })
        .lookup(SUM, (view, key) -> view.get(SUMS, key).orElse(0L));
  }

  private static ServiceUnderTest<Command, Reply, ?> underTest(RocksService service) {
    return ServiceUnderTest.of(service).asking((_, serial) -> PING.command(serial));
  }

  private static CallPerformer<Long, Long> echo(AtomicLong attempts) {
    return PINGS.by((_, number) -> {
      attempts.incrementAndGet();
      return number;
    });
  }

  private static void requireAttempts(AtomicLong attempts) {
    if (attempts.get() == 0) {
      throw new AssertionError("no call was performed");
    }
  }

  @SimTest(seeds = 2, clients = 1)
  void eachResultReachesItsOwnCallAndTheModelOnce(SimCluster cluster) {
    cluster.run(
        underTest(serviceWithCallsFrom(1))
            .performing(AtomicLong::new, CallsSimTest::requireAttempts, CallsSimTest::echo)
            .explainedBy(
                0L, (sum, _) -> sum, (_, in) -> in.is(PING) ? PING.reply(true) : Reply.tick())
            .completing(PINGS, (Long sum, Long number, Long _) -> sum + number)
            .reading(SUM, _ -> "", (Long sum, String _) -> sum));
  }

  @SimTest(seeds = 1, nodes = 1, clients = 1, operations = 2, schedule = "# no faults")
  void modelThatThrowsOnATickIsNamedAsTheCause(SimCluster cluster) {
    var service =
        underTest(serviceWithCallsFrom(1))
            .performing(AtomicLong::new, _ -> {}, CallsSimTest::echo)
            .explainedBy(0L, (_, in) -> in.request(PING), (_, _) -> PING.reply(true))
            .advancingTime((Long last, Long _) -> last);

    assertThatThrownBy(() -> cluster.run(service))
        .hasMessageContainingAll("MODEL broken", "the model threw", "Reply.tick()")
        .hasMessageNotContaining("fix the state machine");
  }

  @Tag("slow")
  @SimTest(seeds = 2, upgrade = true, nodes = 3, clients = 1)
  void deployedServiceAddsCallsAtANewLevel(SimCluster cluster) {
    cluster.run(
        underTest(serviceWithCallsFrom(2))
            .performing(AtomicLong::new, CallsSimTest::requireAttempts, CallsSimTest::echo)
            .upgradedFrom(underTest(WITHOUT_CALLS)));
  }

  @Tag("slow")
  @SimTest(seeds = 1, nodes = 3, clients = 1, schedule = "# no faults")
  void callThatStaysPendingFailsTheRun(SimCluster cluster) {
    CallPerformer<Long, Long> broken =
        PINGS.by((_, _) -> {
          throw new IOException("card declined");
        });
    var service = underTest(serviceWithCallsFrom(1)).performing(Object::new, _ -> {}, _ -> broken);

    assertThatThrownBy(() -> cluster.run(service))
        .hasMessageContainingAll("CALLS_COMPLETE", "call table 'pings'", "card declined");
  }

  @Tag("slow")
  @SimTest(seeds = 1, nodes = 1, clients = 1, schedule = "# no faults")
  @SuppressWarnings("NullAway") // The null is the mistake under test.
  void nullResultIsNamedAsTheCause(SimCluster cluster) {
    var service =
        underTest(serviceWithCallsFrom(1))
            .performing(Object::new, _ -> {}, _ -> PINGS.by((_, _) -> null));

    assertThatThrownBy(() -> cluster.run(service))
        .hasMessageContainingAll("call table 'pings'", "the function returned null");
  }

  @Tag("slow")
  @SimTest(seeds = 1, nodes = 1, clients = 1, schedule = "# no faults", shrinking = 0)
  void resultThatDoesNotEncodeIsNamedAsTheCause(SimCluster cluster) {
    Codec<Long> broken = Codec.of(number -> new byte[Math.toIntExact(number)], _ -> 0L);
    CallPerformer<Long, Long> performer =
        CallTable.of("pings", Codec.int64(), broken).by((_, _) -> Long.MAX_VALUE);
    var service =
        underTest(serviceWithCallsFrom(1)).performing(Object::new, _ -> {}, _ -> performer);

    assertThatThrownBy(() -> cluster.run(service))
        .hasMessageContainingAll("call table 'pings'", "cannot be stored", "ArithmeticException");
  }

  @Tag("slow")
  @SimTest(seeds = 1, nodes = 1, clients = 1, schedule = "# no faults")
  void resultHandlerThatThrowsIsAdvisedToReturn(SimCluster cluster) {
    var service =
        underTest(serviceWithCallsFrom(1))
            .performing(Object::new, _ -> {}, _ -> PINGS.by((_, number) -> number + 1));

    assertThatThrownBy(() -> cluster.run(service))
        .hasMessageContaining("return, to ignore the result")
        .hasMessageNotContaining("throw a Rejection");
  }

  @SimTest(seeds = 1)
  void runNeedsAFunctionForEachCallTable(SimCluster cluster) {
    assertThatThrownBy(() -> cluster.run(underTest(serviceWithCallsFrom(1))))
        .hasMessageContaining(
            "call table 'pings' has no function: call ServiceUnderTest.performing");
  }
}
