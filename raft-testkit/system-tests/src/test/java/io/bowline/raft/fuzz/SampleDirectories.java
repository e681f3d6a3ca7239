package io.bowline.raft.fuzz;

import static io.bowline.raft.fuzz.FuzzTarget.allowIoException;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.StoredFile;
import io.bowline.raft.storage.common.RebuildJournal;
import io.bowline.raft.storage.directory.Migration;
import io.bowline.raft.storage.directory.Restoration;
import io.bowline.raft.storage.directory.archive.Archive;
import io.bowline.raft.storage.directory.archive.ArchivePolicy;
import io.bowline.raft.storage.directory.archive.ArchiveSearch;
import io.bowline.raft.storage.directory.archive.ArchiveVerifier;
import io.bowline.raft.storage.directory.archive.Archiver;
import io.bowline.raft.storage.directory.disaster.Directory;
import io.bowline.raft.storage.directory.disaster.host.LogStore;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.shared.offline.DamagedLogInventory;
import io.bowline.raft.storage.shared.offline.SharedLogEditor;
import io.bowline.raft.storage.snapshot.BackupFormat;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotPace;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Prng;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/// Valid stored data of every format, and the ways in which nodes and offline commands read it. The
/// data comes from the golden archives, plus the files that are newer than those.
final class SampleDirectories {
  private static final Path ARCHIVES =
      Path.of("../../raft-core/runtime/src/test/resources/golden/releases");
  private static final Path ROOT = Path.of("/data");
  private static final ClusterId CLUSTER = ClusterId.of("golden");
  private static final GroupId GROUP = GroupId.of("journal");
  private static final NodeId NODE = NodeId.of("n1");
  private static final Restoration.Wish RESTORED =
      new Restoration.Wish(CLUSTER, GROUP, NODE, "n1:1", GroupSettings.defaults(), 0);
  private static final StorageOptions OPTIONS =
      StorageOptions.defaults().withSegmentBytes(64 << 10);

  private final Map<String, byte[]> files = new TreeMap<>();

  /// Where the legacy directories are on the real disk. Null until a migration needs them.
  private Path legacyRoot;

  SampleDirectories() throws Exception {
    extract("459a0d35.zip", "", "");
    extract("0dfb439.zip", "n1/", "legacy/");

    Disk disk = diskWith("host");
    Path host = ROOT.resolve("host");
    SharedLogEditor.confirm(disk, host);
    try (SharedLog log = openHost(disk, host);
        RaftStorage storage = resume(log.storageProvider(GROUP))) {
      storage.bootArchive().add(storage.identity().incarnation(), new Incarnation(1, 2), null);
      storage.bootArchive().save();
    }
    files.put("host/boots", WholeFile.read(disk, host.resolve("boots"), 1 << 20));
    addSyncedGroup();
    addArchive();
  }

  /// Archives the backup and some entries after it, in one sealed and one open segment.
  private void addArchive() throws IOException {
    Disk disk = diskWith("backup");
    SnapshotMeta meta = BackupFormat.verify(disk, ROOT.resolve("backup"));
    FoundingId id = FoundingId.of(meta.founding());
    byte[] membership = meta.membership().membership().encode();
    for (int second = 1; second <= 2; second++) {
      try (Archiver archiver = newArchiver(disk)) {
        archiver.append(reply(id, EntryBatch.EMPTY, meta.last().index(), 0), 0);
        try (Archiver.PendingBackup backup = archiver.beginBackup(0)) {
          backup.write(files.get("backup"));
          backup.publish(0);
        }
        for (long clock = 2_000L * second; clock <= 2_000L * second + 500; clock += 500) {
          EntryId first = new EntryId(archiver.nextIndex(), meta.last().term());
          EntryBatch entries =
              EntryBatch.builder(first, 2, 3L + membership.length, meta.replicatedTime())
                  .add(EntryType.COMMAND, new byte[] {1, 2, 3})
                  .add(EntryType.MEMBERSHIP, membership)
                  .build();
          archiver.append(reply(id, entries, entries.lastIndex(), clock), clock);
        }
      }
    }
    Path folder = Archive.find(disk, ROOT.resolve("archive")).getFirst().folder();
    for (String name : disk.list(folder)) {
      Path file = folder.resolve(name);
      files.put(ROOT.relativize(file).toString(), WholeFile.read(disk, file, 1 << 20));
    }
  }

  private static Archiver newArchiver(Disk disk) {
    return new Archiver(
        disk,
        ROOT.resolve("archive"),
        "shop",
        GROUP,
        new ArchivePolicy(Duration.ofHours(1), Duration.ZERO));
  }

  private static Committed<AppliedEntries> reply(
      FoundingId id, EntryBatch entries, long applied, long clock) {
    return new Committed<>(id, applied, new AppliedEntries(entries, clock, 0));
  }

  /// Copies the group directory, and replaces its newest snapshot by a metadata snapshot.
  private void addSyncedGroup() throws IOException {
    extract("459a0d35.zip", "group/", "synced/");
    Disk disk = diskWith("synced");
    SnapshotFiles snapshots = new SnapshotFiles(disk, ROOT.resolve("synced/snapshots"), 0);
    snapshots.publishMetadata(snapshots.newest(), true);
    Path file = snapshots.path(snapshots.kept().getFirst());
    files.put("synced/snapshots/" + file.getFileName(), WholeFile.read(disk, file, 1 << 20));
  }

  private void extract(String archive, String prefix, String newPrefix) throws IOException {
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(ARCHIVES.resolve(archive)))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        String name = entry.getName();
        if (!entry.isDirectory() && name.startsWith(prefix) && !name.matches(".*/(reserve|LOCK)")) {
          files.put(newPrefix + name.substring(prefix.length()), zip.readAllBytes());
        }
      }
    }
  }

  /// Returns the content of each file, by its relative path.
  Map<String, byte[]> files() {
    return files;
  }

  /// Reads the directory that holds the file, as if the file had this content.
  void readWith(String file, byte[] content) throws Exception {
    String name = file.split("/", 2)[0];
    if (name.equals("legacy")) {
      migrate(file, content);
      return;
    }
    Disk disk = diskWith(name);
    WholeFile.write(disk, ROOT.resolve(file), content);
    Path path = ROOT.resolve(name);
    switch (name) {
      case "group", "synced" -> readGroup(disk, path);
      case "host" -> readHost(disk, path);
      case "archive" -> allowIoException(() -> readArchive(disk, path));
      case "backup" -> {
        allowIoException(() -> BackupFormat.verify(disk, path));
        allowIoException(() -> restore(disk, content));
      }
      default -> allowIoException(() -> new RebuildJournal(disk, path).replicas());
    }
  }

  private Disk diskWith(String name) throws IOException {
    Disk disk = newDisk();
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      if (Path.of(file.getKey()).startsWith(name)) {
        Path path = ROOT.resolve(file.getKey());
        disk.createDirectories(path.getParent());
        WholeFile.write(disk, path, file.getValue());
      }
    }
    return disk;
  }

  private static Disk newDisk() {
    return SimulatedDisk.standalone(new Prng(1)).process();
  }

  /// Lists, verifies and restores an archive, and then lets an archiver repair and continue it.
  private static void readArchive(Disk disk, Path path) throws Exception {
    List<Archive> found = Archive.find(disk, path);
    Archive archive = found.getFirst();
    allowIoException(() -> new ArchiveVerifier(archive).verify(_ -> {}));
    for (long millis = 0; millis <= 5_000; millis += 1_000) {
      Instant time = Instant.ofEpochMilli(millis);
      allowIoException(() -> ArchiveSearch.locate(found, time));
    }
    for (Archive.Range range : archive.ranges()) {
      allowIoException(() -> ArchiveSearch.locate(found, range.until()));
      allowIoException(() -> restore(disk, path, archive.locate(range.lastIndex())));
    }
    try (Archiver archiver = newArchiver(disk)) {
      archiver.append(reply(archive.bootstrapId(), EntryBatch.EMPTY, 0, 6_000), 6_000);
      archiver.skipGap();
      archiver.append(reply(archive.bootstrapId(), EntryBatch.EMPTY, 1 << 20, 6_000), 6_000);
      archiver.prune(6_000);
    }
  }

  private static void restore(Disk disk, Path archive, Archive.Target target) throws Exception {
    long last = target.last().index();
    try (Restoration plan = Restoration.fromArchive(disk, archive, target.backup().file(), last)) {
      plan.writeTo(newDisk(), ROOT, RESTORED, new SplittableRandom(1), (_, _) -> {});
    }
  }

  private static void readGroup(Disk disk, Path path) throws Exception {
    report(disk, path);
    allowIoException(() -> readReplica(new SegmentedStorage(disk, path, OPTIONS, Runnable::run)));
  }

  private static void report(Disk disk, Path path) throws Exception {
    // The public call checks its path in the real file system, which does not have these files.
    var constructor =
        Class.forName("io.bowline.raft.storage.directory.DisasterLogStore")
            .getDeclaredConstructors()[0];
    constructor.setAccessible(true);
    LogStore logs =
        (LogStore) constructor.newInstance(disk, new Prng(1), (Consumer<String>) _ -> {});
    Directory directory = new Directory(CLUSTER, NODE, "host:1", null, path.toString(), null);
    try {
      allowIoException(() ->
          logs.read(path, LogStore.Owner.of(directory)).describe(directory, Set.of(), List.of()));
    } catch (IllegalArgumentException e) { // The documented error if the data names another node.
      if (!String.valueOf(e.getMessage()).endsWith("check --node")) {
        throw e;
      }
    }
  }

  private static void readHost(Disk disk, Path path) throws Exception {
    allowIoException(() -> DamagedLogInventory.read(disk, path, CLUSTER, NODE));
    report(disk, path);
    allowIoException(() -> {
      try (SharedLog log = openHost(disk, path)) {
        for (GroupId group : log.groups()) {
          allowIoException(() -> readReplica(log.storageProvider(group)));
        }
        scrub(log.storedFiles());
      }
    });
  }

  private static SharedLog openHost(Disk disk, Path path) throws IOException {
    var dependencies =
        new SharedLog.Dependencies(disk, Runnable::run, Runnable::run, new SplittableRandom(1));
    return SharedLog.open(path, CLUSTER, NODE, OPTIONS, dependencies);
  }

  private static RaftStorage resume(StorageProvider provider) throws IOException {
    return provider.resume(CLUSTER, provider.owner().group(), NODE, new SplittableRandom(1));
  }

  private static void readReplica(StorageProvider provider) throws Exception {
    try (RaftStorage storage = resume(provider)) {
      scrub(storage.storedFiles());
      SnapshotFiles snapshots = storage.snapshots();
      for (EntryId last : snapshots.stored()) {
        allowIoException(() -> readSnapshot(snapshots, last));
      }
      long next = storage.log().before().index() + 1;
      while (next <= storage.log().last().index()) {
        EntryBatch entries = storage.read(next, 1 << 20);
        if (entries.isEmpty()) {
          throw new AssertionError("the log has opened, but lacks entry " + next);
        }
        next = entries.lastIndex() + 1;
      }
    }
  }

  private static void scrub(List<StoredFile> stored) throws Exception {
    for (StoredFile file : stored) {
      allowIoException(() -> {
        StoredFile.Verified step = file.verify(0);
        while (!step.isLast()) {
          step = file.verify(step.end());
        }
      });
    }
  }

  private static void readSnapshot(SnapshotFiles snapshots, EntryId last) throws Exception {
    try (SnapshotReader reader = snapshots.open(last, SnapshotPace.FREE)) {
      allowIoException(() -> BackupFormat.write(reader, _ -> {}));
      SessionTable.restore(reader.meta().membership().membership().settings(), reader.sessions());
      reader.state().transferTo(OutputStream.nullOutputStream());
    }
  }

  private static void restore(Disk disk, byte[] backup) throws Exception {
    Restoration.restore(
        new ByteArrayInputStream(backup),
        disk,
        ROOT.resolve("restored"),
        RESTORED,
        new SplittableRandom(1));
  }

  /// A migration reads real files, and needs the directories of a majority.
  private void migrate(String file, byte[] content) throws Exception {
    if (legacyRoot == null) {
      legacyRoot = Files.createTempDirectory("bowline");
      extract("0dfb439.zip", "n3/", "legacy-peer/");
      for (String name : files.keySet()) {
        if (name.startsWith("legacy")) {
          Files.createDirectories(legacyRoot.resolve(name).getParent());
          Files.write(legacyRoot.resolve(name), files.get(name));
        }
      }
    }
    List<Path> old = List.of(legacyRoot.resolve("legacy"), legacyRoot.resolve("legacy-peer"));
    Files.write(legacyRoot.resolve(file), content);
    try {
      allowIoException(() ->
          Migration.plan(old, _ -> {}).writeTo(newDisk(), ROOT, new SplittableRandom(1), _ -> {}));
    } finally {
      Files.write(legacyRoot.resolve(file), files.get(file));
    }
  }
}
