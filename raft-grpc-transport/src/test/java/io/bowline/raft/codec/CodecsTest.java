package io.bowline.raft.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import io.bowline.raft.model.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the JSON and protobuf codecs are deterministic and strict. */
class CodecsTest {
  record Put(String key) {}

  private final JacksonCodec<Map<String, Long>> maps = JacksonCodec.of(new TypeReference<>() {});

  @Test
  void jsonDoesNotDependOnMapInsertionOrder() {
    Map<String, Long> map = new LinkedHashMap<>();
    map.put("b", 2L);
    map.put("a", 1L);

    assertThat(maps.encode(map)).asString(UTF_8).isEqualTo("{\"a\":1,\"b\":2}");
  }

  @Test
  void jsonSnapshotWithAVeryLongKeyCanBeRestored() throws Exception {
    Map<String, Long> state = Map.of("k".repeat(200_000), 1L);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    maps.snapshotOf(state).writeTo(out);

    assertThat(maps.read(new ByteArrayInputStream(out.toByteArray()))).isEqualTo(state);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "null", "{\"key\":\"a\"} {}", "{\"key\":\"a\",\"ttl\":1}"})
  void jsonThatIsNotExactlyOneKnownValueIsRejected(String json) {
    assertThatThrownBy(() -> JacksonCodec.of(Put.class).decode(UTF_8.encode(json)))
        .isInstanceOf(UncheckedIOException.class);
  }

  @Test
  void protobufRoundTripsAndDoesNotDependOnMapInsertionOrder() {
    Codec<Struct> codec = ProtobufCodec.of(Struct.parser());
    Value value = Value.newBuilder().setBoolValue(true).build();
    Struct forward = Struct.newBuilder().putFields("a", value).putFields("b", value).build();
    Struct backward = Struct.newBuilder().putFields("b", value).putFields("a", value).build();

    byte[] bytes = codec.encode(forward);

    assertThat(codec.encode(backward)).isEqualTo(bytes);
    assertThat(codec.decode(ByteBuffer.wrap(bytes).asReadOnlyBuffer())).isEqualTo(forward);
  }
}
