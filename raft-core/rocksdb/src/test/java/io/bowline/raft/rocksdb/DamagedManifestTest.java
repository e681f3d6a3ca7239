package io.bowline.raft.rocksdb;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Codec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;

/// Tests which manifests open. An open that spins in native code ignores interrupts.
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DamagedManifestTest {
  private static final Table<Long, Long> ROWS = Table.of("rows", KeyCodec.int64(), Codec.int64());
  private static final int LENGTH_OFFSET = 4;
  private static final int TYPE_OFFSET = 6;
  private static final int HEADER_BYTES = 7;
  static final List<Integer> HANGING_TYPES = List.of(5, 6, 7, 8, 11, 131);

  @TempDir private Path directory;
  private Path manifest;
  private byte[] intact;

  @BeforeEach
  void createDatabase() throws Exception {
    try (var state = Scripts.open(directory)) {
      Scripts.apply(state, tx -> tx.put(ROWS, 1L, 2L));
    }
    manifest = currentManifest();
    intact = Files.readAllBytes(manifest);
  }

  @Test
  void refusesEveryFlipInARecordsTypeAndChangesNoFile() throws Exception {
    String[] files = directory.toFile().list();
    ByteBuffer records = ByteBuffer.wrap(intact).order(ByteOrder.LITTLE_ENDIAN);
    for (int at = 0; at < intact.length; at += HEADER_BYTES + records.getChar(at + LENGTH_OFFSET)) {
      for (int bit = 0; bit < Byte.SIZE; bit++) {
        byte[] damaged = intact.clone();
        damaged[at + TYPE_OFFSET] ^= (byte) (1 << bit);
        Files.write(manifest, damaged);

        assertThatThrownBy(() -> Scripts.open(directory).close(), "bit %d at %d", bit, at)
            .isInstanceOfSatisfying(
                StorageException.class, e -> assertThat(e.isCorrupt()).isTrue());
      }
    }
    assertThat(directory.toFile().list()).containsExactlyInAnyOrder(files);
  }

  @ParameterizedTest
  @FieldSource("HANGING_TYPES")
  void refusesATornRecordOfATypeOnWhichRocksDbHangs(int type) throws Exception {
    appendTornRecord(type);

    assertThatThrownBy(() -> Scripts.open(directory).close())
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("corrupt record at offset " + intact.length);
  }

  /// If this times out after an upgrade of RocksDB, the verifier must refuse another type.
  @Test
  @Tag("slow")
  void opensWithATornRecordOfEveryOtherType() throws Exception {
    for (int type = 0; type < 256; type++) {
      if (!HANGING_TYPES.contains(type)) {
        appendTornRecord(type);
        try (var state = Scripts.open(directory)) {
          long value = state.inspect(view -> view.get(ROWS, 1L).orElseThrow());
          assertThat(value).as("type %d", type).isEqualTo(2);
        }
      }
    }
  }

  /// The record is longer than the header of any type, so that RocksDB examines its type.
  private void appendTornRecord(int type) throws Exception {
    byte[] torn = Arrays.copyOf(intact, 2 * HEADER_BYTES);
    torn[TYPE_OFFSET] = (byte) type;
    Files.write(currentManifest(), torn, APPEND);
  }

  /// Each open begins a new manifest.
  private Path currentManifest() throws Exception {
    return directory.resolve(Files.readString(directory.resolve("CURRENT")).strip());
  }

  @ParameterizedTest
  @CsvSource({"3, 0", "7, 0", "9, 0", "0, 5", "0, 4096", "0, 100000", "4, 4096"})
  void opensWithATornTail(int bytesOfARecord, int zeros) throws Exception {
    Files.write(manifest, Arrays.copyOf(intact, bytesOfARecord), APPEND);
    Files.write(manifest, new byte[zeros], APPEND);

    try (var state = Scripts.open(directory)) {
      long value = state.inspect(view -> view.get(ROWS, 1L).orElseThrow());
      assertThat(value).isEqualTo(2);
    }
  }
}
