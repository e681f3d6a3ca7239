package io.bowline.raft.storage.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.Frame;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.storage.shared.format.RecordKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Tests recovery of a shared log from torn writes and corruption (docs/design/durability.md).
class DamagedSharedLogTest extends SharedLogTestBase {
  private static final int ENTRIES = 30;

  /// The directory of an intact log with three segment files. No later write records that its last
  /// entry was fsynced, so damage to that entry looks like an interrupted write.
  private Path intact = Path.of("");

  private RaftStorage written;

  @BeforeEach
  void write() throws IOException {
    intact = temp.resolve("host");
    written = createReplica(open(intact), A);
    for (long index = 1; index <= ENTRIES; index++) {
      append(written, index, 1, 1, 3_000);
    }
    assertThat(segments(intact)).hasSize(3);
  }

  /// Returns the offsets of a segment's blocks.
  private static List<Integer> blocks(Path segment) throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    return IntStream.iterate(BlockHeader.PAGE, at -> at < bytes.length, at -> at + BlockHeader.PAGE)
        .filter(at -> bytes[at] != 0)
        .boxed()
        .toList();
  }

  private interface Corruption {
    void apply(Path segment, List<Integer> blocks) throws IOException;
  }

  private Path corruptedCopy(int segment, Corruption corruption) throws IOException {
    Path copy = copyOf(intact);
    Path file = segments(copy).get(segment);
    corruption.apply(file, blocks(file));
    return copy;
  }

  private static void change(Path file, Consumer<byte[]> edit) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    edit.accept(bytes);
    Files.write(file, bytes);
  }

  private static int last(List<Integer> blocks) {
    return blocks.getLast();
  }

  private void assertStarts(Path directory, int entries) throws IOException {
    try (SharedLog log = open(directory)) {
      RaftStorage storage = resume(log, A);
      assertThat(entries(storage)).hasSize(entries);
      append(storage, entries + 1, 1, 1, 5);
      try (SharedLog again = open(copyOf(directory))) {
        assertThat(entries(resume(again, A))).hasSize(entries + 1);
      }
    }
  }

  private void assertRefused(Path directory, String... fragments) throws IOException {
    Map<Path, Long> before = new TreeMap<>();
    segments(directory).forEach(file -> before.put(file, file.toFile().length()));

    assertThatThrownBy(() -> open(directory))
        .hasMessageContainingAll(fragments)
        .hasMessageContaining("damaged-log.md");
    assertThat(segments(directory))
        .allMatch(file -> Long.valueOf(file.toFile().length()).equals(before.get(file)))
        .hasSameSizeAs(before.keySet());
  }

  @Test
  void truncatedLastBlockIsDropped() throws IOException {
    assertTruncatedLastBlockIsDropped(13, 997);
  }

  @Test
  @Tag("slow")
  void lastBlockTruncatedAtAnyHeaderByteIsDropped() throws IOException {
    assertTruncatedLastBlockIsDropped(1, 97);
  }

  private void assertTruncatedLastBlockIsDropped(int headerStep, int payloadStep)
      throws IOException {
    int length = BlockHeader.HEADER_BYTES + RecordKind.HEADER_BYTES + Frame.HEADER_BYTES + 3_000;
    // The first 120 bytes hold the block, record and entry headers.
    for (int cut = 0; cut < length; cut += cut < 120 ? headerStep : payloadStep) {
      int kept = cut;
      assertStarts(
          corruptedCopy(
              2,
              (file, blocks) ->
                  Files.write(file, Arrays.copyOf(Files.readAllBytes(file), last(blocks) + kept))),
          ENTRIES - 1);
    }
  }

  private Path withHalfAPayload(int fromEnd) throws IOException {
    return corruptedCopy(
        2,
        (file, blocks) ->
            change(
                file,
                bytes -> {
                  int block = blocks.get(blocks.size() - fromEnd);
                  Arrays.fill(bytes, block + 512, block + 1024, (byte) 0);
                }));
  }

  @Test
  void partialPayloadIsDroppedUnlessKnownDurable() throws IOException {
    assertStarts(withHalfAPayload(1), ENTRIES - 1);
    assertCompletes(done -> written.idle(0, done));
    assertRefused(withHalfAPayload(2), "is corrupt", "were durable");
  }

  @Test
  void corruptionBeforeLastBlockPreventsStart() throws IOException {
    for (int segment = 0; segment < 3; segment++) {
      for (int offset :
          new int[] {
            0,
            4,
            7,
            24,
            BlockHeader.HEADER_BYTES + 4,
            BlockHeader.HEADER_BYTES + RecordKind.HEADER_BYTES
          }) {
        assertRefused(
            corruptedCopy(
                segment,
                (file, blocks) ->
                    change(file, bytes -> bytes[blocks.get(0) + offset] ^= (byte) 0x80)),
            "at byte 4096 is corrupt");
      }
      assertRefused(
          corruptedCopy(
              segment,
              (file, blocks) ->
                  change(
                      file, bytes -> Arrays.fill(bytes, blocks.get(1), blocks.get(2), (byte) 0))),
          "at byte 8192");
      assertRefused(
          corruptedCopy(segment, (file, _) -> change(file, bytes -> bytes[20] ^= 1)),
          "its header is not intact");
    }
    assertRefused(
        corruptedCopy(
            1,
            (file, blocks) ->
                Files.write(file, Arrays.copyOf(Files.readAllBytes(file), last(blocks)))),
        "is corrupt");
  }

  @Test
  void trailingZerosAndStaleBlocksAreIgnored() throws IOException {
    assertStarts(
        corruptedCopy(
            2, (file, _) -> Files.write(file, new byte[1 << 20], StandardOpenOption.APPEND)),
        ENTRIES);
    byte[] older = Files.readAllBytes(segments(intact).get(1));
    assertStarts(
        corruptedCopy(
            2,
            (file, blocks) -> {
              byte[] recycled = older.clone();
              System.arraycopy(
                  Files.readAllBytes(file), 0, recycled, 0, last(blocks) + BlockHeader.PAGE);
              Files.write(file, recycled);
            }),
        ENTRIES);
  }

  @Test
  void missingSegmentPreventsStart() throws IOException {
    for (int segment = 0; segment < 3; segment++) {
      assertRefused(
          corruptedCopy(segment, (file, _) -> Files.delete(file)),
          "it is missing",
          "segments 1 to 3");
    }
  }

  @Test
  void renamedOrForeignSegmentPreventsStart() throws IOException {
    assertRefused(
        corruptedCopy(
            0,
            (file, _) ->
                Files.copy(segments(intact).get(1), file, StandardCopyOption.REPLACE_EXISTING)),
        "under another name");
    open(temp.resolve("other"));
    assertRefused(
        corruptedCopy(
            0,
            (file, _) ->
                Files.copy(
                    segments(temp.resolve("other")).getFirst(),
                    file,
                    StandardCopyOption.REPLACE_EXISTING)),
        "of another directory");
  }

  @Test
  void corruptVoteIsNeverDroppedAsTornTail() throws IOException {
    assertCompletes(
        completion -> written.saveBallot(new Ballot(2, StorageFixture.SELF), completion));

    assertRefused(
        corruptedCopy(
            2,
            (file, blocks) ->
                change(
                    file,
                    bytes -> bytes[blocks.get(blocks.size() - 2) + BlockHeader.HEADER_BYTES] ^= 1)),
        "were durable");
    Path withoutProof =
        corruptedCopy(2, (file, blocks) -> change(file, bytes -> bytes[last(blocks)] ^= 1));
    assertThat(resume(open(withoutProof), A).ballot())
        .isEqualTo(new Ballot(2, StorageFixture.SELF));
  }

  @Test
  void missingCorruptOrStaleManifestPreventsStart() throws IOException {
    assertRefused(
        corruptedCopy(0, (file, _) -> Files.delete(file.resolveSibling("../identity"))),
        "missing or older");
    assertRefused(
        corruptedCopy(
            0, (file, _) -> change(file.resolveSibling("../identity"), bytes -> bytes[30] ^= 1)),
        "checksum");
    Path later = copyOf(intact);
    assertStarts(later, ENTRIES);
    Files.copy(
        intact.resolve("identity"), later.resolve("identity"), StandardCopyOption.REPLACE_EXISTING);
    assertRefused(later, "missing or older");
  }

  @Test
  void cleanCloseRecordsLastBlockAsDurable() throws IOException {
    Path closed = copyOf(intact);
    try (SharedLog log = open(closed)) {
      append(resume(log, A), ENTRIES + 1, 1, 1, 5);
    }
    Path newest = segments(closed).get(3);
    int block = last(blocks(newest));
    change(newest, bytes -> bytes[block] ^= 1);

    assertRefused(closed, "were durable");
  }
}
