package io.bowline.raft.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.deser.std.StdScalarDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.ToStringSerializer;
import java.io.IOException;
import java.time.DateTimeException;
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
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;

/// Reads and writes `java.time` values as the ISO 8601 text of their `toString`. Jackson writes the
/// same text for a map's key without any module.
final class JavaTimeJson {
  /// Unlike [YearMonth#parse(CharSequence)], this reads what toString gives after 9999.
  private static final DateTimeFormatter YEAR_MONTH =
      new DateTimeFormatterBuilder().parseLenient().appendPattern("u-MM").toFormatter(Locale.ROOT);

  private static final Map<Class<?>, Function<String, ?>> PARSERS =
      Map.ofEntries(
          parser(Duration.class, Duration::parse),
          parser(Instant.class, Instant::parse),
          parser(LocalDate.class, LocalDate::parse),
          parser(LocalDateTime.class, LocalDateTime::parse),
          parser(LocalTime.class, LocalTime::parse),
          parser(MonthDay.class, MonthDay::parse),
          parser(OffsetDateTime.class, OffsetDateTime::parse),
          parser(OffsetTime.class, OffsetTime::parse),
          parser(Period.class, Period::parse),
          parser(Year.class, text -> Year.of(Integer.parseInt(text))),
          parser(YearMonth.class, text -> YearMonth.parse(text, YEAR_MONTH)),
          parser(ZonedDateTime.class, ZonedDateTime::parse),
          parser(ZoneId.class, ZoneId::of),
          parser(ZoneOffset.class, ZoneOffset::of),
          parser(regionClass(), ZoneId::of));

  private JavaTimeJson() {}

  static boolean supports(Class<?> type) {
    return PARSERS.containsKey(type);
  }

  static SimpleModule module() {
    SimpleModule module = new SimpleModule("bowline-java-time");
    PARSERS.forEach((type, parser) -> add(module, type, parser));
    return module;
  }

  private static <T> Map.Entry<Class<?>, Function<String, ?>> parser(
      Class<T> type, Function<String, T> parser) {
    return Map.entry(type, parser);
  }

  /// A type ID names this private subclass, and Jackson finds a reader only by its exact class.
  @SuppressWarnings("unchecked")
  private static Class<ZoneId> regionClass() {
    return (Class<ZoneId>) ZoneId.ofOffset("UTC", ZoneOffset.UTC).getClass();
  }

  private static <T> void add(SimpleModule module, Class<T> type, Function<String, ?> parser) {
    TextReader<T> reader = new TextReader<>(type, parser.andThen(type::cast));
    module.addSerializer(type, ToStringSerializer.instance);
    module.addDeserializer(type, reader);
    module.addKeyDeserializer(
        type,
        new KeyDeserializer() {
          @Override
          public Object deserializeKey(String key, DeserializationContext context)
              throws IOException {
            return reader.parse(key, context);
          }
        });
  }

  private static final class TextReader<T> extends StdScalarDeserializer<T> {
    private static final long serialVersionUID = 1;

    private final transient Function<String, T> parser;

    TextReader(Class<T> type, Function<String, T> parser) {
      super(type);
      this.parser = parser;
    }

    @Override
    public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
      if (!in.hasToken(JsonToken.VALUE_STRING)) {
        throw context.wrongTokenException(
            in, handledType(), JsonToken.VALUE_STRING, "use ISO 8601 text");
      }
      return parse(in.getText(), context);
    }

    T parse(String text, DeserializationContext context) throws IOException {
      try {
        return parser.apply(text);
      } catch (DateTimeException | NumberFormatException e) {
        throw context.weirdStringException(
            text, handledType(), "use ISO 8601 text (" + e.getMessage() + ")");
      }
    }
  }
}
