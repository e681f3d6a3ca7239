package io.bowline.raft.storage.directory.disaster.host;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.common.FileTrees;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.Report;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import io.bowline.raft.storage.directory.disaster.host.ApplyFolder.Summary;
import io.bowline.raft.storage.directory.disaster.host.DatabaseClient.Description;
import io.bowline.raft.storage.directory.disaster.host.DatabaseFolders.Found;
import io.bowline.raft.storage.directory.disaster.host.LogStore.Logs;
import io.bowline.raft.storage.directory.disaster.host.LogStore.Owner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Verifies the files of one stopped directory, and describes them in a [Report]. It finds logs in
/// the directory itself, in the folders of earlier plans, and wherever a rebuild has set them
/// aside. It writes only lock files.
///
/// A corrupt file becomes a problem in the report. An error that the operator can cure, such as a
/// wrong path or a missing permission, fails the report instead, because it would hide a source.
///
/// An instance makes one report.
public final class Reporter {
  private final Disk disk;
  private final LogStore logs;
  private final DatabaseClient databases;
  private final Consumer<String> progress;
  private final Path path;
  private final DirectoryResolver resolver;
  private final List<Source> sources = new ArrayList<>();
  private final List<Replacement> replacements = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();

  /// The logs that each earlier plan has moved aside, by the plan's code.
  private final Map<String, Logs> movedLogs = new LinkedHashMap<>();

  /// Prepares the report of the log directory `path`.
  public Reporter(
      Disk disk, LogStore logs, DatabaseClient databases, Consumer<String> progress, Path path) {
    this.disk = disk;
    this.logs = logs;
    this.databases = databases;
    this.progress = progress;
    this.path = path.toAbsolutePath().normalize();
    this.resolver = new DirectoryResolver(disk, this.path);
  }

  /// Takes the options of `bowline disaster report`.
  public Report report(
      Owner given, @Nullable String database, List<String> backups, List<Path> archives)
      throws IOException {
    resolver.requireLogDirectory();
    try (var _ = logs.lock(path)) {
      Owner earlier = Owner.UNKNOWN;
      for (ApplyFolder folder : ApplyFolder.findAll(disk, path)) {
        earlier = Owner.of(folder.readSummary().owner());
      }
      Logs current = readInPlace(given.or(earlier));
      Directory directory = resolver.resolve(current.owner().or(earlier), given, database);
      BackupReader reader = new BackupReader(directory, progress, problems::add);
      for (String backup : backups) {
        addBackup(reader, directory, backup);
      }
      for (Path archive : archives) {
        addArchive(reader, archive.toAbsolutePath().normalize());
      }
      return finish(directory, current);
    }
  }

  /// Reports only the logs and databases. The caller holds the lock.
  Report reportAgain(Directory directory) throws IOException {
    Logs current = readInPlace(Owner.of(directory));
    resolver.requireOwner(current.owner(), Owner.of(directory));
    return finish(directory, current);
  }

  private Logs readInPlace(Owner owner) throws IOException {
    String code = logs.fencingPlan(path);
    if (code != null && !new ApplyFolder(disk, path, code).hasOldFiles()) {
      throw new IllegalArgumentException(
          "an apply was interrupted while it moved the files of %s. Apply %s again"
              .formatted(path, new ApplyFolder(disk, path, code).path().resolve("plan")));
    }
    return read(path, owner);
  }

  private Logs read(Path place, Owner owner) throws IOException {
    progress.accept("verifying " + place);
    return logs.read(place, owner);
  }

  private Report finish(Directory directory, Logs current) throws IOException {
    List<ApplyFolder> folders = ApplyFolder.findAll(disk, path);
    for (ApplyFolder folder : folders) {
      replacements.addAll(folder.readSummary().replacements());
    }
    Report inPlace = addLogs(directory, current, Set.of(), _ -> true);
    for (ApplyFolder folder : folders) {
      Summary summary = folder.readSummary();
      // The logs of all other groups were copied, and the copies may have changed or gone since.
      Predicate<GroupId> isMoved =
          folder.isInstalled() ? summary.movedGroups()::contains : _ -> true;
      Logs old = read(folder.oldFiles(), Owner.of(directory));
      movedLogs.put(folder.code(), old);
      addLogs(directory, old, Set.of(Flag.MOVED_ASIDE), isMoved);
    }
    if (directory.databases() != null) {
      addDatabases(directory, current);
    }
    return new Report(
        directory,
        inPlace.needsSalvage(),
        inPlace.starts(),
        inPlace.peerStarts(),
        sources,
        replacements,
        problems);
  }

  private Report addLogs(
      Directory directory, Logs found, Set<Flag> place, Predicate<GroupId> isWanted)
      throws IOException {
    Report report = found.describe(directory, place, replacements);
    report.sources().stream().filter(one -> isWanted.test(one.group())).forEach(sources::add);
    problems.addAll(report.problems());
    for (Path folder : found.setAside()) {
      Set<Flag> flags = with(place, Flag.SET_ASIDE);
      Report old = addLogs(directory, read(folder, Owner.of(directory)), flags, isWanted);
      for (GroupId group : found.rebuiltGroups()) {
        if (isWanted.test(group)
            && old.sources().stream().noneMatch(s -> s.group().equals(group))) {
          Set<Flag> lost = with(flags, Flag.UNREADABLE);
          sources.add(Source.blank(Kind.LOG, directory, group, folder.toString(), lost));
        }
      }
    }
    return report;
  }

  private static Set<Flag> with(Set<Flag> flags, Flag added) {
    Set<Flag> all = EnumSet.of(added);
    all.addAll(flags);
    return all;
  }

  private void addDatabases(Directory directory, Logs current) throws IOException {
    DatabaseFolders folders = new DatabaseFolders(disk, directory);
    List<Found> found = folders.findAll();
    List<Path> paths = found.stream().map(Found::path).toList();
    Set<Path> known = Set.copyOf(paths);
    Set<GroupId> groups = new TreeSet<>(folders.candidates());
    sources.forEach(source -> groups.add(source.group()));
    for (GroupId group : groups) {
      folders.requireNoFileBeside(group, known);
    }
    List<Description> descriptions = databases.describe(paths);
    for (int i = 0; i < found.size(); i++) {
      GroupId group = found.get(i).group();
      String plan = found.get(i).plan();
      Set<Flag> flags = plan == null ? Set.of() : Set.of(Flag.MOVED_ASIDE);
      if (plan == null && current.isDestroying(group)) {
        flags = with(flags, Flag.DEPARTED);
      }
      Logs beside = movedLogs.getOrDefault(plan, current);
      Source database =
          descriptions.get(i).toSource(directory, group, flags, beside.isRestoring(group));
      FoundingId id = database.bootstrapId();
      sources.add(id != null && beside.isOutvoted(id) ? database.with(Flag.OUTVOTED) : database);
      String problem = descriptions.get(i).problem();
      if (problem != null) {
        problems.add(problem);
      }
    }
  }

  /// Adds `[GROUP=]FILE`. A backup does not record its group's name.
  private void addBackup(BackupReader reader, Directory directory, String option)
      throws IOException {
    boolean hasGroup = option.matches("[\\w.-]+=.*");
    int equals = hasGroup ? option.indexOf('=') : -1;
    GroupId group = hasGroup ? GroupId.of(option.substring(0, equals)) : directory.group();
    Path file = DirectoryResolver.absolute(option.substring(equals + 1));
    if (group == null || (directory.group() != null && !group.equals(directory.group()))) {
      throw new IllegalArgumentException(
          "--backup %s names no group that %s can hold: give GROUP=FILE".formatted(option, path));
    }
    if (!FileTrees.leadsToFile(file)) {
      throw new IllegalArgumentException("--backup " + option + " is not a file: check the path");
    }
    sources.add(reader.readBackup(group, file.toRealPath()));
  }

  private void addArchive(BackupReader reader, Path archive) throws IOException {
    List<Source> found = reader.readArchive(archive);
    if (found.isEmpty()) {
      throw new IllegalArgumentException(
          "--archive %s has no folder of a cluster and group that %s can hold: check both paths"
              .formatted(archive, path));
    }
    sources.addAll(found);
  }
}
