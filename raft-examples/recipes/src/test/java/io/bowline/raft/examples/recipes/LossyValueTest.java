package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.core.type.TypeReference;
import io.bowline.raft.CommittedBatch;
import io.bowline.raft.RaftHost;
import io.bowline.raft.StateMachine;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.grpc.GrpcTransport;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks when a node refuses a type or a request that would not read back as it was written.
class LossyValueTest {
  private static final GroupId GROUP = GroupId.of("values");
  private static final CommandType<String, Long> ADD =
      CommandType.of("add", Codec.utf8(), Codec.int64());
  private static final QueryType<String, Long> GET =
      QueryType.of("get", Codec.utf8(), Codec.int64()).waitingOn(key -> key, (_, _) -> true);
  private static final Table<String, Long> COUNTS =
      Table.of("counts", KeyCodec.utf8(), Codec.int64());

  /// Cleared after its test, because a refused constant stops every later group of this JVM.
  private static boolean readsEveryPlanAsFree;

  @TempDir private Path data;

  enum Plan {
    FREE,
    PAID;

    @JsonCreator
    static Plan of(String name) {
      return readsEveryPlanAsFree ? FREE : valueOf(name);
    }
  }

  static final class Constants {
    static final Codec<Plan> PLANS = JacksonCodec.stable(Plan.class);

    private Constants() {}
  }

  static final class Idle<C> implements StateMachine<C, Boolean> {
    @Override
    public void apply(CommittedBatch<C, Boolean> batch) {
      while (batch.next()) {
        batch.reply(true);
      }
    }

    @Override
    public Boolean query(C any) {
      return true;
    }
  }

  @Test
  void constantWhoseCheckNeedsAnInstanceIsRefusedAtEveryAttemptToOpen() throws Exception {
    readsEveryPlanAsFree = true;
    try (RaftHost host = openHost()) {
      Codec<Plan> wrapper = Codec.of(Constants.PLANS::encode, Constants.PLANS::decode);
      var group =
          host.group(GROUP, new Idle<Plan>())
              .commands(wrapper)
              .replies(Codec.bool())
              .directory(data);

      for (int attempt = 0; attempt < 2; attempt++) {
        assertThatThrownBy(() -> group.bootstrap(alone(host)))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContainingAll("PAID", "another constant");
      }
      assertThat(data).isEmptyDirectory();
      assertThatThrownBy(RocksService.of()::inMemory).hasMessageContaining("PAID");
    } finally {
      readsEveryPlanAsFree = false;
    }
  }

  @Test
  void orderedMapIsRefusedAsARowAndAsAPlainCommand() throws Exception {
    Codec<LinkedHashMap<String, Long>> ordered = JacksonCodec.stable(new TypeReference<>() {});

    assertThatThrownBy(() -> Table.of("queues", KeyCodec.utf8(), ordered))
        .hasMessageContaining("sorted by key");
    try (RaftHost host = openHost()) {
      var group =
          host.group(GROUP, new Idle<LinkedHashMap<String, Long>>())
              .commands(ordered)
              .replies(Codec.bool());
      assertThatThrownBy(() -> group.directory(data).bootstrap(alone(host)))
          .hasMessageContaining("sorted by key");
    }
  }

  @Test
  void handlerCannotTurnARefusedTypeIntoARejection() {
    var machine =
        RocksService.of()
            .command(
                ADD,
                (key, _) -> {
                  try {
                    return (long) JacksonCodec.stable(Object.class).encode(key).length;
                  } catch (RuntimeException _) {
                    throw new Rejection("bad input");
                  }
                })
            .inMemory();

    assertThatThrownBy(() -> machine.call(ADD, "ada"))
        .isInstanceOf(Error.class)
        .hasMessageContaining("no exact type");
  }

  @Test
  void requestWithHalfASurrogatePairIsRefusedByEverySubmitter() throws Exception {
    String whole = "ann🎁";
    String cut = whole.substring(0, 4);
    var service =
        RocksService.of(COUNTS)
            .command(ADD, (key, tx) -> tx.merge(COUNTS, key, 1L, Long::sum))
            .lookup(GET, (view, key) -> view.get(COUNTS, key).orElse(0L));
    try (RaftHost host = openHost();
        var node =
            host.group(GROUP, service)
                .config(LoopbackHosts.SOLE_VOTER)
                .directory(data)
                .bootstrap(alone(host));
        var client = node.openClient()) {
      assertThat(client.submitAndWait(ADD, whole).orElseThrow()).isEqualTo(1);

      assertThat(
              List.<Outcome<?>>of(
                  client.submitAndWait(ADD, cut),
                  client.submitAndWait(ADD.command(cut)),
                  client.read(GET, cut).join(),
                  client.await(GET, cut, Duration.ofMinutes(1)).join(),
                  node.propose(ADD, cut).join(),
                  node.read(GET, cut).join()))
          .allSatisfy(outcome ->
              assertThat(outcome)
                  .isInstanceOf(Outcome.NotCommitted.class)
                  .asString()
                  .contains("half a surrogate pair at index 3"));
      assertThat(client.read(GET, "ann?").join().orElseThrow()).isZero();
    }
  }

  record Bids(SortedMap<Long, String> byPrice) {
    static Bids highestFirst() {
      SortedMap<Long, String> byPrice = new TreeMap<>(Comparator.reverseOrder());
      byPrice.putAll(Map.of(99L, "ada", 101L, "zoe"));
      return new Bids(byPrice);
    }
  }

  @Test
  void comparatorInARowFailsAUnitTest() {
    Table<String, Bids> books = Table.of("books", KeyCodec.utf8(), JacksonCodec.stable(Bids.class));
    var service =
        RocksService.of(books)
            .command(
                ADD,
                (key, tx) -> {
                  tx.put(books, key, Bids.highestFirst());
                  return 1L;
                });

    assertThatThrownBy(() -> service.inMemory().call(ADD, "ada"))
        .hasStackTraceContaining("Bids.byPrice would lose its comparator");
  }

  @Test
  void comparatorInARowIsRejectedEvenWithoutSafeguards() throws Exception {
    Table<String, Bids> books = Table.of("books", KeyCodec.utf8(), JacksonCodec.stable(Bids.class));
    var service =
        RocksService.withoutSafeguards()
            .command(
                ADD,
                (key, tx) -> {
                  tx.put(books, key, Bids.highestFirst());
                  return 1L;
                });
    try (RaftHost host = openHost();
        var node =
            host.group(GROUP, service)
                .config(LoopbackHosts.SOLE_VOTER)
                .directory(data)
                .bootstrap(alone(host));
        var client = node.openClient()) {
      assertThat(client.submitAndWait(ADD, "ada"))
          .isInstanceOf(Outcome.NotCommitted.class)
          .asString()
          .contains("a value would read back changed");
    }
  }

  /// A member of an earlier release applies these commands, and stores their replies.
  @Test
  void comparatorThatAHandlerEncodesOrRepliesIsWrittenAsBefore() throws Exception {
    Codec<Bids> codec = JacksonCodec.stable(Bids.class);
    CommandType<String, Bids> bid = CommandType.of("bid", Codec.utf8(), codec);
    QueryType<String, Bids> book = QueryType.of("book", Codec.utf8(), codec);
    var service =
        RocksService.withoutSafeguards()
            .command(ADD, (_, _) -> (long) codec.encode(Bids.highestFirst()).length)
            .command(bid, (_, _) -> Bids.highestFirst())
            .lookup(book, (_, _) -> Bids.highestFirst());
    try (RaftHost host = openHost();
        var node =
            host.group(GROUP, service)
                .config(LoopbackHosts.SOLE_VOTER)
                .directory(data)
                .bootstrap(alone(host));
        var client = node.openClient()) {
      assertThat(client.submitAndWait(ADD, "ada").orElseThrow()).isPositive();
      assertThat(client.submitAndWait(bid, "ada").orElseThrow().byPrice()).hasSize(2);
      assertThat(client.read(book, "ada").join()).isInstanceOf(Outcome.NotCommitted.class);
    }
  }

  static class Parcel {
    public long grams;
  }

  @Test
  void subclassInARowIsRejectedEvenWithoutSafeguards() throws Exception {
    Table<String, Parcel> parcels =
        Table.of("parcels", KeyCodec.utf8(), JacksonCodec.stable(Parcel.class));
    var service =
        RocksService.withoutSafeguards()
            .command(
                ADD,
                (key, tx) -> {
                  tx.put(parcels, key, key.equals("plain") ? new Parcel() : new Parcel() {});
                  return 1L;
                });
    try (RaftHost host = openHost();
        var node =
            host.group(GROUP, service)
                .config(LoopbackHosts.SOLE_VOTER)
                .directory(data)
                .bootstrap(alone(host));
        var client = node.openClient()) {
      assertThat(client.submitAndWait(ADD, "extended"))
          .isInstanceOf(Outcome.NotCommitted.class)
          .asString()
          .contains("a value would read back changed");
      assertThat(client.submitAndWait(ADD, "plain").orElseThrow()).isEqualTo(1);
    }
  }

  @Test
  void leaderRefusesAFractionForALong() throws Exception {
    var service =
        RocksService.of()
            .command(
                CommandType.of("add", JacksonCodec.stable(Long.class), Codec.int64()),
                (cents, _) -> cents)
            .lookup(
                QueryType.of("get", JacksonCodec.stable(Long.class), Codec.int64()),
                (_, cents) -> cents);
    try (RaftHost host = openHost();
        var node =
            host.group(GROUP, service)
                .config(LoopbackHosts.SOLE_VOTER)
                .directory(data)
                .bootstrap(alone(host));
        var client = node.openClient()) {
      assertThat(client.submitAndWait(ADD, "12").orElseThrow()).isEqualTo(12);

      assertThat(
              List.<Outcome<?>>of(
                  client.submitAndWait(ADD, "12.99"), client.read(GET, "12.99").join()))
          .allSatisfy(outcome ->
              assertThat(outcome)
                  .isInstanceOf(Outcome.NotCommitted.class)
                  .asString()
                  .contains("InvalidFormatException"));
    }
  }

  private static RaftHost openHost() throws Exception {
    return RaftHost.builder()
        .cluster(ClusterId.of("test"))
        .node(NodeId.of("n1"))
        .transport(GrpcTransport.builder().plaintext().listen("127.0.0.1:0").build())
        .open();
  }

  private static Membership alone(RaftHost host) {
    return Membership.parse("n1=" + host.address());
  }
}
