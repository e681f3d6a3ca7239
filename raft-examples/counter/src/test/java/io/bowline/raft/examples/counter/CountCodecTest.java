package io.bowline.raft.examples.counter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.counter.Counters.Count;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class CountCodecTest {
  @Test
  void namesWithLineBreaksRoundTrip() {
    for (String name : List.of("", "\n", "a\nb", "a\r", "a\r\n", "a\n5", "a\n5 b", "\n%-5 +%")) {
      List<Count> counts = List.of(new Count(name, 1), new Count(name, -2));

      assertThat(CountCodec.decode(ByteBuffer.wrap(CountCodec.encode(counts.stream()))))
          .isEqualTo(counts);
    }
  }

  @Test
  void keepsTheFormatOfEarlierReleases() {
    byte[] stored = "1 a b\n-2 %0A\n3 two\nlines".getBytes(UTF_8);
    List<Count> counts =
        List.of(new Count("a b", 1), new Count("%0A", -2), new Count("two\nlines", 3));

    assertThat(CountCodec.decode(ByteBuffer.wrap(stored))).isEqualTo(counts);
    assertThat(CountCodec.encode(counts.stream())).isEqualTo(stored);
    assertThat(CountCodec.decode(ByteBuffer.allocate(0))).isEmpty();
  }
}
