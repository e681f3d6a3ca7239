package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.RaftNode;
import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.grpc.GrpcClientTransport;
import io.bowline.raft.grpc.LocalCluster;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Refusal.Invalid.Kind;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksQuery;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs handlers that throw on real nodes.
@Tag("slow")
@Timeout(180)
class RejectingServiceTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Table<Long, Long> SEATS = Table.of("seats", KeyCodec.int64(), Codec.int64());
  private static final CommandType<Long, Long> TAKE =
      CommandType.of("take", Codec.int64(), Codec.int64());
  private static final CommandType<Long, Long> UNLOCK =
      CommandType.of("unlock", Codec.int64(), Codec.int64());
  private static final QueryType<Long, Long> COUNT =
      QueryType.of("count", Codec.int64(), Codec.int64());
  private static final long UNLOCKED = -1;

  /// Until it is unlocked, fails for one seat in ten and rejects another.
  private static final RocksService SERVICE =
      RocksService.withoutSafeguards()
          .rejectingExceptions()
          .command(
              TAKE,
              (seat, tx) -> {
                tx.merge(SEATS, seat, 1L, Long::sum);
                boolean locked = tx.get(SEATS, UNLOCKED).isEmpty();
                if (locked && seat % 10 == 3) {
                  throw new IllegalStateException("a bug");
                }
                if (locked && seat % 10 == 7) {
                  throw new Rejection("seat " + seat + " is locked");
                }
                return seat;
              })
          .command(UNLOCK, (_, tx) -> tx.merge(SEATS, UNLOCKED, 0L, Long::sum))
          .scan(COUNT, (view, _) -> view.scan(SEATS).mapToLong(seat -> seat.getValue()).sum());

  private volatile boolean losesReplies;

  /// A state on the heap is restored from the snapshot, and one on disk from its own records.
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retryGetsTheSameRejectionAfterSnapshotsAndFailovers(boolean onDisk) throws Exception {
    try (var cluster =
            LocalCluster.start(
                3, node -> onDisk ? node.group(SERVICE) : node.group(SERVICE.inMemory()));
        var transport = GrpcClientTransport.plaintext();
        var client =
            cluster
                .node(cluster.leader())
                .clientBuilder()
                .transport(lossy(transport))
                .timeout(MINUTE.multipliedBy(2))
                .open()) {
      client.submitAndWait(TAKE, 100L).orElseThrow();
      losesReplies = true;
      List<CompletableFuture<Outcome<Long>>> calls =
          LongStream.range(0, 50).mapToObj(seat -> client.submit(TAKE, seat)).toList();
      await().atMost(MINUTE).until(() -> cluster.client().readAndWait(COUNT, 0L).orElse(0L) == 41);
      // From here on, a command that ran again would succeed.
      long unlockedAt =
          ((Outcome.Committed<Long>) cluster.client().submitAndWait(UNLOCK, 0L)).index();
      for (NodeId id : cluster.nodes()) {
        await()
            .atMost(MINUTE)
            .until(() -> cluster.node(id).status().get().lastApplied() >= unlockedAt);
        assertThat(cluster.node(id).snapshot().get()).isInstanceOf(SnapshotOutcome.Taken.class);
        cluster.restart(id);
      }
      cluster.stop(cluster.leader());
      assertThat(calls).noneMatch(CompletableFuture::isDone);
      losesReplies = false;

      for (int seat = 0; seat < calls.size(); seat++) {
        Outcome<Long> outcome = calls.get(seat).get();
        switch (seat % 10) {
          case 3 -> assertRejected(outcome, "the handler threw an exception; see the server's log");
          case 7 -> assertRejected(outcome, "seat " + seat + " is locked");
          default -> assertThat(outcome.orElseThrow()).isEqualTo(seat);
        }
      }
      assertThat(cluster.client().readAndWait(COUNT, 0L).orElseThrow()).isEqualTo(41);
    }
  }

  @Test
  void everyFormOfACallGetsARejectionAsARefusal() throws Exception {
    try (var cluster = LocalCluster.start(1, node -> node.group(SERVICE))) {
      RaftNode<Command, Reply> node = cluster.node(cluster.leader());
      String reason = "seat 7 is locked";
      assertRejected(cluster.client().submitAndWait(TAKE, 7L), reason);
      assertRejected(node.propose(TAKE, 7L).get(), reason);
      assertRejected(node.propose(TAKE.command(7L)).get(), reason);
      assertRejected(cluster.client().submitAndWait(TAKE.command(7L)), reason);

      var session = node.openSession().get().orElseThrow();
      long sequence = session.nextSequence();
      // The attempts overlap, and neither leaves the other in doubt.
      var first = session.propose(sequence, TAKE.command(7L));
      assertRejected(session.propose(sequence, TAKE, 7L).get(), reason);
      assertRejected(first.get(), reason);
      node.propose(UNLOCK, 0L).get().orElseThrow();
      assertRejected(session.propose(sequence, TAKE, 7L).get(), reason);
    }
  }

  @Test
  void clientWithoutCodecsTellsARejectionFromAnUnknownCommand() throws Exception {
    try (var cluster = LocalCluster.start(1, node -> node.group(SERVICE));
        var transport = GrpcClientTransport.plaintext()) {
      RaftNode<Command, Reply> node = cluster.node(cluster.leader());
      String address = node.status().get().membership().members().getFirst().address();
      try (var client =
          RaftClient.builder()
              .cluster(ClusterId.of("local"))
              .typed()
              .group(node.group())
              .addresses(List.of(address))
              .transport(transport)
              .timeout(MINUTE)
              .open()) {
        var unknown = CommandType.of("unknown", Codec.int64(), Codec.int64());

        assertThat(client.submitAndWait(TAKE.command(1L)).orElseThrow().value(TAKE)).isEqualTo(1);
        assertRejected(client.submitAndWait(TAKE.command(7L)), "seat 7 is locked");
        assertThat(client.submitAndWait(unknown.command(7L)))
            .isInstanceOf(Outcome.NotCommitted.class);
      }
    }
  }

  @Test
  void everyCallerTellsARejectionFromABugAndFromARefusal() throws Exception {
    var write = CommandType.of("write", Codec.int64(), Codec.int64());
    var read = CommandType.of("read", Codec.int64(), Codec.int64());
    var unknown = CommandType.of("unknown", Codec.int64(), Codec.int64());
    RocksService service =
        SERVICE
            .maxWriteBytes(1_024)
            .maxReadBytes(1_024)
            .command(
                write,
                (rows, tx) -> {
                  LongStream.range(0, rows).forEach(seat -> tx.put(SEATS, seat, 1L));
                  return rows;
                })
            .command(
                read,
                (times, tx) ->
                    LongStream.range(0, times).map(_ -> tx.get(SEATS, 0L).orElseThrow()).sum());
    var simulated =
        SimulatedCluster.of(1).serve(ServiceUnderTest.of(service).allowingHandlerExceptions());
    try (var cluster = LocalCluster.start(1, node -> node.group(service))) {
      RaftNode<Command, Reply> node = cluster.node(cluster.leader());
      List<BiFunction<CommandType<Long, Long>, Long, Outcome<Long>>> callers =
          List.of(
              (type, request) -> cluster.client().submit(type, request).join(),
              (type, request) -> node.propose(type, request).join(),
              simulated::tryToWrite);
      for (var caller : callers) {
        caller.apply(write, 1L).orElseThrow();

        assertThat(kindOf(caller.apply(TAKE, 7L))).isEqualTo(Kind.REJECTED);
        assertThat(kindOf(caller.apply(TAKE, 3L))).isEqualTo(Kind.HANDLER_FAILED);
        assertThat(kindOf(caller.apply(write, 100L))).isEqualTo(Kind.HANDLER_FAILED);
        assertThat(kindOf(caller.apply(read, 100L))).isEqualTo(Kind.HANDLER_FAILED);
      }
      assertThat(kindOf(cluster.client().submitAndWait(unknown, 1L))).isEqualTo(Kind.REFUSED);
      assertThat(LongStream.of(7, 3))
          .map(seat -> kindOf(cluster.client().submitAndWait(TAKE.command(seat))))
          .containsExactly(Kind.REJECTED, Kind.HANDLER_FAILED);
    }
  }

  private static Kind kindOf(Outcome<?> outcome) {
    return ((Refusal.Invalid) ((Outcome.NotCommitted<?>) outcome).refusal()).kind();
  }

  @Test
  void rejectionInAQueryArrivesAsItsReason() throws Exception {
    RocksQuery.Answerer<Long, Long> rejecting =
        (_, seat) -> {
          throw new Rejection("no seat " + seat);
        };
    var lookup = QueryType.of("lookup", Codec.int64(), Codec.int64());
    var scan = QueryType.of("scan", Codec.int64(), Codec.int64());
    RocksService service = SERVICE.lookup(lookup, rejecting).scan(scan, rejecting);
    try (var cluster = LocalCluster.start(1, node -> node.group(service))) {
      for (var query : List.of(lookup, scan)) {
        assertRejected(cluster.client().readAndWait(query, 4L), "no seat 4");
        assertThat(cluster.node(cluster.leader()).read(query, 4L).get())
            .isEqualTo(
                new Outcome.NotCommitted<>(new Refusal.Invalid("no seat 4"), cluster.leader()));
      }
    }
  }

  @Test
  void simulatedTypedWriteEndsLikeARealOne() {
    var seats = SimulatedCluster.of(1).serve(ServiceUnderTest.of(SERVICE));

    assertThat(seats.tryToWrite(TAKE, 1L).orElseThrow()).isEqualTo(1);
    assertRejected(seats.tryToWrite(TAKE, 7L), "seat 7 is locked");
  }

  @Test
  void haltNamesTheTimerAndDoesNotOfferToDropACommand() throws Exception {
    TimerTable<String> holds = TimerTable.of("holds", KeyCodec.utf8());
    RocksService service =
        RocksService.withoutSafeguards()
            .command(
                TAKE,
                (seat, tx) -> {
                  holds.schedule(tx, "row\n" + seat, Duration.ZERO);
                  return seat;
                })
            .timers(holds, (_, tx) -> tx.delete(SEATS, tx.get(SEATS, 0L).orElseThrow()));
    try (var cluster = LocalCluster.start(1, node -> node.group(service))) {
      RaftNode<Command, Reply> node = cluster.node(cluster.leader());
      cluster.client().submitAndWait(TAKE, 5L).orElseThrow();

      assertThat(haltReason(node))
          .contains("a timer of table 'holds' threw java.util.NoSuchElementException")
          .doesNotContain("--stop-before", "row");
    }
  }

  @Test
  void rejectionOutsideARocksServiceHaltsAndSaysSo() throws Exception {
    RocksStateMachine<String, String> plain =
        RocksStateMachine.inMemory((_, _) -> {
          throw new Rejection("no");
        });
    try (var cluster =
        LocalCluster.start(
            1, node -> node.group(plain).commands(Codec.utf8()).replies(Codec.utf8()))) {
      RaftNode<String, String> node = cluster.node(cluster.leader());

      assertThat(node.propose("a").get()).isInstanceOf(Outcome.Unknown.class);
      assertThat(haltReason(node)).contains("only a RocksService's handlers may throw this");
    }
  }

  private static String haltReason(RaftNode<?, ?> node) {
    return await()
        .atMost(MINUTE)
        .until(() -> node.status().get().haltedBecause(), Objects::nonNull);
  }

  private static void assertRejected(Outcome<?> outcome, String reason) {
    assertThat(outcome).isEqualTo(new Outcome.NotCommitted<>(new Refusal.Invalid(reason), null));
  }

  private ClientTransport lossy(ClientTransport transport) {
    return new ClientTransport() {
      @Override
      public Connection connect(String address, Listener client) {
        return transport.connect(
            address,
            new Listener() {
              @Override
              public void opened() {
                client.opened();
              }

              @Override
              public void replies(List<ClientReply> replies) {
                client.replies(
                    replies.stream()
                        .filter(reply -> !(losesReplies && reply instanceof ClientReply.Done))
                        .toList());
              }

              @Override
              public void writable() {
                client.writable();
              }

              @Override
              public void closed(String reason) {
                client.closed(reason);
              }
            });
      }

      @Override
      public void close() {
        transport.close();
      }
    };
  }
}
