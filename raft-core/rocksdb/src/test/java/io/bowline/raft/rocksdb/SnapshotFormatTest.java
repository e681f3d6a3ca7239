package io.bowline.raft.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.bowline.raft.model.Codec;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SnapshotFormatTest {
  private record Posting(String account, long number) {}

  private static final Table<Posting, String> POSTINGS =
      Table.of(
          "p",
          KeyCodec.pair(
              Posting::new, Posting::account, KeyCodec.utf8(), Posting::number, KeyCodec.int64()),
          Codec.utf8());

  /// A snapshot of version 1, which every later release must read. It also fixes the keys.
  private static final byte[] GOLDEN =
      HexFormat.of()
          .parseHex(
              "42524b5300000001"
                  + "0000000d70006100007fffffffffffffff0000000178"
                  + "0000000f7000610001000080000000000000020000000179"
                  + "ffffffff");

  private final RocksStateMachine<Scripts.Script, Boolean> state =
      RocksStateMachine.inMemory(Scripts.APPLICATION);

  @Test
  void readsAndWritesTheGoldenSnapshot() throws Exception {
    state.restore(new ByteArrayInputStream(GOLDEN));

    assertThat(state.<List<Map.Entry<Posting, String>>>inspect(v -> v.scan(POSTINGS).toList()))
        .containsExactly(
            Map.entry(new Posting("a", -1), "x"), Map.entry(new Posting("a\0", 2), "y"));
    assertThat(Scripts.snapshot(state)).isEqualTo(GOLDEN);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 7})
  void foreignOrNewerSnapshotIsRefusedBeforeAnythingIsDeleted(int offset) throws Exception {
    state.restore(new ByteArrayInputStream(GOLDEN));
    byte[] other = GOLDEN.clone();
    other[offset]++;

    assertThatThrownBy(() -> state.restore(new ByteArrayInputStream(other)))
        .hasMessageContaining(offset == 0 ? "not written by" : "Upgrade");
    assertThat(Scripts.snapshot(state)).isEqualTo(GOLDEN);
  }

  @Test
  void everyTruncationIsRefused() {
    for (int length = 0; length < GOLDEN.length; length++) {
      InputStream truncated = new ByteArrayInputStream(GOLDEN, 0, length);

      assertThatThrownBy(() -> state.restore(truncated)).isInstanceOf(EOFException.class);
    }
  }

  @Test
  void everyFlippedBitIsRefusedOrReadFaithfully() throws Exception {
    for (int bit = 0; bit < GOLDEN.length * 8; bit++) {
      byte[] mutated = GOLDEN.clone();
      mutated[bit / 8] ^= (byte) (1 << (bit % 8));

      Throwable refusal = catchThrowable(() -> state.restore(new ByteArrayInputStream(mutated)));

      if (refusal == null) {
        assertThat(Scripts.snapshot(state)).isEqualTo(mutated);
      } else {
        assertThat(refusal).isInstanceOf(IOException.class);
      }
    }
  }
}
