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
import java.util.function.Function;

/**
 * Reads and writes {@code java.time} values as the ISO 8601 text of their {@code toString}. Jackson
 * writes the same text for a map's key without any module.
 */
final class JavaTimeJson {
  /** Unlike {@link YearMonth#parse(CharSequence)}, this reads what toString gives after 9999. */
  private static final DateTimeFormatter YEAR_MONTH =
      new DateTimeFormatterBuilder().parseLenient().appendPattern("u-MM").toFormatter(Locale.ROOT);

  private JavaTimeJson() {}

  static SimpleModule module() {
    SimpleModule module = new SimpleModule("bowline-java-time");
    add(module, Duration.class, Duration::parse);
    add(module, Instant.class, Instant::parse);
    add(module, LocalDate.class, LocalDate::parse);
    add(module, LocalDateTime.class, LocalDateTime::parse);
    add(module, LocalTime.class, LocalTime::parse);
    add(module, MonthDay.class, MonthDay::parse);
    add(module, OffsetDateTime.class, OffsetDateTime::parse);
    add(module, OffsetTime.class, OffsetTime::parse);
    add(module, Period.class, Period::parse);
    add(module, Year.class, text -> Year.of(Integer.parseInt(text)));
    add(module, YearMonth.class, text -> YearMonth.parse(text, YEAR_MONTH));
    add(module, ZonedDateTime.class, ZonedDateTime::parse);
    add(module, ZoneId.class, ZoneId::of);
    add(module, ZoneOffset.class, ZoneOffset::of);
    add(module, regionClass(), ZoneId::of);
    return module;
  }

  /** A type ID names this private subclass, and Jackson finds a reader only by its exact class. */
  @SuppressWarnings("unchecked")
  private static Class<ZoneId> regionClass() {
    return (Class<ZoneId>) ZoneId.ofOffset("UTC", ZoneOffset.UTC).getClass();
  }

  private static <T> void add(SimpleModule module, Class<T> type, Function<String, T> parser) {
    TextReader<T> reader = new TextReader<>(type, parser);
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
