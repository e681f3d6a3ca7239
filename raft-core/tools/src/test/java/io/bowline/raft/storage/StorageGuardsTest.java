package io.bowline.raft.storage;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.directory.DirectoryInspector;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests that storage protects its data against operator mistakes and disk errors. Every test runs
/// against both the single-group directory and the log shared by several groups.
@DisabledOnOs(OS.WINDOWS)
class StorageGuardsTest {
  enum Layout {
    GROUP_DIRECTORY,
    HOST_DIRECTORY
  }

  @TempDir Path temp;
  private Path directory = Path.of("");
  private Disk disk = new FileDisk();
  private final SplittableRandom random = new SplittableRandom(1);
  private final Deque<Runnable> closers = new ArrayDeque<>();

  @BeforeEach
  void chooseDirectory() {
    directory = temp.resolve("data");
  }

  @AfterEach
  void closeAll() {
    while (!closers.isEmpty()) {
      closers.pop().run();
    }
  }

  @ParameterizedTest
  @EnumSource
  void refusesADirectoryOfAnotherNodeOrCluster(Layout layout) throws IOException {
    createAndClose(layout);

    assertThatThrownBy(() -> resume(layout, CLUSTER, NodeId.of("n9")))
        .hasMessageContaining("belongs to node 'n1'");
    assertThatThrownBy(() -> resume(layout, ClusterId.of("c9"), NODE))
        .hasMessageContaining("belongs to cluster 'c1'");
  }

  @ParameterizedTest
  @EnumSource
  void singleGroupAndSharedStorageRefuseEachOthersDirectoryWithoutAddingFiles(Layout layout)
      throws IOException {
    createAndClose(
        layout == Layout.HOST_DIRECTORY ? Layout.GROUP_DIRECTORY : Layout.HOST_DIRECTORY);
    List<Path> before = tree();

    assertThatThrownBy(() -> resume(layout)).isInstanceOf(StorageException.class);
    assertThat(tree()).isEqualTo(before);
  }

  @ParameterizedTest
  @EnumSource
  void refusesASecondBootstrap(Layout layout) throws IOException {
    createAndClose(layout);

    assertThatThrownBy(() -> create(layout)).hasMessageContaining("resume it");
  }

  @ParameterizedTest
  @EnumSource
  void refusesADirectoryWithALogButNoIdentityFile(Layout layout) throws IOException {
    createAndClose(layout);
    Files.delete(directory.resolve("identity"));

    assertThatThrownBy(() -> create(layout)).hasMessageContaining("identity");
  }

  @ParameterizedTest
  @EnumSource
  void refusesADirectoryWithAnIdentityFileButNoLog(Layout layout) throws IOException {
    createAndClose(layout);
    Files.move(directory.resolve("log"), temp.resolve("log"));

    assertThatThrownBy(() -> resume(layout)).hasMessageContaining(StorageException.WAYS_OUT);
  }

  @ParameterizedTest
  @EnumSource
  void directoryWithSnapshotsButNoIdentityFileIsRefusedAndKeepsItsSnapshots(Layout layout)
      throws IOException {
    Snapshots.publish(Objects.requireNonNull(create(layout).snapshots()), 1, 1, 1);
    closeAll();
    Path remains = Files.createDirectory(temp.resolve("remains"));
    Files.move(directory.resolve("snapshots"), remains.resolve("snapshots"));
    directory = remains;

    assertThatThrownBy(() -> create(layout)).hasMessageContaining("identity");
    assertThat(tree()).anyMatch(file -> file.toString().endsWith(".snapshot"));
  }

  @ParameterizedTest
  @EnumSource
  void refusesASnapshotNewerThanTheStoredTerm(Layout layout) throws IOException {
    RaftStorage storage = create(layout, 2);
    Snapshots.publish(Objects.requireNonNull(storage.snapshots()), 1, 1, 1);
    closeAll();

    assertThatThrownBy(() -> resume(layout)).hasMessageContainingAll("of term 3", "term is 2");
  }

  @ParameterizedTest
  @EnumSource
  void startupDoesNotDeleteSnapshotsThatBelongToAnotherDataDirectory(Layout layout)
      throws IOException {
    createAndClose(layout);
    Path foreign = directory.resolve("snapshots/" + StorageFixture.OTHER.incarnation());
    Path snapshot = Files.createFile(Files.createDirectories(foreign).resolve("1.snapshot"));

    resume(layout);

    assertThat(snapshot).exists();
  }

  @ParameterizedTest
  @EnumSource
  void refusesASegmentOfAnotherDirectory(Layout layout) throws IOException {
    String segment = "log/" + StorageFixture.segmentName(1);
    createAndClose(layout);
    Path foreign = directory.resolve(segment);
    directory = temp.resolve("second");
    createAndClose(layout);
    Files.copy(foreign, directory.resolve(segment), StandardCopyOption.REPLACE_EXISTING);

    assertThatThrownBy(() -> resume(layout)).hasMessageContaining(segment);
  }

  @ParameterizedTest
  @EnumSource
  void refusesSymbolicLinks(Layout layout) throws IOException {
    createAndClose(layout);
    for (String name : List.of("LOCK", "identity", "log")) {
      Path link = directory.resolve(name);
      Path target = Files.move(link, temp.resolve(name));
      Files.createSymbolicLink(link, target);

      assertThatThrownBy(() -> resume(layout)).hasMessageContaining(name + " is a symbolic link");

      Files.delete(link);
      Files.move(target, link);
    }
  }

  @ParameterizedTest
  @EnumSource
  void restrictsFilesToTheirOwner(Layout layout) throws IOException {
    createAndClose(layout);

    for (Path file : tree()) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .as("%s", file)
          .endsWith("------");
    }
  }

  @ParameterizedTest
  @EnumSource
  void fencedStorageRejectsWritesAndCannotBeReopened(Layout layout) throws IOException {
    RaftStorage storage = create(layout);

    storage.fence("restored copy");

    assertThat(StorageFixture.trySaveBallot(storage, new Ballot(9, null)))
        .hasMessageContaining("fenced");
    closeAll();
    assertThatThrownBy(() -> resume(layout)).hasMessageContaining("fenced: restored copy");
  }

  @ParameterizedTest
  @EnumSource
  void refusesASecondWriterInTheSameProcess(Layout layout) throws IOException {
    create(layout);
    Files.delete(directory.resolve("LOCK"));

    assertThatThrownBy(() -> resume(layout)).hasMessageContaining("is held by node n1");
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void refusesASecondProcessAfterLockIsDeleted(Layout layout) throws IOException {
    startHolder(layout, "hold");
    Files.delete(directory.resolve("LOCK"));

    assertThatThrownBy(() -> resume(layout)).hasMessageMatching(".*(held|in use) by .*");
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void lockStaysHeldWhenItsProcessCopiesTheFilesAndIsFreedWhenItIsKilled(Layout layout)
      throws Exception {
    Process holder = startHolder(layout, "backup");

    assertThatThrownBy(() -> resume(layout)).hasMessageContaining("pid " + holder.pid());
    Files.delete(directory.resolve("LOCK"));
    assertThatThrownBy(() -> DirectoryInspector.identityOf(directory))
        .hasMessageContaining("is held");
    assertThatThrownBy(() -> resume(layout)).hasMessageContaining("pid " + holder.pid());

    holder.destroyForcibly().waitFor();
    assertThat(resume(layout).ballot().term()).isEqualTo(3);
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void backupOfALockedDirectoryIsNotLocked(Layout layout) throws IOException {
    startHolder(layout, "backup");
    directory = directory.resolveSibling("backup");

    assertThat(resume(layout).ballot().term()).isEqualTo(3);
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource
  void closeReleasesTheLockWhileItsProcessRuns(Layout layout) throws IOException {
    startHolder(layout, "close");

    assertThat(resume(layout).ballot().term()).isEqualTo(3);
  }

  @ParameterizedTest
  @EnumSource
  void uncheckedExceptionWhileOpeningReleasesTheGroup(Layout layout) throws IOException {
    createAndClose(layout);
    AtomicBoolean broken = new AtomicBoolean();
    disk =
        new InterceptingDisk(disk)
            .before(
                Operation.LIST,
                _ -> {
                  if (broken.getAndSet(false)) {
                    throw new IllegalStateException("broken disk");
                  }
                });
    StorageProvider provider = provider(layout, CLUSTER, NODE);
    broken.set(true);

    assertThatThrownBy(() -> provider.resume(CLUSTER, GROUP, NODE, random))
        .hasMessage("broken disk");
    try (RaftStorage storage = provider.resume(CLUSTER, GROUP, NODE, random)) {
      assertThat(storage.ballot().term()).isEqualTo(3);
    }
  }

  /// Repeats a workload that fills and compacts several log files, making a different fsync fail
  /// each time.
  @ParameterizedTest
  @EnumSource
  void failedFsyncIsNotRetriedEvenIfItReportsAFullDisk(Layout layout) throws IOException {
    int failing = 0;
    FaultyDisk faulty;
    do {
      faulty = new FaultyDisk();
      disk = faulty;
      RaftStorage storage = create(layout);
      faulty.fsyncsUntilFailure = failing++;
      for (int index = 1; index <= 8 && faulty.fsyncsUntilFailure >= 0; index++) {
        assertThat(append(storage, index)).as("append with fsync %d failing", failing).isDone();
        storage.compact(index - 1);
      }
      if (faulty.fsyncsUntilFailure < 0) {
        storage.retryAllocation();
        assertThat(StorageFixture.trySaveBallot(storage, new Ballot(9, null)))
            .as("write after fsync %d failed", failing)
            .hasMessageContaining("No space left");
      }
    } while (faulty.fsyncsUntilFailure < 0);
    assertThat(failing).isGreaterThan(20);
  }

  @ParameterizedTest
  @EnumSource
  void failedWriteOnAFullDiskWaitsForSpaceRegardlessOfTheErrorText(Layout layout)
      throws IOException {
    FaultyDisk faulty = new FaultyDisk();
    disk = faulty;
    RaftStorage storage = create(layout);
    faulty.failsToGrow = true;
    faulty.freeBytes = 0;

    var append = append(storage, 1, 200_000);
    assertThat(append).isNotDone();

    faulty.failsToGrow = false;
    storage.retryAllocation();
    assertThat(append).isCompletedWithValue(null);
  }

  @ParameterizedTest
  @EnumSource
  void failedWriteIsNotRetriedIfTheDiskHasFreeSpace(Layout layout) throws IOException {
    FaultyDisk faulty = new FaultyDisk();
    disk = faulty;
    RaftStorage storage = create(layout);
    faulty.failsToGrow = true;

    assertThat(append(storage, 1, 200_000)).isCompletedWithValueMatching(Objects::nonNull);
  }

  private static CompletableFuture<@Nullable IOException> append(RaftStorage storage, int index) {
    return append(storage, index, 40_000);
  }

  private static CompletableFuture<@Nullable IOException> append(
      RaftStorage storage, int index, int bytes) {
    CompletableFuture<@Nullable IOException> result = new CompletableFuture<>();
    storage.append(List.of(Entries.batch(index, 3, 1, bytes)), 0, result::complete);
    return result;
  }

  private StorageProvider provider(Layout layout, ClusterId cluster, NodeId node)
      throws IOException {
    if (layout == Layout.GROUP_DIRECTORY) {
      return new SegmentedStorage(disk, directory, StorageFixture.SMALL, Runnable::run);
    }
    var world = new SharedLog.Dependencies(disk, Runnable::run, Runnable::run, random);
    SharedLog log = SharedLog.open(directory, cluster, node, StorageFixture.SMALL, world);
    closers.push(log::close);
    return log.storageProvider(GROUP);
  }

  /// Bootstraps a replica and moves it to term 3.
  private RaftStorage create(Layout layout) throws IOException {
    return create(layout, 3);
  }

  private RaftStorage create(Layout layout, long term) throws IOException {
    RaftStorage storage =
        provider(layout, CLUSTER, NODE)
            .bootstrap(CLUSTER, GROUP, NODE, StorageFixture.INITIAL, random);
    closers.push(storage::close);
    StorageFixture.saveBallot(StorageFixture.completeBootstrap(storage), term);
    return storage;
  }

  private void createAndClose(Layout layout) throws IOException {
    StorageFixture.append(create(layout), Entries.batch(1, 3, 1, 10));
    closeAll();
  }

  private RaftStorage resume(Layout layout) throws IOException {
    return resume(layout, CLUSTER, NODE);
  }

  private RaftStorage resume(Layout layout, ClusterId cluster, NodeId node) throws IOException {
    RaftStorage storage = provider(layout, cluster, node).resume(cluster, GROUP, node, random);
    closers.push(storage::close);
    return storage;
  }

  private List<Path> tree() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.sorted().toList();
    }
  }

  /// Creates the directory, and returns once another process has opened it and run the action.
  private Process startHolder(Layout layout, String action) throws IOException {
    createAndClose(layout);
    Process holder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                Holder.class.getName(),
                directory.toString(),
                layout.name(),
                action)
            .redirectErrorStream(true)
            .start();
    closers.push(() -> holder.destroyForcibly().onExit().join());
    BufferedReader output = holder.inputReader();
    assertThat(
            output
                .lines()
                .filter(line -> !line.startsWith("SLF4J") && !line.startsWith("Picked up"))
                .findFirst())
        .contains("ready");
    return holder;
  }

  /// A child process that opens a data directory, optionally copies or closes it, and then stays
  /// alive until its standard input is closed.
  static final class Holder {
    private Holder() {}

    public static void main(String[] args) throws IOException {
      StorageGuardsTest test = new StorageGuardsTest();
      test.directory = Path.of(args[0]);
      test.resume(Layout.valueOf(args[1]));
      if (args[2].equals("backup")) {
        Path backup = test.directory.resolveSibling("backup");
        for (Path file : test.tree()) {
          Files.copy(file, backup.resolve(test.directory.relativize(file)));
        }
      } else if (args[2].equals("close")) {
        test.closeAll();
      }
      System.out.println("ready");
      System.in.readAllBytes();
      test.closeAll();
    }
  }

  private static final class FaultyDisk extends ForwardingDisk {
    int fsyncsUntilFailure = -1;
    boolean failsToGrow;
    long freeBytes = Long.MAX_VALUE;

    FaultyDisk() {
      super(new CrashDisk());
    }

    private void beforeFsync() throws IOException {
      if (fsyncsUntilFailure-- == 0) {
        throw new IOException("No space left on device");
      }
    }

    @Override
    public long usableBytes(Path directory) {
      return freeBytes;
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
      beforeFsync();
      super.syncDirectory(directory);
    }

    @Override
    protected DiskFile wrap(DiskFile file) {
      return new ForwardingDiskFile(file) {
        @Override
        public void write(ByteBuffer source, long position) throws IOException {
          if (failsToGrow && position + source.remaining() > size()) {
            throw new IOException("a message from a translated C library");
          }
          super.write(source, position);
        }

        @Override
        public void force() throws IOException {
          beforeFsync();
          super.force();
        }

        @Override
        public void force(Completion done) {
          done.after(this::force);
        }
      };
    }
  }
}
