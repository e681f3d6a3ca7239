package io.bowline.raft.storage.directory.disaster.host;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.common.EmptyDirectoryCheck;
import io.bowline.raft.storage.common.FileTrees;
import io.bowline.raft.storage.common.ServiceDirectory;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.host.LogStore.Owner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Combines the operator's options with what the files say into a [Directory]. It refuses any path
/// that looks mistyped, because an empty report would hide the real files.
record DirectoryResolver(Disk disk, Path path) {
  private static final String NO_DATABASE = "none";

  /// Checks the path before a lock file is created in it.
  void requireLogDirectory() throws IOException {
    if (!FileTrees.leadsToDirectory(path)) {
      throw new IllegalArgumentException(
          path + " does not exist: check the path and the mount. If it is lost, create it empty");
    }
    if (disk.exists(path.resolve("identity")) || !ApplyFolder.findAll(disk, path).isEmpty()) {
      return;
    }
    for (String name : disk.list(path)) {
      if (name.matches("salvaged-[0-9a-f]{8}\\.tmp")) {
        throw new IllegalArgumentException(
            "%s is the unfinished copy of an earlier release's salvage, and may lack groups. Move it away, and report the corrupt original in the place where the node expects it. If the original is gone, delete %s"
                .formatted(path, path.resolve(name)));
      }
      Path identity = path.resolve(name).resolve("identity");
      // Only root may enter a volume's lost+found.
      if (name.equals("raft") || (!name.equals("lost+found") && disk.exists(identity))) {
        throw new IllegalArgumentException(path + " holds no log: specify " + path.resolve(name));
      }
    }
    List<String> unrelated = EmptyDirectoryCheck.findDataOrUnrelatedFiles(disk, path);
    unrelated.removeIf(name -> name.startsWith(ApplyFolder.PREFIX) || name.startsWith("identity."));
    if (!unrelated.isEmpty() && EmptyDirectoryCheck.findData(disk, path).isEmpty()) {
      throw new IllegalArgumentException(
          "%s holds '%s', but no log: check the path. If the log is lost, move the other files away"
              .formatted(path, unrelated.getFirst()));
    }
  }

  /// Throws if the files belong to another cluster, node or group.
  void requireOwner(Owner found, Owner given) {
    requireSame("cluster", found.cluster(), given.cluster());
    requireSame("node", found.node(), given.node());
    requireSame("group", found.group(), given.group());
    if (Boolean.TRUE.equals(found.isHost()) && given.group() != null) {
      throw new IllegalArgumentException(path + " is a host directory: omit --group");
    }
  }

  private void requireSame(String what, @Nullable Object found, @Nullable Object given) {
    if (found != null && given != null && !found.equals(given)) {
      throw new IllegalArgumentException(
          "%s belongs to %s '%s', not to '%s': check the host, the path and --%2$s"
              .formatted(path, what, found, given));
    }
  }

  /// `database` is the option's value, or null.
  Directory resolve(Owner found, Owner given, @Nullable String database) throws IOException {
    requireOwner(found, given);
    Owner owner = given.or(found);
    boolean isHost =
        Objects.requireNonNullElse(owner.isHost(), owner.group() == null && !isServiceLog());
    GroupId group = isHost ? null : required(owner.group(), "group");
    Directory directory =
        new Directory(
            required(owner.cluster(), "cluster"),
            required(owner.node(), "node"),
            required(owner.address(), "address"),
            group,
            path.toString(),
            isHost ? hostDatabases(database) : ownDatabase(database));
    if (isHost && directory.databases() != null) {
      requireMatch(directory, Path.of(Directory.rootOf(directory.databases())));
    }
    return directory;
  }

  private <T> T required(@Nullable T value, String option) {
    if (value == null) {
      throw new IllegalArgumentException(
          "no intact file in %s names its %s: give --cluster, --node and --address, and --group unless it is a host directory"
              .formatted(path, option));
    }
    return value;
  }

  private boolean isServiceLog() {
    Path parent = path.getParent();
    return parent != null && ServiceDirectory.log(parent).equals(path);
  }

  private @Nullable String ownDatabase(@Nullable String given) throws IOException {
    Path beside =
        isServiceLog() ? ServiceDirectory.database(Objects.requireNonNull(path.getParent())) : null;
    // A service that has lost its database still needs a place for another member's.
    Path chosen = given == null || given.equals(NO_DATABASE) ? beside : absolute(given);
    boolean isGiven =
        given != null && (given.equals(NO_DATABASE) || !absolute(given).equals(beside));
    if (beside != null && isGiven && DatabaseFolders.holdsFiles(disk, beside)) {
      throw new IllegalArgumentException(
          "--database " + given + " would hide the database in " + beside + ": omit the option");
    }
    if (NO_DATABASE.equals(given)) {
      return chosen == null ? null : chosen.toString();
    }
    if (chosen == null
        || (!FileTrees.leadsToFile(chosen)
            && !FileTrees.leadsToDirectory(chosen)
            && !wasMovedAside(chosen))) {
      throw new IllegalArgumentException(
          (chosen == null ? "no database lies beside " + path : chosen + " does not exist")
              + ": give its path with --database. If the database is lost, create an empty"
              + " directory in its place. If the state is in memory, give --database none");
    }
    return chosen.toString();
  }

  private boolean wasMovedAside(Path database) throws IOException {
    for (ApplyFolder folder : ApplyFolder.findAll(disk, path)) {
      if (database.toString().equals(folder.readSummary().owner().databases())) {
        return true;
      }
    }
    return false;
  }

  private @Nullable String hostDatabases(@Nullable String given) {
    if (NO_DATABASE.equals(given)) {
      return null;
    }
    if (given == null || !given.contains(Directory.GROUP)) {
      throw new IllegalArgumentException(
          "%s is a host directory: give the path of its databases, such as --database 'data/db/%s/database', or --database none if the state is in memory"
              .formatted(path, Directory.GROUP));
    }
    return absolute(given).toString();
  }

  /// The databases may all be lost, but then their root holds no other data.
  private void requireMatch(Directory directory, Path root) throws IOException {
    if (!FileTrees.leadsToDirectory(root)) {
      throw new IllegalArgumentException(
          root + " does not exist: check --database. If all databases are lost, create it empty");
    }
    if (!new DatabaseFolders(disk, directory).findAll().isEmpty()) {
      return;
    }
    for (String name : disk.list(root.resolve("."))) {
      Path child = root.resolve(name);
      if (!name.contains("+") && !path.startsWith(child) && FileTrees.bytes(disk, child) > 0) {
        throw new IllegalArgumentException(
            "--database %s matches no database, but %s holds files: correct it, or move them away"
                .formatted(directory.databases(), child));
      }
    }
  }

  static Path absolute(String path) {
    return Path.of(path).toAbsolutePath().normalize();
  }
}
