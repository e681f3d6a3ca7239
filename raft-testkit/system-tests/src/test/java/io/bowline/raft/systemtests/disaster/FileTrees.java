package io.bowline.raft.systemtests.disaster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Lists, copies and deletes directory trees.
final class FileTrees {
  /// These hold no data, and opening a lock file would drop a running host's lock.
  private static final Set<String> IGNORED = Set.of("LOCK", "owner", "reserve");

  private FileTrees() {}

  /// Returns the files under a path in the order of their names; none if it does not exist.
  static List<Path> files(Path root) throws IOException {
    return walk(root).stream().filter(Files::isRegularFile).filter(FileTrees::isData).toList();
  }

  static List<Path> files(Path root, String suffix) throws IOException {
    return files(root).stream().filter(file -> file.toString().endsWith(suffix)).toList();
  }

  static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to.getParent());
    for (Path path : walk(from)) {
      Path target = to.resolve(from.relativize(path));
      if (Files.isDirectory(path)) {
        Files.createDirectories(target);
      } else if (isData(path)) {
        Files.copy(path, target);
      }
    }
  }

  static void delete(Path root) throws IOException {
    for (Path path : walk(root).stream().sorted(Comparator.reverseOrder()).toList()) {
      Files.delete(path);
    }
  }

  static void replace(Path target, Path with) throws IOException {
    delete(target);
    Files.move(with, target);
  }

  private static boolean isData(Path file) {
    return !IGNORED.contains(file.getFileName().toString());
  }

  private static List<Path> walk(Path root) throws IOException {
    if (!Files.exists(root)) {
      return List.of();
    }
    try (Stream<Path> paths = Files.walk(root)) {
      return paths.sorted().toList();
    }
  }
}
