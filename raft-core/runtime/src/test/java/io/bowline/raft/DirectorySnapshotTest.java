package io.bowline.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class DirectorySnapshotTest {
  /// The bytes of [#createGoldenDirectory], which every later release must read.
  private static final Path GOLDEN =
      Path.of("src/test/resources/golden/storage/directory-snapshot.hex");

  private static final String HEADER = "BOWFILES\1\0\0\0";
  private static final String ZERO_SIZE = "\0".repeat(Long.BYTES);
  private static final Path IN_MEMORY = Path.of("/data/target");

  @TempDir Path root;
  private Path source;
  private Path target;

  @BeforeEach
  void createSource() throws IOException {
    source = Files.createDirectory(root.resolve("source"));
    target = root.resolve("target");
  }

  static IntStream seeds() {
    return IntStream.range(0, 20);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void randomDirectorySurvivesARoundTrip(int seed) throws IOException {
    fill(source, new Random(seed), 3, 600_000);
    byte[] bytes = write(source);
    InputStream in = new ByteArrayInputStream(Arrays.copyOf(bytes, bytes.length + 3));

    DirectorySnapshot.read(in, target);

    assertThat(contents(target)).isEqualTo(contents(source));
    assertThat(Arrays.mismatch(write(target), bytes)).isEqualTo(-1);
    assertThat(in.available()).as("bytes after the snapshot").isEqualTo(3);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void truncatedStreamAndBadHeaderAreRefused(int seed) throws IOException {
    Random random = new Random(seed);
    fill(source, random, 2, 20);
    byte[] bytes = write(source);

    for (int length = 0; length < bytes.length; length++) {
      assertRefused(Arrays.copyOf(bytes, length), "truncated");
    }
    for (int at = 0; at < HEADER.length(); at++) {
      byte[] bad = bytes.clone();
      bad[at] ^= (byte) (1 + random.nextInt(255));
      assertRefused(bad, at < 8 ? "not a directory" : "upgrade Bowline");
    }
  }

  /// Without checksums, a changed byte may describe another directory, but never another place.
  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void changedEntryFailsCleanlyOrStaysInsideTheTarget(int seed) throws IOException {
    Random random = new Random(seed);
    fill(source, random, 2, 20);
    byte[] bytes = write(source);

    for (int at = HEADER.length(); at < bytes.length; at++) {
      byte[] bad = bytes.clone();
      bad[at] = (byte) (random.nextBoolean() ? "./\0\1\2".charAt(at % 5) : random.nextInt());
      CrashDisk disk = new CrashDisk();
      try {
        DirectorySnapshot.read(new ByteArrayInputStream(bad), disk, IN_MEMORY);
      } catch (IOException e) {
        assertThat(e).hasMessageMatching("(?s).*(truncated|malformed|cannot encode).*");
      }
      assertThat(disk.files()).allMatch(file -> file.normalize().startsWith(IN_MEMORY));
    }
  }

  @Test
  void matchesGoldenBytesAndReadsThem() throws IOException {
    createGoldenDirectory();

    assertThat(write(source)).isEqualTo(golden());
    DirectorySnapshot.read(new ByteArrayInputStream(golden()), target);
    assertThat(contents(target)).isEqualTo(contents(source));
  }

  @Test
  void filesSurviveAPowerCutAfterRead() throws IOException {
    CrashDisk disk = new CrashDisk();

    DirectorySnapshot.read(new ByteArrayInputStream(golden()), disk, IN_MEMORY);

    CrashDisk left = disk.afterPowerCut(false);
    assertThat(left.files()).containsOnly(IN_MEMORY.resolve("B"), IN_MEMORY.resolve("a/f"));
    assertThat(left.content(IN_MEMORY.resolve("a/f"))).containsExactly('h', 'i');
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ".", "..", "../x", "/x", "a/b", "a/", "a\0"})
  void refusesNameThatIsNoChildOfTheTarget(String name) {
    assertRefused(HEADER + "\2" + (char) name.length() + name + ZERO_SIZE + "\0", "invalid name");
    assertRefused(HEADER + "\1" + (char) name.length() + name + "\0\0", "invalid name");
  }

  @Test
  void refusesMalformedEntries() {
    assertRefused(HEADER + "\2\1a" + ZERO_SIZE + "\2\1a" + ZERO_SIZE + "\0", "repeated");
    assertRefused(HEADER + "\1\1a\0\1\1a\0\0", "repeated");
    assertRefused(HEADER + "\1\1a\0\1\1b\0\1\1a\0\0", "unsorted");
    assertRefused(HEADER + "\3\1a\0", "unknown type 3");
    assertRefused(HEADER + "\2\1a" + "\377".repeat(8), "the size -1");
    assertRefused(HEADER + "\2\1a" + "\377".repeat(7) + "\177", "truncated");
    assertRefused(HEADER + "\1\1\377\0\0", "name"); // Not UTF-8.
    assertRefused(HEADER + "\1\1a".repeat(100_000), "more than 64 levels");
  }

  @Test
  void writerAcceptsOnlyTheDepthThatTheReaderDoes() throws IOException {
    Path deepest = Files.createDirectories(source.resolve("d/".repeat(64)));
    DirectorySnapshot.read(new ByteArrayInputStream(write(source)), new CrashDisk(), IN_MEMORY);

    Files.createDirectory(deepest.resolve("d"));

    assertThatIOException().isThrownBy(() -> write(source)).withMessageContaining("64 levels");
  }

  @Test
  void readRefusesDirectoryThatIsNotEmpty() throws IOException {
    Files.writeString(source.resolve("mine"), "kept");

    assertThatIOException()
        .isThrownBy(() -> DirectorySnapshot.read(new ByteArrayInputStream(golden()), source))
        .withMessageContaining("is not empty");
    assertThat(source.toFile().list()).containsExactly("mine");
  }

  @Test
  void writeRefusesLinksAndMissingDirectory() throws IOException {
    Path link = Files.createSymbolicLink(source.resolve("link"), root);

    assertThatIOException().isThrownBy(() -> write(source)).withMessageContaining(link + " is a");
    assertThatIOException().isThrownBy(() -> write(link)).withMessageContaining("symbolic link");
    assertThatIOException().isThrownBy(() -> write(target)).withMessageContaining("is missing");
  }

  @ParameterizedTest
  @ValueSource(longs = {0, (1 << 20) - 1, (1 << 20) + 1})
  void writeFailsIfAFileChangesItsSize(long newSize) throws IOException {
    try (var file = new RandomAccessFile(source.resolve("f").toFile(), "rw")) {
      file.setLength(1 << 20); // Whole buffers, so that growth shows only in a further read.
      OutputStream resizing =
          new OutputStream() {
            @Override
            public void write(int value) {}

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
              if (length > 1_000) {
                file.setLength(newSize);
              }
            }
          };

      assertThatIOException()
          .isThrownBy(() -> DirectorySnapshot.of(source).writeTo(resizing))
          .withMessageContaining("changed its size");
    }
  }

  @Test
  void closeDeletesOnlyATemporaryDirectoryAndFollowsNoLink() throws IOException {
    createGoldenDirectory();
    Path outside = Files.createFile(Files.createDirectory(target).resolve("kept"));
    Files.createSymbolicLink(source.resolve("link"), target);

    DirectorySnapshot.of(source).close();
    assertThat(source.resolve("a/f")).exists();

    DirectorySnapshot abandoned = DirectorySnapshot.ofTemporary(source);
    abandoned.close();
    abandoned.close();
    assertThat(source).doesNotExist();
    assertThat(outside).exists();
  }

  /// The file is sparse, and the copy is only counted, so the test needs no disk space.
  @Test
  @Tag("long")
  void keepsAFileOver4GiB() throws IOException {
    long size = (4L << 30) + 5;
    Path big = source.resolve("f");
    try (var file = new RandomAccessFile(big.toFile(), "rw")) {
      file.setLength(size);
    }
    int headBytes = HEADER.length() + 3 + Long.BYTES;
    ByteArrayOutputStream head = new ByteArrayOutputStream();
    AtomicLong written = new AtomicLong();
    DirectorySnapshot.of(source)
        .writeTo(
            new OutputStream() {
              @Override
              public void write(int value) {
                write(new byte[] {(byte) value}, 0, 1);
              }

              @Override
              public void write(byte[] bytes, int offset, int length) {
                head.write(bytes, offset, Math.min(length, headBytes - head.size()));
                written.addAndGet(length);
              }
            });
    assertThat(written).hasValue(headBytes + size + 1);

    AtomicLong end = new AtomicLong();
    Disk counting =
        new ForwardingDisk(new CrashDisk()) {
          @Override
          public DiskFile create(Path path) throws IOException {
            return new ForwardingDiskFile(super.create(path)) {
              @Override
              public void write(ByteBuffer bytes, long position) {
                assertThat(end.getAndAdd(bytes.remaining())).isEqualTo(position);
              }
            };
          }
        };
    try (var file = new RandomAccessFile(big.toFile(), "rw");
        InputStream zeros = Files.newInputStream(big)) {
      file.setLength(size + 1); // One more zero is the end marker.
      var in = new SequenceInputStream(new ByteArrayInputStream(head.toByteArray()), zeros);
      DirectorySnapshot.read(in, counting, IN_MEMORY);
    }
    assertThat(end).hasValue(size);
  }

  private void createGoldenDirectory() throws IOException {
    Files.createDirectories(source.resolve("a/e"));
    Files.createDirectory(source.resolve("a.b"));
    Files.writeString(source.resolve("a/f"), "hi");
    Files.createFile(source.resolve("B"));
  }

  private static byte[] golden() throws IOException {
    return HexFormat.of().parseHex(Files.readString(GOLDEN).replaceAll("length.*|\\w+:|\\s", ""));
  }

  private static void fill(Path directory, Random random, int depth, int maxBytes)
      throws IOException {
    String letters = "ab.- \\\n~";
    for (int i = random.nextInt(6); i > 0; i--) {
      StringBuilder name = new StringBuilder();
      random
          .ints(random.nextInt(4), 0, letters.length())
          .forEach(at -> name.append(letters.charAt(at)));
      Path child = directory.resolve(name.append(i).toString());
      if (depth > 0 && random.nextInt(3) == 0) {
        fill(Files.createDirectory(child), random, depth - 1, maxBytes);
      } else {
        byte[] content = new byte[random.nextInt(4) == 0 ? 0 : random.nextInt(maxBytes)];
        random.nextBytes(content);
        Files.write(child, content);
      }
    }
  }

  /// Maps each file to its bytes, and each directory's name with a slash to none.
  private static Map<String, ByteBuffer> contents(Path directory) throws IOException {
    Map<String, ByteBuffer> found = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.toList()) {
        boolean isFile = Files.isRegularFile(path);
        found.put(
            directory.relativize(path) + (isFile ? "" : "/"),
            ByteBuffer.wrap(isFile ? Files.readAllBytes(path) : new byte[0]));
      }
    }
    return found;
  }

  private static byte[] write(Path directory) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    DirectorySnapshot.of(directory).writeTo(out);
    return out.toByteArray();
  }

  private static void assertRefused(String bytes, String message) {
    assertRefused(bytes.getBytes(ISO_8859_1), message);
  }

  private static void assertRefused(byte[] bytes, String message) {
    assertThatIOException()
        .isThrownBy(() ->
            DirectorySnapshot.read(new ByteArrayInputStream(bytes), new CrashDisk(), IN_MEMORY))
        .withMessageContaining(message);
  }
}
