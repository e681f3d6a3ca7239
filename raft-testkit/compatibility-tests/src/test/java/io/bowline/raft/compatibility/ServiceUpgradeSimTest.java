package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests that random upgrades find the usual mistakes in a release, and pass a correct one.
@Tag("slow")
class ServiceUpgradeSimTest {
  private static final TimerTable<String> EXPIRY = TimerTable.of("expiry", KeyCodec.utf8());

  private enum Mistake {
    NONE,
    MISSING_GUARD,
    WRITTEN_NULL,
    CHANGED_REQUEST,
    TIGHTENED_CONSTRUCTOR
  }

  /// A warehouse whose stock expires.
  private static final class Version1 {
    record OldDelivery(String item, long count) {}

    record OldStock(long count) {}

    static final CommandType<OldDelivery, Long> DELIVER =
        CommandType.of("deliver", JacksonCodec.of(OldDelivery.class), Codec.int64());
    static final QueryType<String, OldStock> STOCK =
        QueryType.of("stock", Codec.utf8(), JacksonCodec.of(OldStock.class));
    static final Table<String, OldStock> ITEMS =
        Table.of("items", KeyCodec.utf8(), JacksonCodec.of(OldStock.class));
    static final RocksService SERVICE =
        RocksService.withoutSafeguards()
            .command(
                DELIVER,
                (in, tx) -> {
                  long count =
                      tx.get(ITEMS, in.item()).map(OldStock::count).orElse(0L) + in.count();
                  tx.put(ITEMS, in.item(), new OldStock(count));
                  EXPIRY.schedule(tx, in.item(), Duration.ofSeconds(2));
                  return count;
                })
            .lookup(STOCK, (view, item) -> view.get(ITEMS, item).orElse(new OldStock(0)))
            .timers(EXPIRY, (item, tx) -> tx.delete(ITEMS, item));
  }

  /// Limits a delivery, stores its supplier, adds a command, and changes the query's answer.
  private static final class Version2 {
    static final long MAX_DELIVERY = 90;

    record Delivery(String item, long count, String supplier) {}

    record Stock(long count, String supplier) {}

    static final CommandType<String, Long> DISCARD =
        CommandType.of("discard", Codec.utf8(), Codec.int64()).since(2);
    static final QueryType<String, Stock> STOCK =
        QueryType.of("stock", Codec.utf8(), JacksonCodec.of(Stock.class).omittingNulls());

    final CommandType<Delivery, Long> deliver;
    final RocksService service;

    Version2(Mistake mistake) {
      Codec<Delivery> json = JacksonCodec.of(Delivery.class).omittingNulls();
      deliver =
          CommandType.of(
              "deliver",
              mistake == Mistake.TIGHTENED_CONSTRUCTOR
                  ? Codec.of(json::encode, bytes -> requireSmall(json.decode(bytes)))
                  : json,
              Codec.int64());
      var stocks = JacksonCodec.of(Stock.class);
      Table<String, Stock> items =
          Table.of(
              "items",
              KeyCodec.utf8(),
              mistake == Mistake.WRITTEN_NULL ? stocks : stocks.omittingNulls());
      service =
          RocksService.withoutSafeguards()
              .command(
                  deliver,
                  (in, tx) -> {
                    boolean isLimited =
                        tx.applicationLevel() >= 2 || mistake == Mistake.MISSING_GUARD;
                    long count =
                        tx.get(items, in.item()).map(Stock::count).orElse(0L)
                            + (isLimited ? Math.min(in.count(), MAX_DELIVERY) : in.count());
                    String supplier = tx.applicationLevel() >= 2 ? in.supplier() : null;
                    tx.put(items, in.item(), new Stock(count, supplier));
                    EXPIRY.schedule(tx, in.item(), Duration.ofSeconds(2));
                    return count;
                  })
              .command(DISCARD, (item, tx) -> tx.remove(items, item).map(Stock::count).orElse(0L))
              .lookup(STOCK, (view, item) -> view.get(items, item).orElse(new Stock(0, "none")))
              .timers(EXPIRY, (item, tx) -> tx.delete(items, item));
    }

    static Delivery requireSmall(Delivery delivery) {
      if (delivery.count() > MAX_DELIVERY) {
        throw new IllegalArgumentException("count is too large");
      }
      return delivery;
    }

    Command generate(RandomGenerator random) {
      String supplier = random.nextInt(4) == 0 ? "acme" : null;
      return random.nextInt(3) == 0
          ? DISCARD.command(item(random))
          : deliver.command(new Delivery(item(random), random.nextLong(MAX_DELIVERY), supplier));
    }
  }

  private static String item(RandomGenerator random) {
    return "item" + random.nextInt(20);
  }

  private static ServiceUnderTest<Command, Reply, RocksStateMachine<Command, Reply>> release(
      Mistake mistake) {
    var older =
        ServiceUnderTest.of(Version1.SERVICE::inMemory)
            .recoveredBy(RocksStateMachine::afterCrash)
            .asking(random ->
                Version1.DELIVER.command(
                    new Version1.OldDelivery(item(random), random.nextLong(100))));
    Version2 version = new Version2(mistake);
    var newer =
        ServiceUnderTest.of(version.service::inMemory)
            .recoveredBy(RocksStateMachine::afterCrash)
            .asking(random -> version.generate(random))
            .reading(Version2.STOCK, ServiceUpgradeSimTest::item)
            .upgradedFrom(older);
    return mistake == Mistake.CHANGED_REQUEST
        ? newer
        : newer.legacyCommands(1, Command.codec(List.of(Version1.DELIVER)));
  }

  /// Returns only odd seeds, because the even ones run only the new version.
  private static LongStream upgradingSeeds(int count) {
    return LongStream.iterate(1, seed -> seed + 2).limit(count);
  }

  private static RunPlan plan(long seed) {
    return RunPlan.of(seed)
        .withUpgrade(true)
        .withNodes(seed % 10 == 9 ? 5 : 3)
        .withClients(2)
        .withLength(Duration.ofSeconds(10));
  }

  private static String firstFailure(Mistake mistake) {
    return upgradingSeeds(5)
        .mapToObj(ServiceUpgradeSimTest::plan)
        .map(plan -> new SimulatedRun(plan, RunObserver.NONE, release(mistake)).run().failure())
        .filter(Objects::nonNull)
        // A node may halt on a command before any other has applied it, which reports less.
        .filter(failure -> !failure.check().equals("NODE_RUNS"))
        .map(SimulationFailure::getMessage)
        .findFirst()
        .orElse("ten seeds passed");
  }

  private static void assertFound(Mistake mistake, String problem) {
    assertThat(firstFailure(mistake))
        .contains("VERSIONS_AGREE", problem, "'deliver ", "Delivery[item=item")
        .contains("the old version (level 1)", "the new version (level 2)");
  }

  @Test
  void findsAMissingGuard() {
    assertFound(Mistake.MISSING_GUARD, "replied");
  }

  @Test
  void findsAWrittenNullField() {
    assertFound(Mistake.WRITTEN_NULL, "hold different states");
  }

  @Test
  void findsAChangedRequest() {
    assertFound(Mistake.CHANGED_REQUEST, "would halt");
  }

  @Test
  void findsATightenedConstructor() {
    assertFound(Mistake.TIGHTENED_CONSTRUCTOR, "count is too large");
  }

  @Test
  void correctReleasePassesASampleOfSeeds() {
    assertCorrectReleasePasses(3);
  }

  @Test
  @Tag("long")
  @Timeout(value = 30, unit = TimeUnit.MINUTES) // It needs about seven minutes of one core.
  void correctReleasePasses200Seeds() {
    assertCorrectReleasePasses(200);
  }

  private static void assertCorrectReleasePasses(int seeds) {
    List<String> rollbacks = new ArrayList<>();
    RunObserver observer =
        new RunObserver() {
          @Override
          public void logged(long time, String level, String line) {
            if (line.startsWith("the operator rolls back")) {
              rollbacks.add(line);
            }
          }
        };
    List<Long> raised = new ArrayList<>();
    for (long seed : upgradingSeeds(seeds).toArray()) {
      var release =
          release(Mistake.NONE)
              .endingWith(end -> {
                if (end.calls().stream().anyMatch(ServiceUpgradeSimTest::isDiscard)) {
                  raised.add(seed);
                }
              });
      assertThat(new SimulatedRun(plan(seed), observer, release).run().failure()).isNull();
      System.out.printf(
          "up to seed %d: %d rollbacks, %d raises%n", seed, rollbacks.size(), raised.size());
    }
    assertThat(rollbacks).hasSizeGreaterThanOrEqualTo(seeds);
    assertThat(raised)
        .as("upgrades that reached the new command")
        .hasSizeGreaterThanOrEqualTo(seeds - seeds / 20);
  }

  private static boolean isDiscard(ClientCall<Command, Reply> call) {
    return call.ending() == ClientCall.Ending.ACKNOWLEDGED
        && call.request().value().is(Version2.DISCARD);
  }
}
