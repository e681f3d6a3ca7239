package io.bowline.raft.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.CallTable;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksStateMachine;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.testkit.RunPlan;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedRun;
import io.bowline.raft.testkit.simulation.RunObserver;
import io.bowline.raft.validation.LossyWrites;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Checks what each feature level does with JSON that would read back changed. The reasons are
/// stored formats: never edit them.
class RowReadBackTest {
  private static final String REASON = "a value would read back changed; see the server's log";
  private static final CommandType<Long, Long> RUN =
      CommandType.of("run", Codec.int64(), Codec.int64());

  record Card(String number) {
    @Override
    public String number() {
      return "****";
    }
  }

  /// Its JSON does not decode, and fails with an `Error` if `isFatal`.
  record Ticket(boolean isFatal, long seat) {
    Ticket {
      if (seat < 0 && isFatal) {
        throw new OutOfMemoryError("only on this replica");
      }
      if (seat < 0) {
        throw new IllegalArgumentException("no such seat");
      }
    }

    @Override
    public long seat() {
      return -1;
    }
  }

  record Bids(SortedMap<Long, String> byPrice) {}

  record Note(Optional<String> text) {}

  private static final Card CARD = new Card("4111");
  private static final Table<Long, Card> CARDS = table("cards", Card.class);
  private static final Table<Long, Ticket> TICKETS = table("tickets", Ticket.class);
  private static final Table<Long, Bids> BOOKS = table("books", Bids.class);
  private static final Table<Long, Note> NOTES = table("notes", Note.class);
  private static final CallTable<Card, Long> CHARGES =
      CallTable.of("charges", JacksonCodec.stable(Card.class), Codec.int64());

  @TempDir Path directory;

  record Write(String detail, Consumer<RocksTransaction> action) {}

  static Stream<Write> changedRows() {
    return Stream.of(
        new Write("'cards' cannot store a value: Card.number", tx -> tx.put(CARDS, 1L, CARD)),
        new Write(
            "'charges' cannot store a value: Card.number", tx -> CHARGES.start(tx, "k", CARD)),
        new Write(
            "'tickets' cannot store a value: reading it back throws",
            tx -> tx.put(TICKETS, 1L, new Ticket(false, 1))));
  }

  @ParameterizedTest
  @MethodSource("changedRows")
  void changedRowIsRejectedFromLevelFiveAndReportedBelow(Write write) throws Exception {
    try (var state = service(swallowing(write.action())).open(directory)) {
      long empty = state.stateHash();

      var refusal = (Refusal.Invalid) apply(state, 5).refusal().orElseThrow();
      assertThat(refusal.detail()).isEqualTo(REASON);
      assertThat(refusal.kind()).isEqualTo(Refusal.Invalid.Kind.HANDLER_FAILED);
      assertThat(state.stateHash()).isEqualTo(empty);
      assertThat(state.databaseMetrics()).containsEntry("handler.exceptions", 1L);
      assertThat(state.changedRows()).isEmpty();

      assertThat(apply(state, 4).rejection()).isEmpty();
      assertThat(state.stateHash()).isNotEqualTo(empty);
      assertThat(state.changedRows().orElseThrow()).contains(write.detail()).doesNotContain("4111");
    }
  }

  @ParameterizedTest
  @MethodSource("changedRows")
  void changedRowFailsATestAtEveryLevel(Write write) {
    for (int level : List.of(4, 5)) {
      var state = service(swallowing(write.action())).inMemory();

      assertThatThrownBy(() -> apply(state, level)).hasMessageContaining(write.detail());
    }
  }

  @Test
  void errorInTheReadBackHaltsAtLevelFiveAndIsIgnoredBelow() throws Exception {
    var service = service(swallowing(tx -> tx.put(TICKETS, 1L, new Ticket(true, 1))));
    try (var state = service.open(directory)) {
      assertThat(apply(state, 4).rejection()).isEmpty();
      assertThatThrownBy(() -> apply(state, 5)).hasRootCauseInstanceOf(OutOfMemoryError.class);
    }
  }

  @SuppressWarnings("NullOptional") // That is the mistake under test.
  static Stream<Write> refusedValues() {
    String nullOptional = "Note.text is null. Use Optional.empty()";
    return Stream.of(
        new Write(
            "table 'books' cannot store a value: Bids.byPrice would lose its comparator. Use the natural order, or a List",
            tx -> tx.put(BOOKS, 1L, new Bids(new TreeMap<>(Comparator.reverseOrder())))),
        new Write(nullOptional, tx -> tx.put(NOTES, 1L, new Note(null))),
        new Write(nullOptional, _ -> JacksonCodec.stable(Note.class).encode(new Note(null))));
  }

  @ParameterizedTest
  @MethodSource("refusedValues")
  void reasonNamesAClassOnlyBelowLevelFive(Write write) throws Exception {
    try (var state = service(write.action()).open(directory)) {
      // A node applies commands in this scope.
      assertThat(LossyWrites.tolerating().call(() -> apply(state, 4)).rejection())
          .contains(write.detail());
      assertThat(LossyWrites.tolerating().call(() -> apply(state, 5)).rejection()).contains(REASON);
    }
  }

  @Test
  @Tag("slow")
  void nodeReportsAChangedRowAsFailingWork() throws Exception {
    try (RaftHost host =
            RaftHost.builder()
                .cluster(ClusterId.of("test"))
                .node(NodeId.of("n1"))
                .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
                .open();
        var node =
            host.group(GroupId.of("cards"), service(tx -> tx.put(CARDS, 1L, CARD)))
                .directory(directory)
                .bootstrap(Membership.parse("n1=" + host.address()).withFeatureLevel(4));
        var client = node.clientBuilder().timeout(Duration.ofMinutes(1)).open()) {
      assertThat(client.submitAndWait(RUN, 1L).orElseThrow()).isEqualTo(1);

      await()
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(node.status().join().service().toString())
                  .contains("read_back", "'cards'", "Card.number"));
    }
  }

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Lenient(long cents) {}

  @JsonIgnoreProperties("branch")
  record Named(long cents) {}

  record Unnamed(long cents) {}

  /// The first version of the account, whose rows are still stored.
  record Original(long cents, String branch) {}

  @Test
  @Tag("slow")
  void namingTheRemovedFieldsReplacesIgnoreUnknownInARollingUpgrade() {
    assertThat(upgradeFailure(JacksonCodec.stable(Named.class), Named::new, Named::cents)).isNull();
    assertThat(upgradeFailure(JacksonCodec.stable(Unnamed.class), Unnamed::new, Unnamed::cents))
        .contains("table 'accounts' does not decode");
  }

  private static <T> String upgradeFailure(
      Codec<T> codec, LongFunction<T> create, ToLongFunction<T> cents) {
    // The unchecked codec has the bytes with which preview 17 accepted this type.
    var older = bank(JacksonCodec.stableUnchecked(Lenient.class), Lenient::new, Lenient::cents);
    return failure(bank(codec, create, cents).upgradedFrom(older), true);
  }

  /// An odd request stores a row as the first version did, and an even one adds to that row.
  private static <T> ServiceUnderTest<Command, Reply, RocksStateMachine<Command, Reply>> bank(
      Codec<T> codec, LongFunction<T> create, ToLongFunction<T> cents) {
    Table<Long, T> accounts = Table.of("accounts", KeyCodec.int64(), codec);
    Table<Long, Original> originals = table("accounts", Original.class);
    var service =
        RocksService.withoutSafeguards()
            .command(
                RUN,
                (request, tx) -> {
                  long key = request / 2;
                  if (request % 2 == 1) {
                    tx.put(originals, key, new Original(990, "north"));
                    return 990L;
                  }
                  long sum = 10 + tx.get(accounts, key).map(cents::applyAsLong).orElse(0L);
                  tx.put(accounts, key, create.apply(sum));
                  return sum;
                });
    return ServiceUnderTest.of(service::inMemory)
        .recoveredBy(RocksStateMachine::afterCrash)
        .asking(random -> RUN.command(random.nextLong(20)));
  }

  static final class Account {
    public long cents;
  }

  record Ledger(Map<Long, Account> byId) {}

  private static final class InMemory implements StateMachine<Long, Long>, Snapshottable {
    private static final JacksonCodec<Ledger> STATE = JacksonCodec.stable(Ledger.class);
    private final boolean shares;
    private Ledger ledger;

    InMemory(boolean shares) {
      this.shares = shares;
      ledger = new Ledger(shares ? new HashMap<>() : new TreeMap<>());
    }

    @Override
    public void apply(CommittedBatch<Long, Long> batch) {
      while (batch.next()) {
        Account first = ledger.byId().computeIfAbsent(0L, _ -> new Account());
        ledger.byId().put(1L, shares ? first : new Account());
        batch.reply(0L);
      }
    }

    @Override
    public Long query(Long unused) {
      return 0L;
    }

    @Override
    public StateSnapshot snapshot() {
      return STATE.snapshotOf(ledger);
    }

    @Override
    public void restore(InputStream json) throws IOException {
      ledger = STATE.read(json);
    }
  }

  @Test
  @Tag("slow")
  void simulationFailsOnAChangedRowAndOnASnapshotThatRestoresAnotherState() {
    var cards =
        ServiceUnderTest.of(service(tx -> tx.put(CARDS, 1L, CARD))::inMemory)
            .recoveredBy(RocksStateMachine::afterCrash)
            .asking(_ -> RUN.command(1L));
    assertThat(failure(cards, false)).contains("Card.number would read back changed");

    for (boolean shares : List.of(false, true)) {
      var ledger =
          ServiceUnderTest.of(() -> new InMemory(shares), Codec.int64(), Codec.int64())
              .hashedBy(state -> state.ledger.byId().size())
              .asking(_ -> 1L);
      assertThat(failure(ledger, false)).contains(shares ? "two objects" : "would not stay so");
    }
  }

  /// Returns null if the run passes.
  private static String failure(ServiceUnderTest<?, ?, ?> service, boolean upgrades) {
    RunPlan plan =
        RunPlan.of(1)
            .withUpgrade(upgrades)
            .withNodes(3)
            .withClients(2)
            .withLength(Duration.ofSeconds(5));
    var failure = new SimulatedRun(plan, RunObserver.NONE, service).run().failure();
    return failure == null ? null : failure.getMessage();
  }

  private static <T> Table<Long, T> table(String name, Class<T> type) {
    return Table.of(name, KeyCodec.int64(), JacksonCodec.stable(type));
  }

  private static RocksService service(Consumer<RocksTransaction> write) {
    return RocksService.withoutSafeguards()
        .command(
            RUN,
            (request, tx) -> {
              write.accept(tx);
              return request;
            });
  }

  private static Consumer<RocksTransaction> swallowing(Consumer<RocksTransaction> write) {
    return tx -> {
      try {
        write.accept(tx);
      } catch (RuntimeException _) {
        // A handler must not be able to hide the failure.
      }
    };
  }

  private static Reply apply(RocksStateMachine<Command, Reply> state, int level) throws Exception {
    List<Reply> replies = new ArrayList<>();
    state.apply(
        new CommittedBatch<>() {
          @Override
          public boolean next() {
            return replies.isEmpty();
          }

          @Override
          public long index() {
            return 1;
          }

          @Override
          public long timeNanos() {
            return 0;
          }

          @Override
          public int featureLevel() {
            return level;
          }

          @Override
          public Command command() {
            return RUN.command(1L);
          }

          @Override
          public void reply(Reply reply) {
            replies.add(reply);
          }
        });
    return replies.getFirst();
  }
}
