package io.bowline.raft.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;

/**
 * Replaces one structure of a valid directory, such as a header or a log block, recomputes its
 * checksums, and reads the directory.
 *
 * <p>The first byte of an input selects the structure. If the second is {@link #TRUNCATE}, the file
 * ends after the new content, which is the rest of the input. Fuzzing whole files would spend most
 * mutations on padding.
 */
final class StoredFileTarget implements FuzzTarget {
  private static final byte TRUNCATE = 1;
  private static final int PREFIX_BYTES = 2;
  private static final int PAGE = 4096;

  /** The longest header from which {@link Checksums} reads a length. */
  private static final int HEADER_BYTES = 128;

  private record Structure(String file, String magic, int from, int to) {}

  private final SampleDirectories directories = new SampleDirectories();
  private final List<Structure> structures = new ArrayList<>();

  /** Fuzzes the files of {@link SampleDirectories} whose names match the regular expression. */
  StoredFileTarget(String names) throws Exception {
    directories
        .files()
        .forEach(
            (name, bytes) -> {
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
      int length = structure.to() - structure.from();
      byte[] seed = new byte[PREFIX_BYTES + length];
      seed[0] = (byte) seeds.size();
      System.arraycopy(file, structure.from(), seed, PREFIX_BYTES, length);
      // Wrong checksums would stop every input early, and the fuzzer would find nothing.
      assertThat(mutate(structure, seed)).as("checksums of %s", structure).isEqualTo(file);
      seeds.add(seed);
    }
    return seeds;
  }

  @Override
  public void run(byte[] input) throws Exception {
    if (input.length >= PREFIX_BYTES) {
      Structure structure = structures.get(Byte.toUnsignedInt(input[0]) % structures.size());
      directories.readWith(structure.file(), mutate(structure, input));
    }
  }

  private byte[] mutate(Structure structure, byte[] input) {
    byte[] original = directories.files().get(structure.file());
    int from = structure.from();
    int end = from + input.length - PREFIX_BYTES;
    boolean isWholeFile = original.length < PAGE;
    int length = isWholeFile ? end : Math.max(original.length, Math.max(end, from + HEADER_BYTES));
    byte[] file = Arrays.copyOf(original, length);
    System.arraycopy(input, PREFIX_BYTES, file, from, end - from);
    Checksums.recompute(file, structure.magic(), from);
    if (input[1] == TRUNCATE) {
      file = Arrays.copyOf(file, end);
    }
    if (structure.file().equals("backup")) {
      Checksums.trailing(file);
    }
    return file;
  }
}
