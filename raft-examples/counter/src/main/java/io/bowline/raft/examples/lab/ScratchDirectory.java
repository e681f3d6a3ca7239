package io.bowline.raft.examples.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Guards a directory that the user names and a program empties. A marker file records that the
 * program found the directory empty, so that a mistyped path deletes nothing.
 */
public final class ScratchDirectory {
  private static final String MARKER_PREFIX = ".bowline-";

  private ScratchDirectory() {}

  /**
   * Creates the directory if necessary, and marks it as the program's. Deletes nothing.
   *
   * @param isDefault whether this is the program's default directory. That one needs no marker,
   *     because it holds only build output.
   * @return false if the path is a file, or holds files and no marker of this program
   */
  public static boolean claim(Path directory, String program, boolean isDefault)
      throws IOException {
    Path marker = directory.resolve(MARKER_PREFIX + program);
    if (Files.exists(marker)) {
      return true;
    }
    if (Files.isDirectory(directory)) {
      boolean isBuildOutput = isDefault && !Files.isSymbolicLink(directory);
      if (!isBuildOutput && !children(directory).isEmpty()) {
        return false;
      }
    } else if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    } else {
      Files.createDirectories(directory);
    }
    Files.createFile(marker);
    return true;
  }

  /** Deletes everything but the marker from a claimed directory or a subdirectory, if it exists. */
  public static void clear(Path directory) throws IOException {
    if (Files.exists(directory)) {
      for (Path child : children(directory)) {
        if (!child.getFileName().toString().startsWith(MARKER_PREFIX)) {
          LocalCluster.wipe(child);
        }
      }
    }
  }

  private static List<Path> children(Path directory) throws IOException {
    try (Stream<Path> children = Files.list(directory)) {
      return children.toList();
    }
  }
}
