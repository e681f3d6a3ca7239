package io.bowline.raft.storage.directory.disaster.host;

import static java.util.stream.Collectors.toCollection;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.storage.common.DirectoryOwner;
import io.bowline.raft.storage.directory.disaster.Decision;
import io.bowline.raft.storage.directory.disaster.Decision.Replace;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.Plan;
import io.bowline.raft.storage.directory.disaster.Recipe;
import io.bowline.raft.storage.directory.disaster.Report;
import io.bowline.raft.storage.directory.disaster.Report.Replacement;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.storage.directory.disaster.Source.Flag;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/// Carries out a plan in one log directory, whose lock the caller holds. It renames old files, and
/// never changes or deletes one.
///
/// 1. Copy the identity file into the [ApplyFolder], and replace it by a fenced one.
/// 2. Move all other log files into that folder.
/// 3. Build a new directory from them, and from the other sources.
/// 4. Move the old databases aside, and those of recovered groups into place.
/// 5. Move the new files into place. The new identity file goes last, and ends the fence.
final class DirectoryApplier {
  private final Disk disk;
  private final LogStore logs;
  private final DatabaseClient databases;
  private final Consumer<String> progress;
  private final Report report;
  private final Directory directory;
  private final ApplyFolder folder;

  /// This directory's logs and databases that are to be moved aside.
  private final List<Source> removed = new ArrayList<>();

  /// The groups that get their first replica here.
  private final List<Replace> builds = new ArrayList<>();

  private final List<Replacement> replacements = new ArrayList<>();

  DirectoryApplier(
      Disk disk,
      LogStore logs,
      DatabaseClient databases,
      Consumer<String> progress,
      Report report,
      Plan plan,
      String code) {
    this.disk = disk;
    this.logs = logs;
    this.databases = databases;
    this.progress = progress;
    this.report = report;
    this.directory = report.directory();
    this.folder = new ApplyFolder(disk, Path.of(directory.path()), code);
    Set<GroupId> reported =
        report.sources().stream().map(Source::group).collect(toCollection(LinkedHashSet::new));
    for (Decision decision : plan.decisions()) {
      decision.removed().stream().filter(this::isHere).forEach(removed::add);
      if (decision instanceof Replace replace && reported.contains(decision.group())) {
        Source end = replace.recipe().end();
        replacements.add(
            new Replacement(end.group(), replace.from(), replace.kept(), replace.term()));
        if (isHere(end)) {
          builds.add(replace);
        }
      }
    }
  }

  private boolean isHere(Source source) {
    return source.directory().equals(directory);
  }

  Report report() {
    return report;
  }

  ApplyFolder folder() {
    return folder;
  }

  List<Replace> builds() {
    return builds;
  }

  /// Returns whether this plan has fenced the directory, and has not finished.
  boolean isUnfinished() throws IOException {
    return folder.code().equals(logs.fencingPlan(folder.directory()));
  }

  boolean isBegun() throws IOException {
    return isUnfinished() || folder.hasOldFiles();
  }

  /// Returns false if the plan keeps the directory as it is.
  boolean changesFiles() throws IOException {
    return !removed.isEmpty()
        || !builds.isEmpty()
        || report.needsSalvage()
        || isBegun()
        || logs.fencingPlan(folder.directory()) != null;
  }

  /// Returns the groups whose replicas the new directory takes over.
  Set<GroupId> keptGroups() {
    Set<Source> gone = new LinkedHashSet<>(removed);
    return report.sources().stream()
        .filter(one -> one.kind() == Kind.LOG && one.isInPlace() && !gone.contains(one))
        .map(Source::group)
        .collect(toCollection(LinkedHashSet::new));
  }

  /// Closing the result gives the trees that the plan writes to the directory's present owner.
  Closeable keepOwner() {
    List<Path> trees = new ArrayList<>(List.of(folder.directory().resolve(".")));
    if (directory.databases() != null) {
      DatabaseFolders folders = new DatabaseFolders(disk, directory);
      trees.add(folders.topFolderOf(folders.movedBy(folder.code())));
      builds.forEach(one -> trees.add(folders.topFolderOf(folders.inPlace(one.group()))));
    }
    return DirectoryOwner.keep(disk, folder.directory(), trees);
  }

  /// Does step 1, unless the plan has begun or changes nothing here.
  void begin(String plan) throws IOException {
    if (isBegun() || !changesFiles()) {
      return;
    }
    Set<GroupId> kept = report.needsSalvage() ? Set.of() : keptGroups();
    Set<GroupId> moved =
        report.sources().stream()
            .filter(one -> !kept.contains(one.group()) || one.is(Flag.SET_ASIDE))
            .map(Source::group)
            .collect(toCollection(LinkedHashSet::new));
    List<String> earlier =
        ApplyFolder.findAll(disk, folder.directory()).stream().map(ApplyFolder::code).toList();
    folder.prepare(new ApplyFolder.Summary(directory, earlier, moved, replacements), plan);
    logs.fence(directory, folder.code());
  }

  /// Does the steps that remain after [#begin].
  void finish() throws IOException {
    if (!isUnfinished()) {
      // An interrupted call may have left its last rename unsynced.
      disk.syncDirectory(folder.directory());
      return;
    }
    if (!folder.hasOldFiles()) {
      folder.moveOldFiles();
    }
    if (!folder.isBuilt()) {
      build();
    }
    // The build must be durable before its sources move.
    disk.syncDirectory(folder.path());
    if (directory.databases() != null) {
      placeDatabases(new DatabaseFolders(disk, directory));
    }
    folder.install();
  }

  private void build() throws IOException {
    folder.beginBuild();
    try (LogStore.Builder builder =
        logs.create(directory, folder.workingLog(), folder.oldFiles(), keptGroups())) {
      int number = 0;
      for (Replace decision : builds) {
        progress.accept(
            "building group %s (%s of %s)".formatted(decision.group(), ++number, builds.size()));
        build(decision, builder);
      }
    }
    folder.endBuild();
  }

  private void build(Replace decision, LogStore.Builder builder) throws IOException {
    Source end = decision.recipe().end();
    if (decision.recipe().isRecovery()) {
      builder.recover(decision, pathOfLog(end));
    } else if (end.kind() == Kind.DATABASE) {
      Path backup = folder.work().resolve(decision.group() + ".backup");
      databases.backUp(Path.of(end.path()), backup, decision.initial());
      builder.restore(decision, backup, null);
      WholeFile.deleteIfThere(disk, backup);
    } else {
      Path log = end.kind() == Kind.LOG ? pathOfLog(end) : null;
      builder.restore(decision, pathOfState(decision.recipe()), log);
    }
  }

  /// Returns where a reported log is after step 2.
  private Path pathOfLog(Source log) {
    Path reported = Path.of(log.path());
    return log.is(Flag.MOVED_ASIDE)
        ? reported
        : folder.oldFiles().resolve(folder.directory().relativize(reported));
  }

  /// Returns the recipe's database or backup file on this host.
  static Path pathOfState(Recipe recipe) {
    Path reported = Path.of(Objects.requireNonNull(recipe.state()).path());
    Recipe.Transfer transfer = recipe.transfer();
    return transfer == null
        ? reported
        : Path.of(transfer.to()).resolve(Path.of(transfer.from()).relativize(reported));
  }

  private void placeDatabases(DatabaseFolders folders) throws IOException {
    for (Source source : removed) {
      if (source.kind() == Kind.DATABASE) {
        folders.moveAside(source.group(), folder.code());
      }
    }
    for (Replace decision : builds) {
      if (decision.recipe().database() != null) {
        folders.moveIn(decision.group(), pathOfState(decision.recipe()), folder.code());
      }
    }
  }

  /// Says what the plan does here, in one sentence.
  String describe() throws IOException {
    if (!changesFiles()) {
      return directory.path() + " stays as it is.";
    }
    if (isBegun() && !isUnfinished()) {
      return "%s had this plan ALREADY. If you have made a later plan, apply that one instead."
          .formatted(directory.path());
    }
    int groups = builds.size() + keptGroups().size();
    String result =
        groups == 0
            ? "no group, so its node will rejoin empty"
            : "%d group%s: %d new and %d kept"
                .formatted(groups, groups == 1 ? "" : "s", builds.size(), keptGroups().size());
    String oldDatabases =
        directory.databases() == null
            ? ""
            : ", and any old databases to "
                + new DatabaseFolders(disk, directory).movedBy(folder.code());
    return "After the plan, %s has %s. The old log files move to %s%s."
        .formatted(directory.path(), result, folder.oldFiles(), oldDatabases);
  }
}
