package io.bowline.raft.examples.recipes;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;

/// A service whose second version adds an enum constant and a subtype (docs/guide/migrations.md).
final class Subscriptions {
  enum Plan {
    BASIC,
    FAMILY // New at level 2.
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes({@JsonSubTypes.Type(Card.class), @JsonSubTypes.Type(Voucher.class)})
  sealed interface Payment {}

  @JsonTypeName("card")
  record Card(String token) implements Payment {}

  @JsonTypeName("voucher") // New at level 2.
  record Voucher(String code) implements Payment {}

  record Subscribe(String customer, Plan plan, Payment payment) {}

  record OldSubscribe(String customer, Plan plan, Payment payment) {
    OldSubscribe {
      if (plan == Plan.FAMILY || payment instanceof Voucher) {
        throw new IllegalArgumentException("family plans and vouchers need level 2");
      }
    }
  }

  static final CommandType<Subscribe, Boolean> SUBSCRIBE =
      CommandType.of("subscribe", JacksonCodec.stable(Subscribe.class), Codec.bool())
          .before(2, JacksonCodec.stable(OldSubscribe.class));

  static final Table<String, Subscribe> SUBSCRIPTIONS =
      Table.of("subscriptions", KeyCodec.utf8(), JacksonCodec.stable(Subscribe.class));

  static final RocksService SERVICE =
      RocksService.of(SUBSCRIPTIONS).command(SUBSCRIBE, Subscriptions::subscribe);

  private Subscriptions() {}

  /// Returns whether the customer is new.
  private static boolean subscribe(Subscribe in, RocksTransaction tx) {
    boolean isNew = tx.get(SUBSCRIPTIONS, in.customer()).isEmpty();
    tx.put(SUBSCRIPTIONS, in.customer(), in);
    return isNew;
  }
}
