package io.bowline.raft.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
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
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Pins the bytes of `java.time` values, which databases hold. Never edit the golden file.
class StableTimesTest {
  record Times(
      Map<LocalDate, Duration> byDate,
      List<LocalDate> dates,
      List<MonthDay> days,
      List<Duration> durations,
      List<Instant> instants,
      LocalDateTime local,
      List<YearMonth> months,
      OffsetDateTime offset,
      OffsetTime offsetTime,
      List<Period> periods,
      ZoneOffset shift,
      List<LocalTime> times,
      List<Year> years,
      ZonedDateTime zoned,
      List<ZoneId> zones) {}

  record Setting(@JsonTypeInfo(use = JsonTypeInfo.Id.CLASS) Object value) {}

  private static final LocalDate DATE = LocalDate.of(2027, 1, 5);
  private static final LocalTime TIME = LocalTime.of(9, 30);
  private static final ZoneOffset SHIFT = ZoneOffset.ofHoursMinutes(5, 30);
  private static final ZoneId PARIS = ZoneId.of("Europe/Paris");
  private static final Times SAMPLE =
      new Times(
          Map.of(DATE, Duration.ZERO),
          List.of(DATE, LocalDate.MIN),
          List.of(MonthDay.of(2, 29)),
          List.of(Duration.ofHours(49).plusNanos(1), Duration.ofMillis(-500)),
          List.of(Instant.EPOCH, Instant.ofEpochMilli(120), Instant.MAX),
          DATE.atTime(TIME),
          List.of(YearMonth.of(2027, 1), YearMonth.of(-5, 12), YearMonth.of(10_000, 1)),
          DATE.atTime(TIME).atOffset(SHIFT),
          TIME.atOffset(ZoneOffset.UTC),
          List.of(Period.of(1, -2, 3), Period.ZERO),
          SHIFT,
          List.of(TIME, LocalTime.ofNanoOfDay(1_000)),
          List.of(Year.of(2027), Year.of(5), Year.of(10_000)),
          LocalDateTime.of(2021, 10, 31, 2, 30).atZone(PARIS).withLaterOffsetAtOverlap(),
          List.of(PARIS, ZoneOffset.UTC));

  private final JacksonCodec<Times> codec = JacksonCodec.stable(Times.class);

  @Test
  void writesAndReadsTheGoldenBytes() throws Exception {
    String golden =
        Files.readString(Path.of("src/test/resources/golden/stable-times.json")).strip();

    assertThat(codec.encode(SAMPLE)).asString(UTF_8).isEqualTo(golden);
    assertThat(codec.decode(UTF_8.encode(golden))).isEqualTo(SAMPLE);
    assertThat(codec.forStorage().decode(UTF_8.encode(golden))).isEqualTo(SAMPLE);
  }

  @Test
  void zoneWithATypeIdReadsBack() {
    JacksonCodec<Setting> settings = JacksonCodec.stable(Setting.class);
    Setting zone = new Setting(PARIS);

    assertThat(settings.decode(ByteBuffer.wrap(settings.encode(zone)))).isEqualTo(zone);
  }

  @Test
  void snapshotRestores() throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    codec.snapshotOf(SAMPLE).writeTo(out);

    assertThat(codec.read(new ByteArrayInputStream(out.toByteArray()))).isEqualTo(SAMPLE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"2027-02-30T00:00\"", "\"\"", "17", "{}"})
  void invalidValueIsRefusedWithTheNameOfItsField(String json) {
    assertThatThrownBy(() -> codec.decode(UTF_8.encode("{\"local\":" + json + "}")))
        .isInstanceOf(UncheckedIOException.class)
        .hasMessageContainingAll("\"local\"", "ISO 8601");
  }
}
