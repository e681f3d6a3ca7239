package io.bowline.raft.storage.common;

import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Keeps root's offline commands from writing files that the service's user could not read. */
public final class DirectoryOwner {
  private static final String ROOT = "root";

  private DirectoryOwner() {}

  /**
   * Throws if this process is root's, and the directory is another user's. The identity file
   * decides, because a service that runs as root may use any directory, such as a bind mount.
   */
  public static void requireSameUser(Path directory) throws IOException {
    if (!ROOT.equals(System.getProperty("user.name")) || !Files.isDirectory(directory)) {
      return;
    }
    Path identity = directory.resolve("identity");
    String owner = Files.getOwner(Files.exists(identity) ? identity : directory).getName();
    if (!owner.equals(ROOT) && isOwnerOfNewFileRoot(directory)) {
      throw new StorageException(
          "%s belongs to %s, who could not read root's files: repeat the command with sudo -u %2$s. If the service runs as root, chown -R the directory instead"
              .formatted(directory, owner));
    }
  }

  /** Some mounts, such as NFS with root_squash, give root's files to another user. */
  private static boolean isOwnerOfNewFileRoot(Path directory) throws IOException {
    Path probe = Files.createTempFile(directory, "identity.", null);
    String owner = Files.getOwner(probe).getName();
    Files.delete(probe);
    return owner.equals(ROOT);
  }
}
