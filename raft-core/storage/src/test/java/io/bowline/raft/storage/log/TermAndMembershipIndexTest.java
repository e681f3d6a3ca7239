package io.bowline.raft.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.LogShape;
import io.bowline.raft.protocol.TermRun;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Tests a log that starts after a snapshot, where only the ID and time of the preceding entry are
/// known.
class TermAndMembershipIndexTest {
  private static final EntryId BEFORE = new EntryId(7, 3);
  private static final long TIME_BEFORE = 50;

  private final TermAndMembershipIndex termIndex = new TermAndMembershipIndex(BEFORE, TIME_BEFORE);
  private final AppendValidator validator =
      new AppendValidator(
          termIndex, new EntryReader(new SparseLogIndex(), new SegmentFileCache(new FileDisk())));

  private static EntryBatch entry(long index, long term, long time) {
    return EntryBatch.builder(new EntryId(index, term), 1, 0, time)
        .add(EntryType.COMMAND, new byte[0])
        .build();
  }

  @Test
  void emptyLogEndsAtSnapshotEntry() {
    assertThat(termIndex.shape())
        .isEqualTo(new LogShape(BEFORE, List.of(), List.of(), TIME_BEFORE));
    assertThat(termIndex.termAt(7)).isEqualTo(3);
    assertThatThrownBy(() -> termIndex.termAt(6)).isInstanceOf(IndexOutOfBoundsException.class);
  }

  @Test
  void logStillStartsAfterTheSnapshotWhenItsFirstEntryIsOverwritten() {
    termIndex.append(entry(8, 3, 50));
    termIndex.append(entry(9, 4, 60));

    termIndex.append(entry(8, 5, 70));

    assertThat(termIndex.shape())
        .isEqualTo(new LogShape(BEFORE, List.of(new TermRun(5, 8, 8)), List.of(), 70));
  }

  @Test
  void firstEntryMustFollowSnapshotEntry() throws StorageException {
    validator.validate(List.of(entry(8, 3, TIME_BEFORE)));

    assertThatThrownBy(() -> validator.validate(List.of(entry(7, 3, TIME_BEFORE))))
        .hasMessageContaining("leaves a gap");
    assertThatThrownBy(() -> validator.validate(List.of(entry(8, 2, TIME_BEFORE))))
        .hasMessageContaining("decreases");
    assertThatThrownBy(() -> validator.validate(List.of(entry(8, 3, TIME_BEFORE - 1))))
        .hasMessageContaining("decreases");
  }
}
