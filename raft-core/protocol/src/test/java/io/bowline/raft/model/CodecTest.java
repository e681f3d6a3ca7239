package io.bowline.raft.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CodecTest {
  private static <T> T decode(Codec<T> codec, String hex) {
    return codec.decode(ByteBuffer.wrap(HexFormat.of().parseHex(hex)));
  }

  private static <T> void assertStoredAs(Codec<T> codec, T value, String hex) {
    assertThat(HexFormat.of().formatHex(codec.encode(value))).isEqualTo(hex);
    assertThat(decode(codec, hex)).isEqualTo(value);
  }

  @Test
  void valuesKeepTheirStoredForm() {
    assertStoredAs(Codec.bool(), false, "00");
    assertStoredAs(Codec.bool(), true, "01");
    assertStoredAs(Codec.none(), Optional.empty(), "");
    assertStoredAs(Codec.optional(Codec.utf8()), Optional.empty(), "");
    assertStoredAs(Codec.optional(Codec.utf8()), Optional.of(""), "01");
    assertStoredAs(Codec.optional(Codec.utf8()), Optional.of("a"), "0161");
  }

  @Test
  void bytesOfAnotherCodecAreRefused() {
    for (String hex : new String[] {"", "02", "0001"}) {
      assertThatThrownBy(() -> decode(Codec.bool(), hex)).hasMessageContaining("Codec.bool");
    }
    assertThatThrownBy(() -> decode(Codec.none(), "00")).hasMessageContaining("Codec.none");
    assertThatThrownBy(() -> decode(Codec.optional(Codec.utf8()), "61"))
        .hasMessageContaining("Codec.optional");
  }
}
