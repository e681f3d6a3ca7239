package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.MemberChange;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.SimulatedCluster;
import java.util.List;
import org.junit.jupiter.api.Test;

class SubscriptionsTest {
  /// The first version, which knows neither the new constant nor the new subtype.
  static final class Released {
    enum Plan {
      BASIC
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
    @JsonSubTypes(@JsonSubTypes.Type(Card.class))
    sealed interface Payment {}

    @JsonTypeName("card")
    record Card(String token) implements Payment {}

    record Subscribe(String customer, Plan plan, Payment payment) {}

    static final Codec<Subscribe> JSON = JacksonCodec.stable(Subscribe.class);
    static final Table<String, Subscribe> ROWS = Table.of("subscriptions", KeyCodec.utf8(), JSON);
    static final RocksService SERVICE =
        RocksService.of(ROWS)
            .command(
                CommandType.of("subscribe", JSON, Codec.bool()),
                (in, tx) -> {
                  boolean isNew = tx.get(ROWS, in.customer()).isEmpty();
                  tx.put(ROWS, in.customer(), in);
                  return isNew;
                });

    private Released() {}
  }

  @Test
  void newValuesAreRefusedUntilTheRaiseSoThatARollbackWorks() {
    var card = new Subscriptions.Card("1234");
    var old = new Subscriptions.Subscribe("ada", Subscriptions.Plan.BASIC, card);
    var added =
        List.of(
            new Subscriptions.Subscribe("bob", Subscriptions.Plan.FAMILY, card),
            new Subscriptions.Subscribe(
                "eve", Subscriptions.Plan.BASIC, new Subscriptions.Voucher("spring")));
    SimulatedCluster cluster = SimulatedCluster.of(3);
    var service =
        cluster.serve(
            ServiceUnderTest.of(Subscriptions.SERVICE)
                .upgradedFrom(ServiceUnderTest.of(Released.SERVICE)));

    assertThat(service.write(Subscriptions.SUBSCRIBE, old)).isTrue();
    cluster.nodes().forEach(cluster::upgrade);
    assertThat(service.write(Subscriptions.SUBSCRIBE, old)).isFalse();
    for (var request : added) {
      assertThat(service.tryToWrite(Subscriptions.SUBSCRIBE, request))
          .isInstanceOf(Outcome.NotCommitted.class)
          .asString()
          .contains("Invalid", "level");
    }

    cluster.nodes().forEach(cluster::rollBack);
    assertThat(service.write(Subscriptions.SUBSCRIBE, old)).isFalse();

    cluster.nodes().forEach(cluster::upgrade);
    cluster.settle();
    cluster.change(new MemberChange.RaiseApplicationLevel(2));
    for (var request : added) {
      assertThat(service.write(Subscriptions.SUBSCRIBE, request)).isTrue();
      assertThat(service.write(Subscriptions.SUBSCRIBE, request)).isFalse();
    }
    cluster.settle();
  }
}
