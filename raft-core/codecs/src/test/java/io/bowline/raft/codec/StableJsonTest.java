package io.bowline.raft.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.type.TypeReference;
import io.bowline.raft.model.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.DayOfWeek;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/// Pins the bytes of [JacksonCodec#stable], which databases hold. Never edit the JSON.
class StableJsonTest {
  record Flag() {
    public boolean isSet() {
      return true;
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // Only its bytes are compared.
  record Sample(
      String text,
      String unset,
      long count,
      double wide,
      float narrow,
      List<Double> special,
      BigDecimal exact,
      Map<String, Long> byName,
      Map<Double, Float> byWide,
      Map<Float, Double> byNarrow,
      Set<String> tags,
      DayOfWeek day,
      UUID id,
      byte[] raw,
      Flag flag) {}

  record Before(long cents) {}

  record After(long cents, Boolean frozen) {}

  record Annotated(long cents, @JsonInclude(JsonInclude.Include.NON_NULL) Boolean frozen) {}

  // JDK 17 prints these two numbers as 1.9999999999999998E23 and 1.23456792E8.
  private static final double WIDE = Double.parseDouble("2e23");
  private static final float NARROW = Float.parseFloat("123456792");

  private static final String GOLDEN =
      """
      {"byName":{"a":1,"b":null},"byNarrow":{"1.2345679E8":2.0E23},\
      "byWide":{"2.0E23":1.2345679E8},"count":-7,"day":"MONDAY","exact":1.50,"flag":{},\
      "id":"00000000-0000-0001-0000-000000000002","narrow":1.2345679E8,"raw":"AP8=",\
      "special":["NaN",-0.0,null],"tags":["z","a"],"text":"é\\n\\"/\\uD83C\\uDF81\\uD83C",\
      "wide":2.0E23}\
      """;

  @Test
  void writesAndReadsTheGoldenBytes() {
    Map<String, Long> byName = new LinkedHashMap<>();
    byName.put("b", null);
    byName.put("a", 1L);
    Sample sample =
        new Sample(
            "é\n\"/🎁\uD83C",
            null,
            -7,
            WIDE,
            NARROW,
            Arrays.asList(Double.NaN, -0.0, null),
            new BigDecimal("1.50"),
            byName,
            Map.of(WIDE, NARROW),
            Map.of(NARROW, WIDE),
            new LinkedHashSet<>(List.of("z", "a")),
            DayOfWeek.MONDAY,
            new UUID(1, 2),
            new byte[] {0, -1},
            new Flag());
    Codec<Sample> codec = JacksonCodec.stable(Sample.class);

    assertThat(codec.encode(sample)).asString(UTF_8).isEqualTo(GOLDEN);
    assertThat(codec.encode(codec.decode(UTF_8.encode(GOLDEN)))).asString(UTF_8).isEqualTo(GOLDEN);
  }

  @Test
  void earlierVersionReadsAValueUntilItsNewFieldIsSet() {
    Codec<Before> old = JacksonCodec.stable(Before.class).forStorage();
    Codec<After> current = JacksonCodec.stable(After.class).forStorage();

    assertThat(current.encode(new After(5, null))).isEqualTo(old.encode(new Before(5)));
    assertThat(current.decode(ByteBuffer.wrap(old.encode(new Before(5)))))
        .isEqualTo(new After(5, null));
    assertThatThrownBy(() -> old.decode(ByteBuffer.wrap(current.encode(new After(5, false)))))
        .hasMessageContaining("Unrecognized field \"frozen\"");
  }

  @Test
  void plainCodecStillWritesNullsAndTheJdksDigits() {
    assertThat(JacksonCodec.stable(Double.class).encode(WIDE)).asString(UTF_8).isEqualTo("2.0E23");

    assertThat(JacksonCodec.of(Double.class).forStorage().encode(WIDE))
        .asString(UTF_8)
        .isEqualTo(Double.toString(WIDE));
    assertThat(JacksonCodec.of(After.class).forStorage().encode(new After(5, null)))
        .asString(UTF_8)
        .isEqualTo("{\"cents\":5,\"frozen\":null}");
    assertThat(JacksonCodec.of(Annotated.class).encode(new Annotated(5, null)))
        .isEqualTo(JacksonCodec.of(Before.class).encode(new Before(5)));
  }

  @Test
  void snapshotOfAGenericTypeRestores() throws Exception {
    JacksonCodec<Map<String, After>> codec = JacksonCodec.stable(new TypeReference<>() {});
    Map<String, After> state = Map.of("ada", new After(5, null));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    codec.snapshotOf(state).writeTo(out);

    assertThat(codec.read(new ByteArrayInputStream(out.toByteArray()))).isEqualTo(state);
  }
}
