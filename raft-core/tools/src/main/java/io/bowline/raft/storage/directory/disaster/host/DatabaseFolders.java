package io.bowline.raft.storage.directory.disaster.host;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.common.FileTrees;
import io.bowline.raft.storage.directory.disaster.Directory;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Finds and renames the databases of one log directory. A plan moves an old database to
/// `ROOT/disaster+CODE/databases/GROUP`, which is on the same volume.
final class DatabaseFolders {
  private static final Pattern GROUP_ID = Pattern.compile("[\\w.-]{1,63}");

  /// A database. `plan` is the code of the plan that moved it aside, or null.
  record Found(GroupId group, Path path, @Nullable String plan) {}

  private final Disk disk;
  private final Directory directory;
  private final Path root;

  /// The directory must have databases.
  DatabaseFolders(Disk disk, Directory directory) {
    this.disk = disk;
    this.directory = directory;
    this.root = Path.of(Directory.rootOf(Objects.requireNonNull(directory.databases())));
  }

  /// Returns whether the path is a file, or a directory that holds more than a volume's own.
  static boolean holdsFiles(Disk disk, Path path) throws IOException {
    return FileTrees.leadsToFile(path)
        || list(disk, path).stream().anyMatch(name -> !name.equals("lost+found"));
  }

  /// A `FileDisk` lists no symbolic link, but a database's path may be one.
  private static List<String> list(Disk disk, Path path) throws IOException {
    return disk.list(path.resolve("."));
  }

  Path inPlace(GroupId group) {
    return Path.of(Objects.requireNonNull(directory.database(group)));
  }

  /// Returns the databases that are in place, and those that plans have moved aside.
  List<Found> findAll() throws IOException {
    List<Found> found = new ArrayList<>();
    for (GroupId group : candidates()) {
      if (holdsFiles(disk, inPlace(group))) {
        found.add(new Found(group, inPlace(group), null));
      }
    }
    for (String folder : list(disk, root)) {
      if (folder.startsWith(ApplyFolder.PREFIX)) {
        String plan = folder.substring(ApplyFolder.PREFIX.length());
        for (String name : disk.list(movedBy(plan))) {
          if (name.startsWith("+")) {
            continue; // an interrupted report has left its temporary copy
          }
          GroupId group = GroupId.of(name.replaceFirst("\\+.*", ""));
          if (directory.group() == null || group.equals(directory.group())) {
            found.add(new Found(group, movedBy(plan).resolve(name), plan));
          }
        }
      }
    }
    return found;
  }

  /// Refuses a file that is named after the group's database and lies beside it, such as a journal.
  /// A plan reads and moves only the database's own path, so it would miss that file's writes, and
  /// the next start would overwrite the file or apply it to another database.
  ///
  /// @param databases the paths of all databases, because one may be named after another
  void requireNoFileBeside(GroupId group, Set<Path> databases) throws IOException {
    Path database = inPlace(group);
    if (FileTrees.leadsToFile(database)) {
      database = FileTrees.followLink(database);
    } else if (holdsFiles(disk, database)) {
      return; // a folder holds all files of its database
    }
    Pattern related =
        Pattern.compile(Pattern.quote(String.valueOf(database.getFileName())) + "\\P{Alnum}.*");
    List<String> files = new ArrayList<>();
    for (String name : list(disk, Objects.requireNonNull(database.getParent()))) {
      Path file = database.resolveSibling(name);
      if (related.matcher(name).matches()
          && !databases.contains(file)
          && FileTrees.leadsToFile(file)
          && FileTrees.bytes(disk, file) > 0) {
        files.add(name);
      }
    }
    if (!files.isEmpty()) {
      throw new IllegalArgumentException(
          "%s may belong to the database %s, but a plan moves nothing beside that path: see docs/operations/recover.md#a-database-of-your-own"
              .formatted(String.join(" and ", files), database));
    }
  }

  /// Returns the groups whose IDs occur in the root's names, where the path has `{group}`.
  List<GroupId> candidates() throws IOException {
    GroupId own = directory.group();
    if (own != null) {
      return List.of(own);
    }
    String pattern = root.relativize(Path.of(directory.databases())).getName(0).toString();
    int start = pattern.indexOf(Directory.GROUP);
    int suffixLength = pattern.length() - start - Directory.GROUP.length();
    return list(disk, root).stream()
        .filter(name -> name.length() > start + suffixLength)
        .map(name -> name.substring(start, name.length() - suffixLength))
        .filter(GROUP_ID.asMatchPredicate())
        .distinct()
        .map(GroupId::of)
        .toList();
  }

  Path movedBy(String plan) {
    return root.resolve(ApplyFolder.PREFIX + plan).resolve("databases");
  }

  /// Returns the root's child that leads to the path. A rename may have to create it.
  Path topFolderOf(Path path) {
    return root.resolve(root.relativize(path).getName(0));
  }

  /// Moves the group's database aside, if it has one.
  void moveAside(GroupId group, String plan) throws IOException {
    Path database = inPlace(group);
    if (holdsFiles(disk, database)) {
      // A node that was started too early may have created another database since.
      Path target = movedBy(plan).resolve(group.value());
      for (int number = 2; disk.exists(target); number++) {
        target = movedBy(plan).resolve(group + "+" + number);
      }
      rename(database, target);
    }
    syncParentIfThere(database);
  }

  /// Makes `database` the group's, unless an interrupted call has already moved it.
  void moveIn(GroupId group, Path database, String plan) throws IOException {
    if (!database.equals(inPlace(group)) && holdsFiles(disk, database)) {
      FileTrees.sync(database);
      moveAside(group, plan);
      rename(database, inPlace(group));
    }
    syncParentIfThere(inPlace(group));
  }

  private void rename(Path from, Path to) throws IOException {
    disk.createDirectories(Objects.requireNonNull(to.getParent()).resolve("."));
    try {
      WholeFile.publish(disk, from, to);
    } catch (FileSystemException e) {
      throw new IOException(
          "cannot rename %s to %s (%s). If either is a mount point, move the files yourself"
              .formatted(from, to, e.getReason()),
          e);
    }
    WholeFile.syncParent(disk, from);
  }

  private void syncParentIfThere(Path path) throws IOException {
    if (disk.exists(Objects.requireNonNull(path.getParent()))) {
      WholeFile.syncParent(disk, path);
    }
  }
}
