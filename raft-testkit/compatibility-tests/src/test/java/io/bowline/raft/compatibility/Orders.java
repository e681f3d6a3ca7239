package io.bowline.raft.compatibility;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// A command that stores JSON under rising keys, or rejects it.
final class Orders {
  static final String REASON = "the price is negative";

  record Order(double price, Set<String> items, String note) {}

  private static final Codec<Order> JSON = JacksonCodec.stable(Order.class);
  static final Table<Long, Order> ORDERS = Table.of("orders", KeyCodec.int64(), JSON);

  /// Returns the number of stored orders.
  static final CommandType<Order, Long> PLACE = CommandType.of("place", JSON, Codec.int64());

  /// Counts the stored orders that equal the given one.
  static final QueryType<Order, Long> COUNT = QueryType.of("orders", JSON, Codec.int64());

  static final Order VALID = new Order(1.5, new LinkedHashSet<>(List.of("tea", "jam")), null);
  static final Order INVALID = new Order(-1, Set.of(), null);

  private Orders() {}

  static RocksService addTo(RocksService service) {
    return service
        .command(PLACE, Orders::place)
        .lookup(
            COUNT,
            (view, order) -> view.scan(ORDERS).filter(row -> row.getValue().equals(order)).count());
  }

  private static Long place(Order order, RocksTransaction tx) {
    tx.put(ORDERS, tx.index(), order);
    if (order.price() < 0) {
      throw new Rejection(REASON);
    }
    return tx.keys(ORDERS.range()).count();
  }
}
