package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.LeaderTask;
import io.bowline.raft.Leadership;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksStateMachine;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The samples of docs/guide/timers-and-watches.md. */
class BookingsTest {
  static AutoCloseable holdBestSeat(Leadership<Command, Reply> lead) {
    var unused =
        lead.propose(Bookings.HOLD, new Bookings.Claim("A1", "house"))
            .thenAccept(Outcome::orElseThrow)
            .exceptionally(
                failure -> {
                  lead.fail(failure);
                  return null;
                });
    return () -> {};
  }

  @SimTest(seeds = 2, firstSeed = 5, nodes = 3, clients = 2)
  void survivesFaults(SimCluster cluster) {
    cluster.run(
        ServiceUnderTest.of(Bookings.SERVICE::inMemory)
            .hashedBy(RocksStateMachine::stateHash)
            .asking(
                random ->
                    Bookings.HOLD.command(new Bookings.Claim("B" + random.nextInt(50), "ada")))
            .watching(Bookings.FEED, random -> 0L, (seen, feed) -> feed.revision())
            .whileLeader(BookingsTest::holdBestSeat));
  }

  @Test
  void taskThatFailsStartsAgainInTheSimulator() {
    List<Long> starts = new ArrayList<>();
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var bookings =
        cluster.serve(
            ServiceUnderTest.of(Bookings.SERVICE::inMemory)
                .whileLeader(
                    lead -> {
                      starts.add(lead.fencingToken());
                      if (starts.size() > 1) {
                        return holdBestSeat(lead);
                      }
                      lead.fail(new IOException("no broker"));
                      return () -> {};
                    }));

    var feed = bookings.await(Bookings.FEED, 0L, Duration.ofMinutes(1));

    assertThat(bookings.outcomeOf(feed).orElseThrow().events()).containsExactly("A1 held");
    assertThat(starts).containsExactly(starts.get(0), starts.get(0));
  }

  static void follow(RaftClient<Command, Reply> client, Flow.Subscriber<Bookings.Feed> subscriber) {
    client.follow(Bookings.FEED, 0L, (seen, feed) -> feed.revision()).subscribe(subscriber);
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
