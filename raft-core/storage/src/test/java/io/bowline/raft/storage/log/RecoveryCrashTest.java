package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.directory.StorageFixture.SMALL;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.bootstrap;
import static io.bowline.raft.storage.directory.StorageFixture.recovered;
import static io.bowline.raft.storage.directory.StorageFixture.resume;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that recovery gives the same log after one or two crashes at any of its writes.
class RecoveryCrashTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 4096})
  void recoveryOfCleanLogSurvivesCrashes(int writeUnit) throws Exception {
    CrashDisk disk = new CrashDisk().withWriteUnit(writeUnit);
    try (RaftStorage storage = bootstrap(disk)) {
      saveBallot(storage, 1);
      append(storage, Entries.batch(1, 1, 3, 100));
    }
    crashEverywhere(disk, false);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4096})
  @Tag("long")
  void recoveryAfterProcessKillSurvivesCrashes(int writeUnit) throws Exception {
    CrashDisk disk = new CrashDisk().withWriteUnit(writeUnit);
    RaftStorage storage = bootstrap(disk);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 3, 100));
    append(storage, Entries.batch(4, 1, 3, 500));
    saveBallot(storage, 2);
    append(storage, Entries.batch(2, 2, 3, 200));
    crashEverywhere(disk, true);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4096})
  @Tag("long")
  void recoveryOfTornTailSurvivesCrashes(int writeUnit) throws Exception {
    CrashDisk disk = new CrashDisk().withWriteUnit(writeUnit);
    RaftStorage storage = bootstrap(disk);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 3, 100));
    append(storage, Entries.batch(4, 1, 1, 2000));
    CrashDisk cut = disk.afterPowerCut(false);
    BlockHeader last = LogBlockCorruptor.of(cut, 1).get(1);
    LogBlockCorruptor.zero(cut, StorageFixture.segment(1), last.offset() + 1024, last.end());
    crashEverywhere(cut, true);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4096})
  void recoveryAfterSegmentRollSurvivesCrashes(int writeUnit) throws Exception {
    CrashDisk disk = new CrashDisk().withWriteUnit(writeUnit);
    RaftStorage storage = bootstrap(disk, SMALL);
    saveBallot(storage, 1);
    append(storage, Entries.batch(1, 1, 60, 1000));
    append(storage, Entries.batch(61, 1, 10, 1000));
    crashEverywhere(disk, false);
  }

  private static void crashEverywhere(CrashDisk start, boolean twice) throws StorageException {
    CrashDisk uninterrupted = start.afterProcessCrash();
    List<String> expected = recovered(resume(uninterrupted, SMALL));
    for (int first = 0; first < uninterrupted.operations(); first++) {
      for (CrashDisk once : crashStates(start.afterProcessCrash(), first, true)) {
        assertRecovers(once, expected);
      }
    }
    for (int first = 0; twice && first < uninterrupted.operations(); first++) {
      for (CrashDisk once : crashStates(start.afterProcessCrash(), first, false)) {
        for (int second = 0; second < uninterrupted.operations(); second++) {
          for (CrashDisk again : crashStates(once.copy(), second, false)) {
            assertRecovers(again, expected);
          }
        }
      }
    }
  }

  /// Returns possible disk states after recovery crashes before the given operation.
  @SuppressWarnings("MixedMutabilityReturnType") // callers only read the list
  private static List<CrashDisk> crashStates(CrashDisk disk, int operation, boolean subsets)
      throws StorageException {
    disk.cutBefore(operation);
    try {
      resume(disk, SMALL);
      return List.of();
    } catch (CrashDisk.PowerCut _) {
      List<CrashDisk> all = new ArrayList<>();
      all.add(disk.afterProcessCrash());
      all.add(disk.afterPowerCut(true));
      all.add(disk.afterPowerCut(false));
      List<CrashDisk.Unsynced> unsynced = disk.unsynced();
      for (int i = 0; subsets && i < unsynced.size(); i++) {
        Set<CrashDisk.Unsynced> allButOne = new HashSet<>(unsynced);
        allButOne.remove(unsynced.get(i));
        all.add(disk.afterPowerCut(allButOne));
        all.add(disk.afterPowerCut(Set.of(unsynced.get(i))));
      }
      return all;
    }
  }

  private static void assertRecovers(CrashDisk crashed, List<String> expected)
      throws StorageException {
    CrashDisk disk = crashed.copy();
    RaftStorage storage = resume(disk, SMALL);
    assertThat(recovered(storage)).isEqualTo(expected);
    saveBallot(storage, 9);
    append(storage, Entries.batch(expected.size() + 1L, 9, 1, 10));
    assertThat(recovered(resume(disk.afterPowerCut(false), SMALL))).hasSize(expected.size() + 1);
  }
}
