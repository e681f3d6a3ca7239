package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CountingDisk;
import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that the read-only view shows what a start would recover, and writes nothing.
class ReadOnlyLogTest {
  /// Writes entries 1 to 6, and then several two-entry batches in one append. `firsts` lists the
  /// first index of each batch, so some cases overwrite earlier entries.
  @ParameterizedTest
  @ValueSource(strings = {"7", "6", "3", "1", "7 8", "7 7", "7 4", "4 5 6", "7 9 9 8"})
  void readOnlyViewHasTheSameEntriesThatARestartRecovers(String firsts) throws IOException {
    CrashDisk disk = new CrashDisk();
    RaftStorage storage = StorageFixture.bootstrap(disk);
    StorageFixture.saveBallot(storage, 9);
    StorageFixture.append(storage, Entries.batch(1, 1, 6, 10));
    List<EntryBatch> group = new ArrayList<>();
    for (String first : firsts.split(" ", -1)) {
      group.add(Entries.batch(Long.parseLong(first), 2 + group.size(), 2, 10));
    }
    StorageFixture.append(storage, group.toArray(EntryBatch[]::new));
    assertViewMatchesRecovery(disk.afterProcessCrash(), storage.identity());

    StorageFixture.idle(storage);
    assertViewMatchesRecovery(disk.afterProcessCrash(), storage.identity());
  }

  private static void assertViewMatchesRecovery(CrashDisk left, Identity owner) throws IOException {
    List<String> expected = StorageFixture.recovered(StorageFixture.resume(left.copy()));
    int operations = left.operations();
    CountingDisk disk = new CountingDisk(left);
    LogDirectory files =
        new LogDirectory(disk, StorageFixture.LOG, StorageOptions.defaults(), Runnable::run);
    files.read(owner, 0, 0, 9, EntryId.ZERO, 0);
    try (ReadOnlyLog view = files.view()) {
      assertThat(view.firstIndex()).isOne();
      assertThat(view.lastIndex()).isEqualTo(expected.size());
      for (int index = 1; index <= expected.size(); index++) {
        List<String> some = Entries.texts(view.read(index, 1 << 20));
        assertThat(some)
            .isNotEmpty()
            .isEqualTo(expected.subList(index - 1, index - 1 + some.size()));
      }
      assertThat(view.read(expected.size() + 1L, 1).isEmpty()).isTrue();
    }
    assertThat(disk.open()).isZero();
    assertThat(left.operations()).isEqualTo(operations);
  }
}
