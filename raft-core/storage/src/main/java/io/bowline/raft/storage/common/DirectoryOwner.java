package io.bowline.raft.storage.common;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Gives the files of root's offline commands to the service's user, who could not read them
/// otherwise. It changes only root's files, and follows no link in a directory. It never fails a
/// command, because some mounts, such as NFS with root_squash, do not let root set an owner.
public final class DirectoryOwner {
  private static final int ROOT = 0;

  private final Path directory;
  private final int user;
  private final int group;

  private DirectoryOwner(Path directory, int user, int group) {
    this.directory = directory;
    this.user = user;
    this.group = group;
  }

  /// Notes the owner of a data directory. Closing the result gives its content to that owner.
  public static Closeable keep(Disk disk, Path directory) {
    return keep(disk, directory, List.of(directory.resolve(".")));
  }

  /// Like [#keep(Disk, Path)], for the given trees, which need not exist yet.
  public static Closeable keep(Disk disk, Path directory, List<Path> trees) {
    if (disk instanceof FileDisk && "root".equals(System.getProperty("user.name"))) {
      // The identity file decides, because a service that runs as root may use any directory. A
      // killed command may have replaced that file by root's, but none replaces the lock file.
      String first = Files.exists(directory.resolve("identity")) ? "identity" : ".";
      for (String name : List.of(first, DirectoryLock.LOCK)) {
        Map<String, Object> found = attributes(directory.resolve(name));
        if (found.get("uid") instanceof Integer user
            && found.get("gid") instanceof Integer group
            && user != ROOT) {
          DirectoryOwner owner = new DirectoryOwner(directory.resolve("."), user, group);
          owner.give(directory.resolve(DirectoryLock.LOCK));
          return () -> trees.forEach(owner::give);
        }
      }
    }
    return () -> {};
  }

  private void give(Path path) {
    try {
      boolean isDirectory = Files.isDirectory(path, NOFOLLOW_LINKS);
      if (isDirectory) {
        try (Stream<Path> children = Files.list(path)) {
          children.filter(child -> !child.endsWith("lost+found")).forEach(this::give);
        }
      }
      Map<String, Object> found = attributes(path);
      // A file with a second hard link may also lie outside the tree.
      if (Integer.valueOf(ROOT).equals(found.get("uid"))
          && (isDirectory
              ? !path.equals(directory)
              : Integer.valueOf(1).equals(found.get("nlink")))) {
        Files.setAttribute(path, "unix:gid", group, NOFOLLOW_LINKS);
        Files.setAttribute(path, "unix:uid", user, NOFOLLOW_LINKS);
      }
    } catch (IOException | UncheckedIOException _) {
      // A node that cannot read the file names chown as the remedy.
    }
  }

  /// Returns an empty map if the file is missing, or its file system has no Unix owners.
  private static Map<String, Object> attributes(Path path) {
    try {
      return Files.readAttributes(path, "unix:uid,gid,nlink", NOFOLLOW_LINKS);
    } catch (IOException | UnsupportedOperationException _) {
      return Map.of();
    }
  }
}
