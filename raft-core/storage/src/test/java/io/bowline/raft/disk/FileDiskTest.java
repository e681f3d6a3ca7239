package io.bowline.raft.disk;

import static io.bowline.raft.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.group.GroupStorageProvider;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.io.BufferedReader;
import java.io.Closeable;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.NonWritableChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Tests positional I/O, directory operations and locks on the real file system.
class FileDiskTest {
  private static final int PAGE = 4096;

  @TempDir Path directory;
  private final FileDisk disk = new FileDisk();

  @Test
  void diskForReadingOpensFilesWithoutWriteAccess() throws Exception {
    Path file = Files.write(directory.resolve("a"), new byte[3]);
    try (DiskFile open = FileDisk.forReading().open(file)) {
      assertThat(open.read(ByteBuffer.allocate(8), 0)).isEqualTo(3);
      assertThatThrownBy(() -> open.write(ByteBuffer.allocate(1), 0))
          .isInstanceOf(NonWritableChannelException.class);
    }
  }

  @Test
  void virtualThreadsKeepNoReadBuffer() throws Exception {
    Path file = Files.write(directory.resolve("a"), new byte[128 << 10]);
    long before = directBytes();
    CountDownLatch end = new CountDownLatch(1);
    try (DiskFile open = disk.open(file)) {
      for (int i = 0; i < 64; i++) {
        FutureTask<Integer> read =
            new FutureTask<>(() -> open.read(ByteBuffer.allocate(64 << 10), 0));
        Thread.startVirtualThread(
            new FutureTask<>(() -> {
              read.run();
              return end.await(1, TimeUnit.HOURS);
            }));
        assertThat(read.get()).isEqualTo(64 << 10);
      }

      assertThat(directBytes() - before).isLessThan(32 << 20);
    } finally {
      end.countDown();
    }
  }

  private static long directBytes() {
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .mapToLong(BufferPoolMXBean::getTotalCapacity)
        .sum();
  }

  @Test
  void dotsAfterALinkLeadToTheParentOfItsTarget() throws Exception {
    Path release = Files.createDirectories(directory.resolve("releases/5"));
    Path data = Files.createSymbolicLink(directory.resolve("current"), release).resolve("../data");

    disk.createDirectories(data);
    disk.lock(data.resolve("lock"), "test").close();

    assertThat(directory.resolve("releases/data/lock")).exists();
    assertThat(directory.resolve("data")).doesNotExist();
  }

  /// A loop of links stands in for a missing permission, which does not stop root.
  @Test
  void pathThatCannotBeExaminedIsNotTakenForAMissingOne() throws Exception {
    Path loop = Files.createSymbolicLink(directory.resolve("loop"), Path.of("loop"));
    Path file = Files.createFile(directory.resolve("file"));

    assertThatThrownBy(() -> disk.exists(loop.resolve("a"))).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> disk.list(loop.resolve("a"))).isInstanceOf(IOException.class);
    assertThat(disk.exists(loop)).isTrue();
    assertThat(disk.exists(directory.resolve("missing/a"))).isFalse();
    assertThat(disk.exists(file.resolve("a/b"))).isFalse();
    assertThat(disk.list(file.resolve("."))).isEmpty();
  }

  /// Linux opens this directory of a zombie process, and then fails to read it.
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void errorDuringAListingIsAnIoException() throws Exception {
    Process parent = new ProcessBuilder("sh", "-c", "sleep 1 & echo $!; exec sleep 600").start();
    try {
      Path net = Path.of("/proc", parent.inputReader(UTF_8).readLine(), "net");
      await()
          .untilAsserted(
              () -> assertThatThrownBy(() -> disk.list(net)).isInstanceOf(IOException.class));
    } finally {
      parent.destroyForcibly();
    }
  }

  @Test
  void positionalWritesAreReadBack() throws Exception {
    Path file = directory.resolve("a");
    try (DiskFile open = disk.create(file)) {
      open.write(ByteBuffer.wrap("world".getBytes(UTF_8)), 6);
      open.write(ByteBuffer.wrap("hello ".getBytes(UTF_8)), 0);
      List<@Nullable IOException> done = new ArrayList<>();
      open.force(done::add);
      assertThat(done).containsExactly((IOException) null);
      assertThat(open.size()).isEqualTo(11);
    }
    try (DiskFile open = disk.open(file)) {
      ByteBuffer bytes = ByteBuffer.allocate(20);
      assertThat(open.read(bytes, 2)).isEqualTo(9);
      assertThat(new String(bytes.array(), 0, 9, UTF_8)).isEqualTo("llo world");
      assertThat(open.read(bytes, 50)).isZero();
    }
    assertThatThrownBy(() -> disk.create(file)).isInstanceOf(IOException.class);
  }

  @Test
  void readLargerThanInternalBufferIsComplete() throws Exception {
    byte[] bytes = new byte[(3 << 20) + 17];
    new SplittableRandom(1).nextBytes(bytes);
    try (DiskFile open = disk.create(directory.resolve("long"))) {
      open.write(ByteBuffer.wrap(bytes), 0);
      ByteBuffer read = ByteBuffer.allocate(bytes.length + 5);
      assertThat(open.read(read.position(2), 0)).isEqualTo(bytes.length);
      assertThat(read.flip().position(2)).isEqualTo(ByteBuffer.wrap(bytes));
    }
  }

  @Test
  void longReadsSeeDirectAndCachedWritesUpToEndOfFile() throws Exception {
    SplittableRandom random = new SplittableRandom(3);
    for (FileDisk each : List.of(disk, FileDisk.throughPageCache())) {
      for (int odd : new int[] {0, 1, PAGE - 1}) {
        byte[] bytes = new byte[(2 << 20) + odd];
        random.nextBytes(bytes);
        try (DiskFile open = each.create(directory.resolve("read" + odd + (each == disk)))) {
          open.write(DiskFile.memory(1 << 20).put(0, bytes, 0, 1 << 20), 0);
          open.write(ByteBuffer.wrap(bytes, 1 << 20, (1 << 20) + odd), 1 << 20);
          for (int i = 0; i < 60; i++) {
            int at = random.nextInt(bytes.length);
            FileReadAssertions.assertRead(open, bytes, at, random.nextInt(bytes.length));
          }
          assertThat(open.read(ByteBuffer.allocate(1 << 20), bytes.length)).isZero();
          assertThat(open.read(ByteBuffer.allocate(1 << 20), bytes.length + 2 * PAGE)).isZero();
        }
      }
    }
  }

  @Test
  void alignedAndUnalignedWritesStayConsistent() throws Exception {
    for (FileDisk each : List.of(disk, FileDisk.throughPageCache())) {
      Path file = directory.resolve("mixed" + (each == disk));
      byte[] expected = new byte[5 * PAGE];
      SplittableRandom random = new SplittableRandom(7);
      try (DiskFile open = each.create(file)) {
        for (int i = 0; i < 200; i++) {
          boolean odd = random.nextInt(3) == 0;
          int from = odd ? random.nextInt(4 * PAGE) : random.nextInt(4) * PAGE;
          int length = odd ? 1 + random.nextInt(PAGE) : PAGE;
          ByteBuffer piece = DiskFile.memory(length);
          byte[] bytes = new byte[length];
          random.nextBytes(bytes);
          open.write(piece.put(bytes).flip(), from);
          assertThat(piece.hasRemaining()).isFalse();
          System.arraycopy(bytes, 0, expected, from, length);
          ByteBuffer read = ByteBuffer.allocate(length);
          assertThat(open.read(read, from)).isEqualTo(length);
          assertThat(read.array()).isEqualTo(bytes);
        }
        open.force();
      }
      byte[] content = Files.readAllBytes(file);
      assertThat(content).isEqualTo(Arrays.copyOf(expected, content.length));
    }
  }

  @Test
  void fileAsksForAlignedWritesOnlyWhenItUsesDirectIo() throws Exception {
    try (DiskFile direct = disk.create(directory.resolve("past"));
        DiskFile cached = FileDisk.throughPageCache().create(directory.resolve("through"))) {
      assertThat(cached.writeUnit()).isEqualTo(1);
      assertThat(cached.roomToGrow()).isNegative();
      assertThat(direct.writeUnit()).isIn(1, 512, 1024, 2048, PAGE);
      if (direct.writeUnit() > 1) { // this file system supports direct I/O
        assertThat(direct.roomToGrow()).isPositive();
      } else {
        assertThat(direct.roomToGrow()).isNegative();
      }
    }
  }

  @Test
  void listIsSortedAndRenameReplacesTarget() throws Exception {
    Path deep = directory.resolve("x/y");
    disk.createDirectories(deep);
    disk.createDirectories(deep);
    for (String name : List.of("b", "c", "a")) {
      disk.create(deep.resolve(name)).close();
    }
    disk.rename(deep.resolve("a"), deep.resolve("c"));
    disk.syncDirectory(deep);
    assertThat(disk.list(deep)).containsExactly("b", "c");
    disk.delete(deep.resolve("b"));
    assertThat(disk.exists(deep.resolve("b"))).isFalse();
    assertThat(disk.list(directory.resolve("none"))).isEmpty();
  }

  @Test
  void secondLockInSameProcessFails() throws Exception {
    Path file = directory.resolve("LOCK");
    Closeable lock = disk.lock(file, "node n1");
    assertThatThrownBy(() -> new FileDisk().lock(file, "node n2"))
        .hasMessageContaining("is held by node n1, pid " + ProcessHandle.current().pid());
    assertThat(Files.readString(file)).startsWith("node n1, pid ").contains(", started ");

    lock.close();
    lock.close();
    disk.lock(file, "node n2").close();
  }

  @Test
  @Tag("slow")
  void lockErrorNamesTheHoldingProcess() throws Exception {
    Path file = directory.resolve("LOCK");
    Process holder = startHolder(file);
    try (BufferedReader out = holder.inputReader()) {
      assertThat(out.readLine()).startsWith("held");
      assertThatThrownBy(() -> disk.lock(file, "node n1"))
          .hasMessageContaining("is held by node n7, group g7, pid " + holder.pid());

      holder.destroyForcibly().waitFor(20, TimeUnit.SECONDS);
      // Locking now succeeds, because the lock was released when its holder died.
      disk.lock(file, "node n1").close();
    } finally {
      holder.destroyForcibly();
    }
  }

  /// The offline tools take a POSIX lock, and see no PID of another container.
  @Test
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void lockExcludesPosixLocksAfterItsHolderHasReadTheFile() throws Exception {
    Path file = directory.resolve("LOCK");
    Process holder = startHolder(file);
    try (BufferedReader out = holder.inputReader()) {
      assertThat(out.readLine()).startsWith("held");
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        assertThat(channel.tryLock()).isNull();
        holder.destroyForcibly().waitFor();
        assertThat(channel.tryLock()).isNotNull();
      }
    } finally {
      holder.destroyForcibly();
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void ownerRecordOfARunningProcessExcludesEvenWithoutItsLock() throws Exception {
    Path file = Files.createFile(directory.resolve("LOCK"));
    Process owner = new ProcessBuilder("cat").start();
    try {
      String boot = Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).getFirst();
      String stat = Files.readString(Path.of("/proc/" + owner.pid() + "/stat"));
      String start = boot + "+" + stat.split(" ", -1)[21];
      Object inode = Files.getAttribute(file, "fileKey");
      Files.writeString(file, "node n7\nowner " + owner.pid() + " " + start + " " + inode + "\n");

      assertThatThrownBy(() -> disk.lock(file, "node n1")).hasMessageEndingWith("held by node n7");
    } finally {
      owner.destroyForcibly().waitFor();
    }
    disk.lock(file, "node n1").close();
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void locksAFileWhosePathIsNotTextInAnyEncoding() throws Exception {
    Path odd = Files.createDirectory(Path.of(URI.create(directory.toUri() + "a+%20%25%FF%C3%A9")));

    Closeable lock = disk.lock(odd.resolve("LOCK"), "node n1");

    try (lock;
        FileChannel channel = FileChannel.open(odd.resolve("LOCK"), StandardOpenOption.WRITE)) {
      assertThat(channel.tryLock()).isNull();
    }
  }

  @Test
  @Tag("slow")
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void lockWithoutNativeAccessNamesTheOption() throws Exception {
    Process holder = startHolder(directory.resolve("LOCK"), "--illegal-native-access=deny");
    holder.getOutputStream().close();

    assertThat(holder.inputReader().readLine()).contains("--enable-native-access=ALL-UNNAMED");
    holder.waitFor();
  }

  private static Process startHolder(Path file, String... options) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    command.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(LockHolder.class.getName(), file.toString()));
    return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  @Test
  void directoryCreationErrorSuggestsARemedy() throws Exception {
    Path file = directory.resolve("file");
    Files.writeString(file, "not a directory");
    SegmentedStorage storage =
        new SegmentedStorage(disk, file.resolve("n1"), StorageOptions.defaults(), Runnable::run);

    assertThatThrownBy(() ->
            storage.bootstrap(
                StorageFixture.CLUSTER,
                StorageFixture.GROUP,
                StorageFixture.NODE,
                StorageFixture.INITIAL,
                new SplittableRandom(1)))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("cannot be created or written: choose another directory");
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void mountOfAPathIsThatOfItsTargetOrOfItsNearestParent() throws IOException {
    Path link = Files.createSymbolicLink(directory.resolve("link"), Path.of("/proc"));

    assertThat(disk.isSameMount(directory, directory.resolve("not/there"))).isTrue();
    assertThat(disk.isSameMount(directory, link)).isFalse();
    assertThat(new ForwardingDisk(disk).isSameMount(link.resolve("none"), directory)).isFalse();
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs Linux")
  void bindMountOnTheSameDeviceIsAnotherMount() throws IOException {
    Path volume = directory.toRealPath();
    Path database = Files.createDirectory(volume.resolve("my db"));
    Path neighbour = Files.createDirectory(volume.resolve("my db2"));
    Path link = Files.createSymbolicLink(volume.resolve("link"), database);
    String mounts =
        """
        /dev/sda / ext4 rw 0 0
        /dev/sda %1$s ext4 rw 0 0
        /dev/sda %1$s/my\\040db ext4 rw 0 0
        """
            .formatted(volume);

    assertThat(FileDisk.isSameMount(volume.resolve("log"), database, mounts)).isFalse();
    assertThat(FileDisk.isSameMount(link.resolve("none"), volume, mounts)).isFalse();
    assertThat(FileDisk.isSameMount(link.resolve("none"), database, mounts)).isTrue();
    assertThat(FileDisk.isSameMount(volume, neighbour, mounts)).isTrue();
    assertThat(FileDisk.isSameMount(volume, database, "")).isTrue();
  }

  @Test
  void kernelWithoutOpenFileLocksIsNotMistakenForAHolder() {
    int invalidArgument = 22;
    Disk oldKernel =
        new ForwardingDisk(disk) {
          @Override
          public Closeable lock(Path file, String holder) throws IOException {
            throw OpenFileLock.describeFailure(file, invalidArgument);
          }
        };

    assertThatThrownBy(() ->
            new GroupStorageProvider(oldKernel, directory, StorageOptions.defaults(), Runnable::run)
                .bootstrap(
                    StorageFixture.CLUSTER,
                    StorageFixture.GROUP,
                    StorageFixture.NODE,
                    StorageFixture.INITIAL,
                    new SplittableRandom(1)))
        .hasMessageContaining("the kernel has no open file description locks")
        .hasMessageNotContaining("holder");
  }
}
