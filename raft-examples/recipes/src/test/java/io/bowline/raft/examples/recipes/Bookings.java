package io.bowline.raft.examples.recipes;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

final class Bookings {
  record Claim(String seat, String guest) {
    Claim {
      Objects.requireNonNull(seat, "seat");
      Objects.requireNonNull(guest, "guest");
    }
  }

  record Feed(long revision, List<String> events) {}

  static final CommandType<Claim, Boolean> HOLD =
      CommandType.of("hold", JacksonCodec.stable(Claim.class), JacksonCodec.stable(Boolean.class));
  static final CommandType<Claim, Boolean> BOOK =
      CommandType.of("book", JacksonCodec.stable(Claim.class), JacksonCodec.stable(Boolean.class));
  static final QueryType<Long, Feed> FEED =
      QueryType.of("feed", Codec.int64(), JacksonCodec.stable(Feed.class))
          .waitingOn(_ -> "feed", (seen, feed) -> feed.revision() > seen);
  static final QueryType<String, Long> MILLIS_LEFT =
      QueryType.of("millis-left", Codec.utf8(), Codec.int64());

  static final Table<String, String> GUESTS = Table.of("guests", KeyCodec.utf8(), Codec.utf8());
  static final Table<Long, String> EVENTS = Table.of("events", KeyCodec.int64(), Codec.utf8());
  static final TimerTable<String> HOLDS = TimerTable.of("holds", KeyCodec.utf8());

  static final RocksService SERVICE =
      RocksService.of(GUESTS, EVENTS)
          .command(HOLD, Bookings::hold)
          .command(BOOK, Bookings::book)
          .timers(HOLDS, Bookings::expire)
          .lookup(FEED, Bookings::feed)
          .lookup(MILLIS_LEFT, Bookings::millisLeft);

  static boolean hold(Claim in, RocksTransaction tx) {
    boolean free = tx.get(GUESTS, in.seat()).isEmpty();
    if (free) {
      tx.put(GUESTS, in.seat(), in.guest());
      HOLDS.schedule(tx, in.seat(), Duration.ofSeconds(2));
      publish(in.seat() + " held", tx);
    }
    return free;
  }

  static boolean book(Claim in, RocksTransaction tx) {
    boolean mine = tx.get(GUESTS, in.seat()).equals(Optional.of(in.guest()));
    if (mine) {
      HOLDS.remove(tx, in.seat());
      publish(in.seat() + " booked", tx);
    }
    return mine;
  }

  static void expire(String seat, RocksTransaction tx) {
    tx.delete(GUESTS, seat);
    publish(seat + " free", tx);
  }

  static void publish(String event, RocksTransaction tx) {
    tx.put(EVENTS, tx.keys(EVENTS.range().reversed()).findFirst().orElse(0L) + 1, event);
    tx.signal("feed");
  }

  static Feed feed(RocksView view, long seen) {
    var events = view.scan(EVENTS.range().after(seen)).limit(100).map(Map.Entry::getValue).toList();
    return new Feed(seen + events.size(), events);
  }

  static long millisLeft(RocksView view, String seat) {
    long nanos = HOLDS.get(view, seat).orElse(0) - view.timeNanos();
    return Math.max(0, Duration.ofNanos(nanos).toMillis());
  }
}
