package io.bowline.raft.races;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/// A directory for one schedule. JUnit's `@TempDir` would be shared by all of a test's.
public record ScratchDirectory(Path path) implements AutoCloseable {
  public static ScratchDirectory create() throws IOException {
    return new ScratchDirectory(Files.createTempDirectory("bowline-race"));
  }

  @Override
  public void close() throws IOException {
    try (Stream<Path> files = Files.walk(path)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
