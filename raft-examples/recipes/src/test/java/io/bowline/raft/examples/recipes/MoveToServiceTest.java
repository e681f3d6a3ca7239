package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.RaftHost;
import io.bowline.raft.RaftNode;
import io.bowline.raft.StateMachine;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Moves a plain group's rows to a service, with the steps of docs/guide/low-level.md.
@Tag("slow")
@Timeout(180)
class MoveToServiceTest {
  private static final int FROZEN_LEVEL = 2;
  private static final long MOVED = -1;
  private static final int BATCH_ROWS = 10;
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);

  /// The plain state machine, which counts the visits of each guest.
  private static final class PlainVisits implements StateMachine<String, Long> {
    final Map<String, Long> counts = new ConcurrentSkipListMap<>();

    @Override
    public void apply(CommittedBatch<String, Long> batch) {
      while (batch.next()) {
        boolean isFrozen = batch.applicationLevel() >= FROZEN_LEVEL;
        batch.reply(isFrozen ? MOVED : counts.merge(batch.command(), 1L, Long::sum));
      }
    }

    @Override
    public Long query(String guest) {
      return counts.getOrDefault(guest, 0L);
    }
  }

  record Row(String guest, long count) {}

  record Rows(List<Row> rows) {}

  private static final Table<String, Long> COUNTS =
      Table.of("counts", KeyCodec.utf8(), Codec.int64());
  private static final Table<String, Long> MOVE = Table.of("move", KeyCodec.utf8(), Codec.int64());
  private static final CommandType<Rows, Boolean> IMPORT =
      CommandType.of("import", JacksonCodec.stable(Rows.class), Codec.bool());
  private static final CommandType<Long, Boolean> END_IMPORT =
      CommandType.of("end-import", Codec.int64(), Codec.bool());
  private static final CommandType<String, Long> VISIT =
      CommandType.of("visit", Codec.utf8(), Codec.int64());
  private static final QueryType<String, Long> COUNT =
      QueryType.of("count", Codec.utf8(), Codec.int64());
  private static final RocksService SERVICE =
      RocksService.of(COUNTS, MOVE)
          .command(IMPORT, MoveToServiceTest::importRows)
          .command(END_IMPORT, MoveToServiceTest::endImport)
          .command(VISIT, MoveToServiceTest::visit)
          .lookup(COUNT, (view, guest) -> view.get(COUNTS, guest).orElse(0L));

  @TempDir Path root;

  private static boolean importRows(Rows batch, RocksTransaction tx) {
    if (tx.get(MOVE, "ended").isPresent()) {
      throw new Rejection("the import has ended"); // A late copy could bring back deleted rows.
    }
    for (Row row : batch.rows()) {
      if (tx.get(COUNTS, row.guest()).isEmpty()) {
        tx.put(COUNTS, row.guest(), row.count());
        tx.merge(MOVE, "rows", 1L, Long::sum);
      }
    }
    return true;
  }

  private static boolean endImport(long expectedRows, RocksTransaction tx) {
    if (tx.get(MOVE, "rows").orElse(0L) != expectedRows) {
      throw new Rejection("rows are missing");
    }
    tx.put(MOVE, "ended", 1L);
    return true;
  }

  private static long visit(String guest, RocksTransaction tx) {
    if (tx.get(MOVE, "ended").isEmpty()) {
      throw new Rejection("the import has not ended");
    }
    return tx.merge(COUNTS, guest, 1L, Long::sum);
  }

  private static void copy(List<Row> rows, RaftClient<Command, Reply> service)
      throws InterruptedException {
    for (int from = 0; from < rows.size(); from += BATCH_ROWS) {
      Rows batch = new Rows(rows.subList(from, Math.min(from + BATCH_ROWS, rows.size())));
      service.submitAndWait(IMPORT, batch).orElseThrow();
    }
  }

  @Test
  void serviceHasEveryWriteThatThePlainGroupAcknowledged() throws Exception {
    try (LoopbackHosts opened = new LoopbackHosts()) {
      List<RaftHost> hosts = List.of(opened.open("n1"), opened.open("n2"), opened.open("n3"));
      Membership members =
          Membership.of(
              hosts.stream().map(h -> Member.voter(h.node(), h.address())).toArray(Member[]::new));
      List<RaftNode<String, Long>> plain = new ArrayList<>();
      for (RaftHost host : hosts) {
        plain.add(plainGroup(host, new PlainVisits()).bootstrap(members));
      }
      LoopbackHosts.awaitLeader(plain);
      try (var old = plain.get(0).clientBuilder().timeout(MAX_WAIT).open()) {
        for (int guest = 0; guest < 25; guest++) {
          old.submitAndWait("guest" + guest).orElseThrow();
        }

        // Steps 1 and 2: each host gets the release that runs both groups.
        List<PlainVisits> states = new ArrayList<>();
        List<RaftNode<Command, Reply>> second = new ArrayList<>();
        for (RaftHost host : hosts) {
          int i = states.size();
          states.add(new PlainVisits());
          plain.get(i).close();
          plain.set(i, plainGroup(host, states.get(i)).applicationLevel(FROZEN_LEVEL).resume());
          var group = host.group(GroupId.of("service"), SERVICE);
          second.add(group.directory(root.resolve(host.node() + "-service")).bootstrap(members));
        }
        LoopbackHosts.awaitLeader(second);

        // Step 3: freeze the old group while a client writes to it.
        AtomicLong acknowledged = new AtomicLong();
        CompletableFuture<Void> writer = visitUntilMoved(old, acknowledged);
        await().atMost(MAX_WAIT).until(() -> acknowledged.get() > 0);
        await().atMost(MAX_WAIT).until(() -> freeze(plain) instanceof MembershipOutcome.Done);
        writer.get();

        // Step 4: after a linearizable read, this member's rows are final.
        await()
            .atMost(MAX_WAIT)
            .ignoreExceptions()
            .untilAsserted(() -> plain.get(2).read("", ReadMode.anyMember()).get().orElseThrow());
        assertThat(plain.get(2).applicationLevel()).isEqualTo(FROZEN_LEVEL);
        List<Row> rows = new ArrayList<>();
        states.get(2).counts.forEach((guest, count) -> rows.add(new Row(guest, count)));
        try (var service = second.getFirst().clientBuilder().timeout(MAX_WAIT).open()) {
          copy(rows.subList(0, BATCH_ROWS), service); // An attempt that was interrupted.
          assertThatThrownBy(() -> service.submitAndWait(END_IMPORT, 26L).orElseThrow())
              .hasMessageContaining("rows are missing");
          assertThatThrownBy(() -> service.submitAndWait(VISIT, "ada").orElseThrow())
              .hasMessageContaining("has not ended");
          copy(rows, service);

          // Step 5: end the import, and switch.
          service.submitAndWait(END_IMPORT, (long) rows.size()).orElseThrow();

          assertThat(service.submitAndWait(VISIT, "ada").orElseThrow())
              .isEqualTo(acknowledged.get() + 1);
          for (int guest = 0; guest < 25; guest++) {
            assertThat(service.readAndWait(COUNT, "guest" + guest).orElseThrow()).isOne();
          }
          assertThatThrownBy(() -> copy(rows, service)).hasMessageContaining("has ended");
        }
      }
    }
  }

  private GroupBuilder<String, Long> plainGroup(RaftHost host, PlainVisits state) {
    return host.group(GroupId.of("plain"), state)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .directory(root.resolve(host.node() + "-plain"));
  }

  private static MembershipOutcome freeze(List<RaftNode<String, Long>> plain) throws Exception {
    return LoopbackHosts.awaitLeader(plain).admin().raiseApplicationLevel(FROZEN_LEVEL).get();
  }

  private static CompletableFuture<Void> visitUntilMoved(
      RaftClient<String, Long> old, AtomicLong acknowledged) {
    return old.submit("ada")
        .thenCompose(outcome -> {
          if (outcome.orElseThrow() == MOVED) {
            return CompletableFuture.completedFuture(null);
          }
          acknowledged.incrementAndGet();
          return visitUntilMoved(old, acknowledged);
        });
  }
}
