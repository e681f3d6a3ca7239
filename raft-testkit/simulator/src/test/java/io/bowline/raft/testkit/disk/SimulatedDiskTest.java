package io.bowline.raft.testkit.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessDied;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests each rule of the fault model of [SimulatedDisk].
class SimulatedDiskTest {
  private static final Path DIR = Path.of("/data/log");
  private static final Path FILE = DIR.resolve("a");

  private final List<Runnable> pendingFsyncs = new ArrayList<>();
  private final SimulatedDisk.Scheduler manualScheduler =
      (onDisk, onCaller) -> {
        pendingFsyncs.add(onDisk);
        pendingFsyncs.add(onCaller);
      };
  private SimulatedDisk machine = new SimulatedDisk(new Prng(1), manualScheduler);
  private Disk disk = machine.mount();

  @BeforeEach
  void makeDirectory() throws IOException {
    disk.createDirectories(DIR);
  }

  private DiskFile durableFile() throws IOException {
    DiskFile file = disk.create(FILE);
    disk.syncDirectory(DIR);
    return file;
  }

  private static void write(DiskFile file, long position, String text) throws IOException {
    file.write(ByteBuffer.wrap(text.getBytes(UTF_8)), position);
  }

  private static String read(DiskFile file, long position, int length) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(length);
    int got = file.read(buffer, position);
    return new String(buffer.array(), 0, got, UTF_8);
  }

  private DiskFile afterPowerCut(double survival) throws IOException {
    machine.powerCut(survival);
    disk = machine.mount();
    return disk.open(FILE);
  }

  private DiskFile afterProcessCrash() throws IOException {
    machine.processCrash();
    disk = machine.mount();
    return disk.open(FILE);
  }

  @Test
  void damageReachesAPageThatHasOnlyHeldZeros() throws IOException {
    DiskFile file = durableFile();
    file.write(ByteBuffer.allocate(SimulatedFile.PAGE), 0);

    machine.file(FILE).damage(7, new byte[] {'x'}, true);

    assertThat(read(file, 7, 1)).isEqualTo("x");
  }

  /// The durability model would otherwise take the footer for the next entry.
  @Test
  void footerAfterAnEntryThatEndsWithZerosIsNoContent() throws IOException {
    DiskFile file = durableFile();
    file.write(ByteBuffer.allocate(SimulatedFile.PAGE), 0);
    List<Long> contentBytes = new ArrayList<>();
    machine.watch(_ -> true, (_, from, to, _) -> contentBytes.add(to - from));

    write(file, 0, "\0".repeat(SimulatedFile.SECTOR) + "SEAL");

    assertThat(contentBytes).containsExactly(0L);
  }

  /// The durability model would otherwise miss a vote that a node wrote twice and then synced.
  @Test
  void retriedWriteReportsTheBytesThatItsFailedAttemptLeftInTheCache() throws IOException {
    DiskFile file = durableFile();
    String text = "vote".repeat(16 * SimulatedFile.SECTOR);
    List<Long> starts = new ArrayList<>();
    machine.watch(_ -> true, (_, from, _, _) -> starts.add(from));
    machine.failWrites(1);
    assertThatThrownBy(() -> write(file, 0, text)).isInstanceOf(IOException.class);
    assertThat(read(file, 0, 4)).as("the start of the failed write").isEqualTo("vote");

    write(file, 0, text);

    assertThat(starts).containsExactly(0L);
  }

  @Test
  void powerCutLosesUnsyncedData() throws IOException {
    DiskFile file = durableFile();
    write(file, 0, "forced");
    file.force();
    write(file, 600, "not forced");

    assertThat(read(file, 600, 10)).isEqualTo("not forced");
    DiskFile after = afterPowerCut(0);

    assertThat(read(after, 0, 6)).isEqualTo("forced");
    assertThat(after.size()).isEqualTo(6);
  }

  @Test
  void unsyncedDataSurvivesCrashButNotLaterPowerCut() throws IOException {
    DiskFile file = durableFile();
    write(file, 0, "unsynced");

    assertThat(read(afterProcessCrash(), 0, 8)).isEqualTo("unsynced");
    assertThat(afterPowerCut(0).size()).isZero();
  }

  @Test
  void fsyncCoversWritesOfEarlierProcess() throws IOException {
    write(durableFile(), 0, "unsynced");

    afterProcessCrash().force();

    assertThat(read(afterPowerCut(0), 0, 8)).isEqualTo("unsynced");
  }

  @Test
  void sectorsSurvivePowerCutIndependently() throws IOException {
    Set<String> survivors = new HashSet<>();
    for (long seed = 0; seed < 200; seed++) {
      machine = new SimulatedDisk(new Prng(seed), manualScheduler);
      disk = machine.mount();
      disk.createDirectories(DIR);
      DiskFile file = durableFile();
      file.write(ByteBuffer.wrap(new byte[3 * 512]), 0);
      file.force();
      byte[] ones = new byte[3 * 512];
      Arrays.fill(ones, (byte) '1');
      file.write(ByteBuffer.wrap(ones), 0);
      DiskFile after = afterPowerCut(0.5);
      StringBuilder kept = new StringBuilder();
      for (int sector = 0; sector < 3; sector++) {
        String content = read(after, sector * 512L, 512);
        // A sector is written atomically, so it never mixes old and new bytes.
        assertThat(content.chars().distinct().count()).isEqualTo(1);
        kept.append(content.charAt(0) == '1' ? '1' : '0');
      }
      survivors.add(kept.toString());
    }

    assertThat(survivors).hasSize(8);
  }

  @Test
  void fsyncCoversOnlyEarlierWrites() throws IOException {
    DiskFile file = durableFile();
    List<String> callbacks = new ArrayList<>();
    write(file, 0, "before");
    file.force(failure -> callbacks.add("done " + failure));
    write(file, 4096, "behind");

    assertThat(callbacks).isEmpty();
    pendingFsyncs.forEach(Runnable::run);

    assertThat(callbacks).containsExactly("done null");
    DiskFile after = afterPowerCut(0);
    assertThat(read(after, 0, 6)).isEqualTo("before");
    assertThat(after.size()).isEqualTo(6);
  }

  @Test
  void incompleteFsyncGuaranteesNothing() throws IOException {
    DiskFile file = durableFile();
    write(file, 0, "before");
    file.force(_ -> {});

    assertThat(afterPowerCut(0).size()).isZero();
  }

  @Test
  void overwriteDuringFsyncLeavesSyncedContentOnDisk() throws IOException {
    DiskFile file = durableFile();
    write(file, 0, "first");
    file.force(_ -> {});
    write(file, 0, "other");

    pendingFsyncs.forEach(Runnable::run);

    assertThat(read(afterPowerCut(0), 0, 5)).isEqualTo("first");
  }

  @Test
  void failedFsyncLeavesDataOnlyInCache() throws IOException {
    DiskFile file = durableFile();
    write(file, 0, "old");
    file.force();
    machine.failFsyncs(1);
    write(file, 0, "new");
    assertThatThrownBy(file::force).isInstanceOf(IOException.class);

    // The second fsync succeeds without writing anything, because the failed one marked the data
    // clean.
    file.force();

    assertThat(read(file, 0, 3)).isEqualTo("new");
    assertThat(read(afterPowerCut(1), 0, 3)).isEqualTo("old");
  }

  @Test
  void evictionAfterFailedFsyncRestoresOldBytes() throws IOException {
    Set<String> seen = new HashSet<>();
    for (long seed = 0; seed < 20; seed++) {
      machine = new SimulatedDisk(new Prng(seed), manualScheduler);
      disk = machine.mount();
      disk.createDirectories(DIR);
      DiskFile file = durableFile();
      write(file, 0, "old");
      file.force();
      machine.failFsyncs(1);
      write(file, 0, "new");
      assertThatThrownBy(file::force).isInstanceOf(IOException.class);
      seen.add(read(afterProcessCrash(), 0, 3));
    }

    assertThat(seen).containsExactlyInAnyOrder("old", "new");
  }

  @Test
  void fullDiskAcceptsOnlyOverwrites() throws IOException {
    DiskFile file = durableFile();
    write(file, 0, "0123456789");
    machine.full(true);

    write(file, 2, "abc");
    assertThatThrownBy(() -> write(file, 9, "xy")).hasMessageContaining("no space");
    assertThatThrownBy(() -> disk.create(DIR.resolve("b"))).hasMessageContaining("no space");
    machine.full(false);

    write(file, 9, "xy");
    assertThat(read(file, 0, 20)).isEqualTo("01abc5678xy");
  }

  @Test
  void handleExhaustionFailsOnlyOpenAndCreate() throws IOException {
    DiskFile file = durableFile();
    machine.setHandlesExhausted(true);

    write(file, 0, "open");
    assertThatThrownBy(() -> disk.open(FILE)).hasMessageContaining("too many open files");
    assertThatThrownBy(() -> disk.create(DIR.resolve("b"))).hasMessageContaining("too many");
    machine.setHandlesExhausted(false);

    assertThat(read(disk.open(FILE), 0, 4)).isEqualTo("open");
    assertThat(machine.failures()).isEqualTo(2);
  }

  @Test
  void powerCutCorruptsOnlyTheBlockBeingWritten() throws IOException {
    byte[] ones = new byte[3 * 4096];
    Arrays.fill(ones, (byte) '1');
    DiskFile file = durableFile();
    file.write(ByteBuffer.wrap(ones), 0);
    file.force();
    write(file, 4096 + 512, "2");

    machine.powerCut(1, 1);

    disk = machine.mount();
    DiskFile after = disk.open(FILE);
    assertThat(read(after, 0, 4096)).matches("1{4096}");
    assertThat(read(after, 4096, 512)).doesNotMatch("1{512}");
    // The sector that was being written is intact. Only the other sectors of its page are
    // corrupted.
    assertThat(read(after, 4096 + 512, 512)).matches("21{511}");
    assertThat(read(after, 4096 + 1024, 3072)).doesNotContain("1111");
    assertThat(read(after, 2 * 4096, 4096)).matches("1{4096}");
    assertThat(machine.counts().sectorsCorrupted).isEqualTo(7);
  }

  @Test
  void powerCutWithoutPendingWritesCorruptsNothing() throws IOException {
    DiskFile file = durableFile();
    write(file, 0, "forced");
    file.force();

    machine.powerCut(0, 1);

    assertThat(read(machine.mount().open(FILE), 0, 6)).isEqualTo("forced");
    assertThat(machine.counts().sectorsCorrupted).isZero();
  }

  @Test
  void newFileIsLostWithoutDirectoryFsync() throws IOException {
    DiskFile file = disk.create(FILE);
    write(file, 0, "content");
    file.force();

    machine.powerCut(0);

    assertThat(machine.mount().exists(FILE)).isFalse();
  }

  @Test
  void unsyncedDirectoryEntriesSurviveAPowerCutIndependentlyOfEachOther() throws IOException {
    Set<List<String>> seen = new HashSet<>();
    for (long seed = 0; seed < 100; seed++) {
      machine = new SimulatedDisk(new Prng(seed), manualScheduler);
      disk = machine.mount();
      disk.createDirectories(DIR);
      disk.create(FILE);
      disk.create(DIR.resolve("b"));
      machine.powerCut(0.5);
      seen.add(machine.mount().list(DIR));
    }

    assertThat(seen)
        .containsExactlyInAnyOrder(List.of(), List.of("a"), List.of("b"), List.of("a", "b"));
  }

  @Test
  void renameIsAtomicAcrossPowerCut() throws IOException {
    Path fresh = DIR.resolve("fresh");
    for (int survival = 0; survival <= 1; survival++) {
      machine = new SimulatedDisk(new Prng(5), manualScheduler);
      disk = machine.mount();
      disk.createDirectories(DIR);
      write(disk.create(FILE), 0, "old");
      write(disk.create(fresh), 0, "new");
      disk.open(FILE).force();
      disk.open(fresh).force();
      disk.syncDirectory(DIR);
      disk.rename(fresh, FILE);

      assertThat(read(disk.open(FILE), 0, 3)).isEqualTo("new");
      DiskFile after = afterPowerCut(survival);

      assertThat(read(after, 0, 3)).isEqualTo(survival == 1 ? "new" : "old");
      assertThat(disk.exists(fresh)).isEqualTo(survival == 0);
    }
  }

  @Test
  void zeroFilledFileKeepsItsLengthAfterFsync() throws IOException {
    DiskFile file = durableFile();
    file.write(ByteBuffer.allocate(1 << 20), 0);

    assertThat(file.size()).isEqualTo(1 << 20);
    assertThat(read(file, (1 << 20) - 3, 10)).isEqualTo("\0\0\0");
    file.force();

    assertThat(afterPowerCut(0).size()).isEqualTo(1 << 20);
  }

  @Test
  void lockIsExclusiveUntilHolderCrashes() throws IOException {
    Path lock = DIR.resolve("LOCK");
    disk.lock(lock, "pid 7");

    assertThatThrownBy(() -> disk.lock(lock, "pid 8")).hasMessageContaining("pid 7");
    machine.processCrash();

    machine.mount().lock(lock, "pid 9").close();
  }

  @Test
  void deadProcessCannotAccessDisk() throws IOException {
    ProcessDisk process = machine.mount();
    DiskFile file = process.create(FILE);

    process.die();

    assertThatThrownBy(() -> write(file, 0, "late")).isInstanceOf(ProcessDied.class);
    assertThatThrownBy(() -> process.list(DIR)).isInstanceOf(ProcessDied.class);
    assertThat(machine.mount().open(FILE).size()).isZero();
  }

  @Test
  void scheduledCrashTearsWriteAtSectorBoundary() throws IOException {
    Set<Long> sizes = new HashSet<>();
    for (long seed = 0; seed < 200; seed++) {
      machine = new SimulatedDisk(new Prng(seed), manualScheduler);
      ProcessDisk process = machine.mount();
      process.createDirectories(DIR);
      DiskFile file = process.create(FILE);
      List<String> deaths = new ArrayList<>();
      process.arm(2, () -> deaths.add("died"));

      write(file, 0, "survives");
      ByteBuffer two = ByteBuffer.allocate(1024);
      assertThatThrownBy(() -> file.write(two, 512)).isInstanceOf(ProcessDied.class);

      assertThat(deaths).containsExactly("died");
      sizes.add(machine.mount().open(FILE).size());
    }

    assertThat(sizes).containsExactlyInAnyOrder(8L, 1024L, 1536L);
  }

  @Test
  void durableCopyOmitsUnsyncedData() throws IOException {
    DiskFile file = durableFile();
    write(file, 0, "forced");
    file.force();
    write(file, 0, "cached");
    disk.create(DIR.resolve("b"));

    Disk copy = machine.durableCopy(new Prng(9)).mount();

    assertThat(copy.list(DIR)).containsExactly("a");
    assertThat(read(copy.open(FILE), 0, 6)).isEqualTo("forced");
    assertThat(read(file, 0, 6)).isEqualTo("cached");
  }

  @Test
  void listsFilesAndDirectoriesSorted() throws IOException {
    disk.create(DIR.resolve("b"));
    disk.create(FILE);
    disk.createDirectories(DIR.resolve("ab"));

    assertThat(disk.list(DIR)).containsExactly("a", "ab", "b");
    assertThat(disk.exists(DIR.resolve("ab"))).isTrue();
    assertThat(disk.list(Path.of("/nowhere"))).isEmpty();
  }
}
