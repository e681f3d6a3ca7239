package io.bowline.raft;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/// Unpacks archives of data directories that earlier releases wrote, so that tests can check that
/// the current code still reads them.
public final class GoldenDataArchives {
  private GoldenDataArchives() {}

  /// Extracts the archive of a release into `target`.
  public static void extract(String release, Path target) throws IOException {
    Path archive = Path.of("src/test/resources/golden/releases", release + ".zip");
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(archive))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.isDirectory()) {
          Files.createDirectories(target.resolve(entry.getName()));
        } else {
          Files.copy(zip, target.resolve(entry.getName()));
        }
      }
    }
  }

  /// Returns the contents of all files below `root`, for a later comparison.
  public static Map<Path, ByteBuffer> contents(Path root) throws IOException {
    Map<Path, ByteBuffer> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(file, ByteBuffer.wrap(Files.readAllBytes(file)));
      }
    }
    return contents;
  }
}
