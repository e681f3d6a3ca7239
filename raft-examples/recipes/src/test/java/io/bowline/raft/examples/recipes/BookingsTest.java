package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.LeaderTask;
import io.bowline.raft.Leadership;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The samples of docs/guide/timers-and-watches.md.
class BookingsTest {
  static AutoCloseable holdBestSeat(Leadership<Command, Reply> lead) {
    var _ =
        lead.propose(Bookings.HOLD, new Bookings.Claim("A1", "house"))
            .thenAccept(Outcome::orElseThrow)
            .exceptionally(failure -> {
              lead.fail(failure);
              return null;
            });
    return () -> {};
  }

  private static String anySeat(RandomGenerator random) {
    return "B" + random.nextInt(50);
  }

  private static Command anyCommand(RandomGenerator random) {
    var claim = new Bookings.Claim(anySeat(random), random.nextBoolean() ? "ada" : "bob");
    return (random.nextInt(50) == 0 ? Bookings.BOOK : Bookings.HOLD).command(claim);
  }

  private static ServiceUnderTest<Command, Reply, RocksStateMachine<Command, Reply>> simulated(
      RocksService bookings) {
    return ServiceUnderTest.of(bookings)
        .asking(BookingsTest::anyCommand)
        .explainedBy(BookingsModel.EMPTY, BookingsModel::after, BookingsModel::reply)
        .advancingTime(BookingsModel::at)
        .reading(Bookings.FEED, random -> random.nextLong(500), BookingsModel::feed)
        .reading(Bookings.MILLIS_LEFT, BookingsTest::anySeat, BookingsModel::millisLeft)
        .watching(Bookings.FEED, _ -> 0L, (_, feed) -> feed.revision())
        .whileLeader(BookingsTest::holdBestSeat);
  }

  @SimTest(seeds = 2, firstSeed = 5, nodes = 3, clients = 2)
  void survivesFaults(SimCluster cluster) {
    cluster.run(simulated(Bookings.SERVICE).holding(BookingsTest::noHoldIsOverdue));
  }

  private static void noHoldIsOverdue(RocksStateMachine<?, ?> machine) {
    machine.inspect(view ->
        assertThat(Bookings.HOLDS.nextDeadline(view).orElse(Long.MAX_VALUE))
            .isGreaterThan(view.timeNanos()));
  }

  @Test
  void detectsATimerThatIsATenthLate() {
    assertThat(RecipeSimulations.firstFailure(simulated(withLateTimer()))).startsWith("MODEL");
  }

  static RocksService withLateTimer() {
    return bookingsWith(
        (claim, tx) -> {
          boolean held = Bookings.hold(claim, tx);
          if (held) {
            Bookings.HOLDS.schedule(tx, claim.seat(), Duration.ofMillis(2_200));
          }
          return held;
        },
        Bookings::expire);
  }

  @Test
  void detectsAnExpiryThatLeavesItsRow() {
    RocksService leaking =
        bookingsWith(Bookings::hold, (seat, tx) -> Bookings.publish(seat + " free", tx));

    assertThat(RecipeSimulations.firstFailure(simulated(leaking))).startsWith("MODEL");
  }

  @Test
  void detectsAQueryThatTakesAnOverdueHoldForABooking() {
    var booked = QueryType.of("booked", Codec.utf8(), Codec.bool());
    RocksService wrong =
        Bookings.SERVICE.lookup(
            booked,
            (view, seat) ->
                view.get(Bookings.GUESTS, seat).isPresent()
                    && Bookings.HOLDS.get(view, seat).orElse(0) <= view.timeNanos());
    var service =
        ServiceUnderTest.of(wrong)
            .asking(_ -> Bookings.HOLD.command(new Bookings.Claim("A1", "ada")))
            .explainedBy(BookingsModel.EMPTY, BookingsModel::after, BookingsModel::reply)
            .advancingTime(BookingsModel::at)
            .reading(booked, _ -> "A1", (BookingsModel _, String _) -> false);

    assertThat(RecipeSimulations.firstFailure(service)).startsWith("MODEL");
  }

  private static RocksService bookingsWith(
      BiFunction<Bookings.Claim, RocksTransaction, Boolean> hold,
      BiConsumer<String, RocksTransaction> expire) {
    return RocksService.of(Bookings.GUESTS, Bookings.EVENTS)
        .command(Bookings.HOLD, hold)
        .command(Bookings.BOOK, Bookings::book)
        .timers(Bookings.HOLDS, expire)
        .lookup(Bookings.FEED, Bookings::feed)
        .lookup(Bookings.MILLIS_LEFT, Bookings::millisLeft);
  }

  @Test
  void taskThatFailsStartsAgainInTheSimulator() {
    List<Long> starts = new ArrayList<>();
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var bookings =
        cluster.serve(
            ServiceUnderTest.of(Bookings.SERVICE)
                .whileLeader(lead -> {
                  starts.add(lead.fencingToken());
                  if (starts.size() > 1) {
                    return holdBestSeat(lead);
                  }
                  lead.fail(new IOException("no broker"));
                  return () -> {};
                }));

    var feed = bookings.await(Bookings.FEED, 0L, Duration.ofMinutes(1));

    assertThat(bookings.outcomeOf(feed).orElseThrow().events()).containsExactly("A1 held");
    assertThat(starts).containsExactly(starts.getFirst(), starts.getFirst());
  }

  static void follow(RaftClient<Command, Reply> client, Flow.Subscriber<Bookings.Feed> subscriber) {
    client.follow(Bookings.FEED, 0L, (_, feed) -> feed.revision()).subscribe(subscriber);
  }

  @Test
  @Tag("slow")
  @Timeout(120)
  void leaderTaskSeesAHoldExpireAndABookingStay() throws Exception {
    BlockingQueue<String> display = new LinkedBlockingQueue<>();
    try (var nodes =
        LocalCluster.start(
            1,
            node -> {
              var group = node.group(Bookings.SERVICE);
              group.whileLeader(
                  LeaderTask.onThread(
                      "display",
                      lead -> {
                        for (long seen = 0; lead.isActive(); ) {
                          var feed =
                              lead.node()
                                  .await(Bookings.FEED, seen, Duration.ofMinutes(1))
                                  .get()
                                  .orElseThrow();
                          display.addAll(feed.events());
                          seen = feed.revision();
                        }
                      }));
              return group;
            })) {
      var ada = new Bookings.Claim("A1", "ada");
      var bob = new Bookings.Claim("A2", "bob");
      var client = nodes.client();
      do {
        client.submitAndWait(Bookings.HOLD, ada).orElseThrow();
      } while (!client.submitAndWait(Bookings.BOOK, ada).orElseThrow());
      while (!display.take().equals("A1 booked")) {
        // On a slow machine, the first hold may have expired.
      }
      client.submitAndWait(Bookings.HOLD, bob).orElseThrow();

      assertThat(List.of(display.take(), display.take())).containsExactly("A2 held", "A2 free");
      assertThat(client.submitAndWait(Bookings.BOOK, bob).orElseThrow()).isFalse();
    }
  }
}
