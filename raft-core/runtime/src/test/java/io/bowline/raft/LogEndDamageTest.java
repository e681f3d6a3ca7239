package io.bowline.raft;

import static io.bowline.raft.CrashingReplica.DIRECTORY;
import static io.bowline.raft.CrashingReplica.countAfterStart;
import static io.bowline.raft.runtime.exec.ManualEnvironment.MILLI;
import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CrashingReplica.Layout;
import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests that a start after a crash detects a damaged end of the log, and accepts an intact one
/// (durability.md rule D-c).
class LogEndDamageTest {
  private static final int PAGE = 4096;

  private enum Damage {
    CUT,
    ZEROED_PAGE,
    DELETED_SEGMENT
  }

  /// Returns a copy of the disk in which the last segment that holds a block is damaged.
  private static CrashDisk damaged(CrashDisk intact, Damage damage, Random random) {
    CrashDisk disk = intact.copy();
    Path last =
        disk.files().stream()
            .filter(file -> file.toString().endsWith(".log") && holdsBlock(disk, file))
            .max(Path::compareTo)
            .orElseThrow();
    byte[] bytes = disk.content(last).clone();
    int used = usedBytes(bytes);
    switch (damage) {
      case CUT -> disk.overwrite(last, Arrays.copyOf(bytes, 512 + random.nextInt(used - 512)));
      case ZEROED_PAGE -> {
        Arrays.fill(bytes, (used - 1) / PAGE * PAGE, used, (byte) 0);
        disk.overwrite(last, bytes);
      }
      case DELETED_SEGMENT -> disk.lose(last);
    }
    return disk;
  }

  private static boolean holdsBlock(CrashDisk disk, Path segment) {
    return usedBytes(disk.content(segment)) > 512;
  }

  private static int usedBytes(byte[] bytes) {
    int used = bytes.length;
    while (used > 0 && bytes[used - 1] == 0) {
      used--;
    }
    return used;
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void damageNeverDropsAnOldWriteSilently(Layout layout) throws Exception {
    for (int seed = 1; seed <= 25; seed++) {
      Random random = new Random(seed);
      CrashDisk disk = new CrashDisk();
      List<Long> acknowledgedAt = new ArrayList<>();
      long oldWrites;
      try (CrashingReplica replica = new CrashingReplica(layout, disk)) {
        for (int writes = 5 + random.nextInt(60); writes > 0; writes--) {
          replica.write(1 + random.nextInt(random.nextBoolean() ? 100 : 5_000));
          acknowledgedAt.add(replica.environment.nanoTime());
          replica.environment.advance(random.nextInt(700) * MILLI);
        }
        replica.environment.advance(random.nextInt(9_000) * MILLI);
        long crashedAt = replica.environment.nanoTime();
        oldWrites = acknowledgedAt.stream().filter(at -> crashedAt - at > 6 * SECOND).count();
      }
      CrashDisk crashed =
          random.nextBoolean() ? disk.afterProcessCrash() : disk.afterPowerCut(false);

      assertThat(countAfterStart(layout, crashed.copy())).hasValue(acknowledgedAt.size());
      for (Damage damage : Damage.values()) {
        OptionalLong count = countAfterStart(layout, damaged(crashed, damage, random));
        assertThat(count.orElse(oldWrites))
            .as("the writes that seed %d kept after %s", seed, damage)
            .isGreaterThanOrEqualTo(oldWrites);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void blocksThatAStartCopiedAreProtectedToo(Layout layout) throws Exception {
    CrashDisk disk = new CrashDisk();
    try (CrashingReplica replica = new CrashingReplica(layout, disk)) {
      replica.write(100);
    }
    CrashDisk restarted = disk.afterProcessCrash();
    try (CrashingReplica replica = new CrashingReplica(layout, restarted)) {
      replica.environment.advance(6 * SECOND);
    }

    for (Damage damage : Damage.values()) {
      CrashDisk crashed = damaged(restarted.afterProcessCrash(), damage, new Random(1));
      assertThat(countAfterStart(layout, crashed)).as("a start after %s", damage).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void crashAtAnyOperationOfASaveCausesNoRefusal(Layout layout) throws Exception {
    CrashDisk disk = new CrashDisk();
    InterceptingDisk watched = new InterceptingDisk(disk);
    List<CrashDisk> crashes = new ArrayList<>();
    List<String> touched = new ArrayList<>();
    try (CrashingReplica replica = new CrashingReplica(layout, watched)) {
      replica.environment.advance(6 * SECOND);
      replica.write(100);
      watched.before(
          EnumSet.complementOf(EnumSet.of(Operation.LIST, Operation.OPEN, Operation.READ)),
          call -> {
            touched.add(call.path().toString());
            crashes.addAll(disk.crashStates());
          });
      replica.environment.advance(6 * SECOND);
      crashes.addAll(disk.crashStates());
    }

    String saved = layout == Layout.GROUP_DIRECTORY ? "ballot.copy" : "identity.tmp";
    assertThat(touched).contains(DIRECTORY.resolve(saved).toString());
    for (CrashDisk crashed : crashes) {
      assertThat(countAfterStart(layout, crashed)).hasValue(1);
    }
  }

  @ParameterizedTest
  @EnumSource(Layout.class)
  void blockIsNotRecordedBeforeItsFsyncReturns(Layout layout) throws Exception {
    CrashDisk disk = new CrashDisk();
    AtomicBoolean hangs = new AtomicBoolean();
    ForwardingDisk hanging =
        new ForwardingDisk(disk) {
          @Override
          protected DiskFile wrap(DiskFile file) {
            return new ForwardingDiskFile(file) {
              @Override
              public void force(Completion done) {
                if (!hangs.get()) {
                  super.force(done);
                }
              }
            };
          }
        };
    try (CrashingReplica replica = new CrashingReplica(layout, hanging)) {
      replica.write(100);
      hangs.set(true);
      var _ = replica.node.propose("never durable");
      replica.environment.advance(6 * SECOND);
    }

    assertThat(disk.unsynced()).isNotEmpty();
    assertThat(countAfterStart(layout, disk.afterPowerCut(false))).hasValue(1);
  }
}
