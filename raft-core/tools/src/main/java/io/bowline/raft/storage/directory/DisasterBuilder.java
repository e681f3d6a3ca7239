package io.bowline.raft.storage.directory;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.logging.ProgressLines;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.common.DirectoryFiles;
import io.bowline.raft.storage.common.FileTrees;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.disaster.Decision.Replace;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.Source;
import io.bowline.raft.storage.directory.disaster.Source.Kind;
import io.bowline.raft.storage.directory.disaster.host.LogStore;
import io.bowline.raft.storage.directory.disaster.host.LogStore.Owner;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.log.ReadOnlyLog;
import io.bowline.raft.storage.shared.DestroyJournal;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import io.bowline.raft.storage.shared.offline.SharedLogEditor.EntrySource;
import io.bowline.raft.storage.snapshot.BackupFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ObjDoubleConsumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Writes the new directory of a disaster's plan, with [Recovery], [Restoration] and [HostSalvage].
/// It reads each old host directory once, and opens the new one once, however many groups they
/// have.
final class DisasterBuilder implements LogStore.Builder {

  /// A restore of this size takes long enough to need progress lines of its own.
  private static final long LARGE_BYTES = 64 << 20;

  private final Disk disk;
  private final Consumer<String> progress;
  private final Directory directory;
  private final Path target;
  private final RandomGenerator random;
  private final Map<Path, StoppedLogs> sources = new LinkedHashMap<>();

  /// Null for a group's own directory.
  private @Nullable SharedLogEditor editor;

  DisasterBuilder(
      Disk disk,
      RandomGenerator random,
      Consumer<String> progress,
      Directory directory,
      Path target) {
    this.disk = disk;
    this.random = random;
    this.progress = progress;
    this.directory = directory;
    this.target = target;
  }

  /// Fills the new directory with the given groups of the old one, and returns this builder.
  DisasterBuilder keep(Path old, Set<GroupId> kept) throws IOException {
    if (!kept.isEmpty()) {
      progress.accept("copying the groups that stay");
      HostSalvage salvage = read(old).salvage();
      if (salvage == null) {
        copy(old);
      } else {
        salvage.writeTo(target, kept, random);
      }
    } else if (directory.group() == null) {
      // The application must still be told to delete the data of destroyed groups.
      FileTrees.copy(
          disk, old.resolve(DirectoryFiles.DESTROYED), target.resolve(DirectoryFiles.DESTROYED));
    }
    if (directory.group() == null) {
      SharedLogEditor opened =
          SharedLogEditor.open(disk, target, directory.cluster(), directory.node(), random);
      try {
        for (GroupId group : opened.view().groups()) {
          if (!kept.contains(group)) {
            opened.remove(group);
          }
        }
      } catch (IOException | RuntimeException e) {
        opened.close();
        throw e;
      }
      editor = opened;
    }
    return this;
  }

  private void copy(Path from) throws IOException {
    List<String> names =
        new ArrayList<>(List.of(DirectoryFiles.IDENTITY, DirectoryFiles.DESTROYED));
    names.addAll(DirectoryFiles.METADATA);
    names.addAll(DirectoryFiles.SUBDIRECTORIES);
    for (String name : names) {
      FileTrees.copy(disk, from.resolve(name), target.resolve(name));
    }
  }

  private StoppedLogs read(Path path) throws IOException {
    StoppedLogs logs = sources.get(path);
    if (logs == null) {
      logs = StoppedLogs.read(disk, path, Owner.of(directory), false);
      sources.put(path, logs);
    }
    return logs;
  }

  @Override
  public void recover(Replace decision, Path log) throws IOException {
    StoppedReplica replica = read(log).replica(decision.group());
    saveDroppedEntries(decision, log);
    Recovery recovery = new Recovery(replica, decision);
    if (editor != null) {
      recovery.writeTo(editor, random);
      cancelDestroy(decision.group());
      return;
    }
    copy(log);
    disk.createDirectories(target.resolve(GroupStorageProvider.LOG)); // the old one may be lost
    try (OfflineDirectory copy = OfflineDirectory.open(disk, target, "disaster")) {
      recovery.writeTo(copy, random);
    }
  }

  private void saveDroppedEntries(Replace decision, Path log) throws IOException {
    String name = decision.droppedFile();
    if (name != null) {
      long first = decision.kept().index() + 1;
      long last = decision.recipe().end().last().index();
      readEntries(
          decision.group(),
          log,
          entries -> DroppedEntriesFile.write(disk, target.resolve(name), first, last, entries));
    }
  }

  private interface EntryReader {
    void read(EntrySource entries) throws IOException;
  }

  private void readEntries(GroupId group, Path log, EntryReader reader) throws IOException {
    StoppedReplica replica = read(log).replica(group);
    if (editor != null) {
      reader.read(replica.sharedEntries());
      return;
    }
    try (OfflineDirectory own = OfflineDirectory.open(disk, log, "disaster");
        ReadOnlyLog entries = own.readLog(replica.survivor().state())) {
      reader.read(first -> entries.read(first, ReplaySource.READ_BYTES));
    }
  }

  /// The host would otherwise tell the application to delete the new replica's database.
  private void cancelDestroy(GroupId group) throws IOException {
    new DestroyJournal(disk, target).remove(group);
  }

  /// Returns options whose settings the restore replaces by the old group's.
  static Restoration.Wish restoreOptions(Replace decision) {
    Directory owner = decision.recipe().end().directory();
    return new Restoration.Wish(
        owner.cluster(),
        decision.group(),
        owner.node(),
        owner.address(),
        GroupSettings.defaults(),
        decision.term());
  }

  @Override
  public void restore(Replace decision, Path backup, @Nullable Path log) throws IOException {
    if (log == null) {
      restoreWith(decision, backup, null);
    } else {
      // A restore needs an empty directory, so it goes first.
      readEntries(decision.group(), log, entries -> restoreWith(decision, backup, entries));
      saveDroppedEntries(decision, log);
    }
  }

  private void restoreWith(Replace decision, Path backup, @Nullable EntrySource log)
      throws IOException {
    Disk reader = FileDisk.forReading();
    Source state = requireNonNull(decision.recipe().state());
    FoundingId id;
    EntrySource archived;
    try (DiskFile file = reader.open(backup)) {
      var meta = BackupFormat.snapshotIn(file).meta();
      id = FoundingId.of(meta.founding());
      archived =
          state.kind() == Kind.ARCHIVE
              ? ReplaySource.entriesOf(
                  Archive.find(reader, requireNonNull(backup.getParent())).getFirst(),
                  meta.last().index() + 1,
                  state.last().index())
              : _ -> EntryBatch.EMPTY;
    }
    EntrySource entries =
        first -> (log == null || first <= state.last().index() ? archived : log).read(first);
    Restoration restoration =
        new Restoration(
            new ReplaySource(
                reader,
                backup,
                id,
                decision.kept().index(),
                decision.kept().term(),
                null,
                entries,
                null,
                () -> {}));
    GroupSettings initial = decision.initial();
    restoration.keepSettings(reached -> initial == null ? reached : initial);
    ObjDoubleConsumer<String> steps = state.bytes() < LARGE_BYTES ? (_, _) -> {} : lines();
    if (editor == null) {
      restoration.writeTo(disk, target, restoreOptions(decision), random, steps);
    } else {
      restoration.writeTo(editor, disk, restoreOptions(decision), random, steps);
      cancelDestroy(decision.group());
    }
  }

  private ObjDoubleConsumer<String> lines() {
    Map<String, ProgressLines> steps = new LinkedHashMap<>();
    return (step, fraction) ->
        steps.computeIfAbsent(step, _ -> new ProgressLines(progress)).update(step, fraction, "");
  }

  @Override
  public void close() {
    if (editor != null) {
      editor.close();
    }
  }
}
