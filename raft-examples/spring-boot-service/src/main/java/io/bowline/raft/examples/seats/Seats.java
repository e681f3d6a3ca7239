package io.bowline.raft.examples.seats;

import io.bowline.raft.examples.seats.SeatsApi.Hold;
import io.bowline.raft.examples.seats.SeatsApi.Reservation;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.RocksTransaction;
import io.bowline.raft.rocksdb.Table;
import io.bowline.raft.rocksdb.TimerTable;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/// Reserves seats. A hold expires unless it is confirmed in time.
final class Seats {
  static final Duration HOLD_TIME = Duration.ofMinutes(10);
  private static final int MAX_SEAT_CHARS = 16;

  private static final Table<String, Reservation> SEATS =
      Table.of("seats", KeyCodec.utf8(), SeatsApi.RESERVATION);
  private static final Table<UUID, String> SEAT_BY_ID =
      Table.of("seat-by-id", KeyCodec.uuid(), Codec.utf8());
  private static final TimerTable<UUID> HOLDS = TimerTable.of("holds", KeyCodec.uuid());

  static final RocksService SERVICE =
      RocksService.of(SEATS, SEAT_BY_ID)
          .maxWriteBytes(1 << 20)
          .command(SeatsApi.HOLD, Seats::hold)
          .command(SeatsApi.CONFIRM, Seats::confirm)
          .command(SeatsApi.CANCEL, Seats::cancel)
          .command(SeatsApi.IMPORT, Seats::insert)
          .timers(HOLDS, Seats::cancel)
          .lookup(SeatsApi.FIND, (view, seat) -> view.get(SEATS, seat));

  private Seats() {}

  private static Reservation hold(Hold in, RocksTransaction tx) {
    if (in.seat().length() > MAX_SEAT_CHARS) {
      throw new Rejection("a seat's name has at most " + MAX_SEAT_CHARS + " characters");
    }
    insert(new Reservation(in.id(), in.seat(), false), tx);
    return tx.get(SEATS, in.seat())
        .filter(stored -> stored.id().equals(in.id()))
        .orElseThrow(() -> new Rejection("the seat or the ID is taken"));
  }

  /// Stores a row with its index entry and timer, unless its seat or ID is taken.
  private static boolean insert(Reservation row, RocksTransaction tx) {
    if (tx.get(SEATS, row.seat()).isPresent() || tx.get(SEAT_BY_ID, row.id()).isPresent()) {
      return false;
    }
    tx.put(SEATS, row.seat(), row);
    tx.put(SEAT_BY_ID, row.id(), row.seat());
    if (!row.confirmed()) {
      HOLDS.schedule(tx, row.id(), HOLD_TIME);
    }
    return true;
  }

  private static Reservation confirm(UUID id, RocksTransaction tx) {
    String seat =
        tx.get(SEAT_BY_ID, id)
            .orElseThrow(() -> new Rejection("the hold is unknown or has expired"));
    Reservation confirmed = new Reservation(id, seat, true);
    tx.put(SEATS, seat, confirmed);
    HOLDS.remove(tx, id);
    return confirmed;
  }

  private static boolean cancel(UUID id, RocksTransaction tx) {
    Optional<String> seat = tx.remove(SEAT_BY_ID, id);
    seat.ifPresent(name -> tx.delete(SEATS, name));
    HOLDS.remove(tx, id);
    return seat.isPresent();
  }
}
