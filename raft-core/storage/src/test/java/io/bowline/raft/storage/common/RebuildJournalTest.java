package io.bowline.raft.storage.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.FileDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RebuildJournalTest {
  @Test
  void rebuildCountsUntilItsRecordedEndHasPassed(@TempDir Path directory) throws Exception {
    RebuildJournal journal = new RebuildJournal(new FileDisk(), directory);
    journal.begin(List.of());
    journal.markReplaced();
    // This is how an older release leaves a finished rebuild.
    assertThat(journal.countSince(5_000)).isEqualTo(1);

    journal.recordEndTimes(1_000);
    journal.begin(List.of());
    journal.recordEndTimes(9_000);

    RebuildJournal reopened = new RebuildJournal(new FileDisk(), directory);
    assertThat(reopened.countSince(1_000)).isEqualTo(2);
    assertThat(reopened.countSince(1_001)).isEqualTo(1);
    assertThat(Files.readString(journal.root().resolve("1.done")))
        .matches("bowline rebuilt 1000\n[0-9a-f]{8}");
  }
}
