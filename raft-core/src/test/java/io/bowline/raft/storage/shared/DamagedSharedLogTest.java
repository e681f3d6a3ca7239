package io.bowline.raft.storage.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.Frame;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Fixture;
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
import org.junit.jupiter.api.Test;

/** Tests recovery of a shared log from torn writes and corruption (docs/design/durability.md). */
class DamagedSharedLogTest extends SharedLogUnderTest {
  private static final int ENTRIES = 30;

  /**
   * An intact log of three segments. Its last block, with the last entry, is not yet recorded as
   * durable.
   */
  private Path whole = Path.of("");

  private RaftStorage written;

  @BeforeEach
  void write() throws IOException {
    whole = temp.resolve("host");
    written = make(open(whole), A);
    for (long index = 1; index <= ENTRIES; index++) {
      append(written, index, 1, 1, 3_000);
    }
    assertThat(segments(whole)).hasSize(3);
  }

  /** Returns the offsets of a segment's blocks. */
  private static List<Integer> blocks(Path segment) throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    return IntStream.iterate(BlockHeader.PAGE, at -> at < bytes.length, at -> at + BlockHeader.PAGE)
        .filter(at -> bytes[at] != 0)
        .boxed()
        .toList();
  }

  private interface Harm {
    void to(Path segment, List<Integer> blocks) throws IOException;
  }

  private Path harmed(int segment, Harm harm) throws IOException {
    Path copy = copyOf(whole);
    Path file = segments(copy).get(segment);
    harm.to(file, blocks(file));
    return copy;
  }

  private static void change(Path file, Consumer<byte[]> edit) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    edit.accept(bytes);
    Files.write(file, bytes);
  }

  private static int last(List<Integer> blocks) {
    return blocks.get(blocks.size() - 1);
  }

  private void starts(Path directory, int entries) throws IOException {
    try (SharedLog log = open(directory)) {
      RaftStorage storage = resume(log, A);
      assertThat(entries(storage)).hasSize(entries);
      append(storage, entries + 1, 1, 1, 5);
      try (SharedLog again = open(copyOf(directory))) {
        assertThat(entries(resume(again, A))).hasSize(entries + 1);
      }
    }
  }

  private void refuses(Path directory, String... words) throws IOException {
    Map<Path, Long> before = new TreeMap<>();
    segments(directory).forEach(file -> before.put(file, file.toFile().length()));

    assertThatThrownBy(() -> open(directory))
        .hasMessageContainingAll(words)
        .hasMessageContaining("damaged-log.md");
    assertThat(segments(directory))
        .allMatch(file -> Long.valueOf(file.toFile().length()).equals(before.get(file)))
        .hasSameSizeAs(before.keySet());
  }

  @Test
  void case1TheLastBlockIsCutAtEachByte() throws IOException {
    int length = BlockHeader.HEADER_BYTES + RecordKind.HEADER_BYTES + Frame.HEADER_BYTES + 3_000;
    for (int cut = 0; cut < length; cut += cut < 120 ? 1 : 97) { // each byte of the three headers
      int kept = cut;
      starts(
          harmed(
              2,
              (file, blocks) ->
                  Files.write(file, Arrays.copyOf(Files.readAllBytes(file), last(blocks) + kept))),
          ENTRIES - 1);
    }
  }

  private Path withHalfAPayload(int fromEnd) throws IOException {
    return harmed(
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
  void cases2And3HalfAPayloadIsATornTailUnlessItIsProved() throws IOException {
    starts(withHalfAPayload(1), ENTRIES - 1);
    done(written::idle);
    refuses(withHalfAPayload(2), "is corrupt", "were durable");
  }

  @Test
  void cases4To7And21AnyHarmBeforeTheLastBlockIsRefused() throws IOException {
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
        refuses(
            harmed(
                segment,
                (file, blocks) ->
                    change(file, bytes -> bytes[blocks.get(0) + offset] ^= (byte) 0x80)),
            "at byte 4096 is corrupt");
      }
      refuses(
          harmed(
              segment,
              (file, blocks) ->
                  change(
                      file, bytes -> Arrays.fill(bytes, blocks.get(1), blocks.get(2), (byte) 0))),
          "at byte 8192");
      refuses(
          harmed(segment, (file, blocks) -> change(file, bytes -> bytes[20] ^= 1)),
          "its header is not intact");
    }
    refuses(
        harmed(
            1,
            (file, blocks) ->
                Files.write(file, Arrays.copyOf(Files.readAllBytes(file), last(blocks)))),
        "is corrupt");
  }

  @Test
  void cases8And9ZerosAndOlderBlocksBehindTheTailAreNone() throws IOException {
    starts(
        harmed(
            2, (file, blocks) -> Files.write(file, new byte[1 << 20], StandardOpenOption.APPEND)),
        ENTRIES);
    byte[] older = Files.readAllBytes(segments(whole).get(1));
    starts(
        harmed(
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
  void cases10And11ASegmentIsMissing() throws IOException {
    for (int segment = 0; segment < 3; segment++) {
      refuses(
          harmed(segment, (file, blocks) -> Files.delete(file)),
          "it is missing",
          "segments 1 to 3");
    }
  }

  @Test
  void cases12And13ASegmentIsAnotherOne() throws IOException {
    refuses(
        harmed(
            0,
            (file, blocks) ->
                Files.copy(segments(whole).get(1), file, StandardCopyOption.REPLACE_EXISTING)),
        "under another name");
    open(temp.resolve("other"));
    refuses(
        harmed(
            0,
            (file, blocks) ->
                Files.copy(
                    segments(temp.resolve("other")).get(0),
                    file,
                    StandardCopyOption.REPLACE_EXISTING)),
        "of another directory");
  }

  @Test
  void cases14And15AVoteNeverPassesForATornTail() throws IOException {
    done(completion -> written.saveBallot(new Ballot(2, Fixture.SELF), completion));

    refuses(
        harmed(
            2,
            (file, blocks) ->
                change(
                    file,
                    bytes -> bytes[blocks.get(blocks.size() - 2) + BlockHeader.HEADER_BYTES] ^= 1)),
        "were durable");
    Path withoutProof =
        harmed(2, (file, blocks) -> change(file, bytes -> bytes[last(blocks)] ^= 1));
    assertThat(resume(open(withoutProof), A).ballot()).isEqualTo(new Ballot(2, Fixture.SELF));
  }

  @Test
  void anIdentityThatIsLostSpoiltOrOlderThanTheLogIsRefused() throws IOException {
    refuses(
        harmed(0, (file, blocks) -> Files.delete(file.resolveSibling("../identity"))),
        "missing or older");
    refuses(
        harmed(
            0,
            (file, blocks) -> change(file.resolveSibling("../identity"), bytes -> bytes[30] ^= 1)),
        "checksum");
    Path later = copyOf(whole);
    starts(later, ENTRIES);
    Files.copy(
        whole.resolve("identity"), later.resolve("identity"), StandardCopyOption.REPLACE_EXISTING);
    refuses(later, "missing or older");
  }

  @Test
  void aCloseInOrderProvesTheLastBlock() throws IOException {
    Path closed = copyOf(whole);
    try (SharedLog log = open(closed)) {
      append(resume(log, A), ENTRIES + 1, 1, 1, 5);
    }
    Path newest = segments(closed).get(3);
    int block = last(blocks(newest));
    change(newest, bytes -> bytes[block] ^= 1);

    refuses(closed, "were durable");
  }
}
