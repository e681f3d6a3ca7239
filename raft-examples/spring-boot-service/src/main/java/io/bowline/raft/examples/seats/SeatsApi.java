package io.bowline.raft.examples.seats;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/// The commands and queries that the service shares with its callers.
final class SeatsApi {
  /// The caller chooses the ID, so that it can repeat a hold whose outcome is unknown.
  record Hold(UUID id, String seat) {
    Hold {
      Objects.requireNonNull(id, "id");
      Objects.requireNonNull(seat, "seat");
    }
  }

  record Reservation(UUID id, String seat, boolean confirmed) {
    Reservation {
      Objects.requireNonNull(id, "id");
      Objects.requireNonNull(seat, "seat");
    }
  }

  static final Codec<Reservation> RESERVATION =
      JacksonCodec.stable(Reservation.class).withLenientReplies();

  static final CommandType<Hold, Reservation> HOLD =
      CommandType.of("hold", JacksonCodec.stable(Hold.class), RESERVATION);
  static final CommandType<UUID, Reservation> CONFIRM =
      CommandType.of("confirm", JacksonCodec.stable(UUID.class), RESERVATION);
  static final CommandType<UUID, Boolean> CANCEL =
      CommandType.of("cancel", JacksonCodec.stable(UUID.class), Codec.bool());
  static final CommandType<Reservation, Boolean> IMPORT =
      CommandType.of("import", RESERVATION, Codec.bool());
  static final QueryType<String, Optional<Reservation>> FIND =
      QueryType.of("find", Codec.utf8(), Codec.optional(RESERVATION));

  private SeatsApi() {}
}
