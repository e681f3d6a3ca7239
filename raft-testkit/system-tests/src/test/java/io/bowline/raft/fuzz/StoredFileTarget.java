package io.bowline.raft.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;

/// Edits one structure of a valid directory, such as a header or a log block, recomputes its
/// checksums, and reads the directory.
///
/// The first byte of an input selects the structure. Each edit then has a two-byte offset, an
/// operation byte, and 1, 2, 4 or 8 new bytes. Fuzzing the files themselves would spend most
/// mutations on padding, or shift every field.
final class StoredFileTarget implements FuzzTarget {
  /// The operation that ends the file at the offset. The others give the number of new bytes.
  private static final byte TRUNCATE = (byte) 0xff;

  private static final int PAGE = 4096;

  private record Structure(String file, String magic, int from, int to) {}

  private final SampleDirectories directories = new SampleDirectories();
  private final List<Structure> structures = new ArrayList<>();

  /// Fuzzes the files of [SampleDirectories] whose names match the regular expression.
  StoredFileTarget(String names) throws Exception {
    directories
        .files()
        .forEach((name, bytes) -> {
          if (name.matches(names)) {
            findStructures(name, bytes);
          }
        });
  }

  private void findStructures(String name, byte[] bytes) {
    List<MatchResult> starts =
        Checksums.MAGIC.matcher(new String(bytes, ISO_8859_1)).results().toList();
    for (int i = 0; i < starts.size(); i++) {
      int from = starts.get(i).start();
      int next = i + 1 < starts.size() ? starts.get(i + 1).start() : bytes.length;
      int to = Math.min(next, from + PAGE / 2);
      while (bytes.length >= PAGE && bytes[to - 1] == 0) {
        to--;
      }
      structures.add(new Structure(name, starts.get(i).group(), from, to));
    }
  }

  @Override
  public List<byte[]> seeds() {
    assertThat(structures).hasSizeLessThanOrEqualTo(256);
    List<byte[]> seeds = new ArrayList<>();
    for (Structure structure : structures) {
      byte[] file = directories.files().get(structure.file());
      // Three edits that change nothing. Jazzer is slow to try inputs longer than its seeds.
      byte[] seed = new byte[1 + 3 * (3 + Long.BYTES)];
      ByteBuffer out = ByteBuffer.wrap(seed).put((byte) seeds.size());
      for (char offset = 8; out.hasRemaining(); offset = (char) (offset + 8)) {
        int at = structure.from() + offset % (structure.to() - structure.from());
        out.putChar(offset).put((byte) 3).put(file, at, Long.BYTES);
      }
      // Wrong checksums would stop every input early, and the fuzzer would find nothing.
      assertThat(mutate(structure, seed)).as("checksums of %s", structure).isEqualTo(file);
      seeds.add(seed);
    }
    return seeds;
  }

  @Override
  public void run(byte[] input) throws Exception {
    if (input.length > 0) {
      Structure structure = structures.get(Byte.toUnsignedInt(input[0]) % structures.size());
      directories.readWith(structure.file(), mutate(structure, input));
    }
  }

  private byte[] mutate(Structure structure, byte[] input) {
    byte[] file = directories.files().get(structure.file()).clone();
    int length = file.length;
    ByteBuffer edits = ByteBuffer.wrap(input).position(1);
    while (edits.remaining() >= 3) {
      int at = structure.from() + edits.getChar() % (structure.to() - structure.from());
      byte operation = edits.get();
      if (operation == TRUNCATE) {
        length = at;
      } else {
        int count = Math.min(1 << (operation & 3), file.length - at);
        edits.get(file, at, Math.min(count, edits.remaining()));
      }
    }
    // A small file ends with its checksum, so it is cut first.
    file = file.length < PAGE ? Arrays.copyOf(file, length) : file;
    Checksums.recompute(file, structure.magic(), structure.from());
    file = Arrays.copyOf(file, length);
    if (structure.file().equals("backup")) {
      Checksums.trailing(file);
    }
    return file;
  }
}
