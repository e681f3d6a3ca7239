package io.bowline.raft.storage.shared;

import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.Incarnation;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class DestroyJournalTest extends SharedLogTestBase {
  private final CrashDisk disk = new CrashDisk();

  /// Autopilot delays a repair after a restart only on a host that has destroyed a replica.
  @Test
  void countsAsUsedFromItsFirstEntryOnAlsoAfterAPowerCut() throws IOException {
    open(disk, DIRECTORY);
    DestroyJournal journal = new DestroyJournal(disk, DIRECTORY);
    assertThat(journal.wasEverUsed()).isFalse();
    assertThat(new DestroyJournal(disk, DIRECTORY).wasEverUsed()).isFalse();

    journal.begin(A, new Incarnation(1, 1));
    journal.remove(A);

    assertThat(journal.wasEverUsed()).isTrue();
    assertThat(new DestroyJournal(disk.afterPowerCut(false), DIRECTORY).wasEverUsed()).isTrue();
  }
}
