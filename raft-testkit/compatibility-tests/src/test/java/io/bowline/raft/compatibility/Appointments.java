package io.bowline.raft.compatibility;

import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.rocksdb.KeyCodec;
import io.bowline.raft.rocksdb.RocksService;
import io.bowline.raft.rocksdb.Table;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Map;
import java.util.Optional;

/// A command that stores `java.time` values as keys and JSON.
final class Appointments {
  /// Has a field of each `java.time` type that [JacksonCodec#stable] supports.
  record Appointment(
      Instant start,
      Duration length,
      Period interval,
      LocalDate date,
      LocalTime time,
      LocalDateTime dateTime,
      MonthDay monthDay,
      YearMonth yearMonth,
      Year year,
      OffsetTime offsetTime,
      OffsetDateTime offsetDateTime,
      ZonedDateTime zonedDateTime,
      ZoneId zone,
      ZoneOffset offset,
      Map<LocalDate, Duration> delays) {}

  private static final Codec<Appointment> JSON = JacksonCodec.stable(Appointment.class);
  private static final Table<Instant, Appointment> APPOINTMENTS =
      Table.of("appointments", KeyCodec.instant(), JSON);

  /// Returns the number of stored appointments.
  static final CommandType<Appointment, Long> BOOK = CommandType.of("book", JSON, Codec.int64());

  /// Returns the appointment that starts at the given time.
  static final QueryType<Instant, Optional<Appointment>> FIND =
      QueryType.of("find", JacksonCodec.stable(Instant.class), Codec.optional(JSON));

  static final Appointment EARLY = at("1969-12-31T23:59:59.999999999Z");
  static final Appointment LATE = at("+10000-02-29T12:00:00Z");

  private Appointments() {}

  static RocksService addTo(RocksService service) {
    return service
        .command(
            BOOK,
            (appointment, tx) -> {
              tx.put(APPOINTMENTS, appointment.start(), appointment);
              return tx.keys(APPOINTMENTS.range()).count();
            })
        .lookup(FIND, (view, start) -> view.get(APPOINTMENTS, start));
  }

  private static Appointment at(String instant) {
    // The rules of this region never change, so every JDK decodes the same value.
    ZonedDateTime start = Instant.parse(instant).atZone(ZoneId.of("Etc/GMT+5"));
    return new Appointment(
        start.toInstant(),
        Duration.ofSeconds(5400, 1),
        Period.of(1, -2, 3),
        start.toLocalDate(),
        start.toLocalTime(),
        start.toLocalDateTime(),
        MonthDay.from(start),
        YearMonth.from(start),
        Year.from(start),
        start.toOffsetDateTime().toOffsetTime(),
        start.toOffsetDateTime(),
        start,
        start.getZone(),
        start.getOffset(),
        Map.of(start.toLocalDate(), Duration.ofMillis(-1500)));
  }
}
