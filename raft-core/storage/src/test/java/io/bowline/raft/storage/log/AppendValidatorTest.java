package io.bowline.raft.storage.log;

import static io.bowline.raft.storage.directory.StorageFixture.INITIAL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.directory.Entries;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class AppendValidatorTest {
  @Test
  void overwriteOfTheFirstEntryMayNotPrecedeTheSnapshotsTime() throws IOException {
    RaftStorage storage = StorageFixture.bootstrap(new CrashDisk());
    SnapshotMeta snapshot =
        new SnapshotMeta(
            new SnapshotId(1, 1),
            new EntryId(5, 1),
            5_000,
            INITIAL,
            new EntryBatch.MembershipAt(EntryId.ZERO, INITIAL));
    StorageFixture.saveBallot(storage, 3);
    storage.resetAfter(snapshot, failure -> assertThat(failure).isNull());
    StorageFixture.append(storage, Entries.batch(6, 2, 1, 10));
    EntryBatch early =
        EntryBatch.builder(new EntryId(6, 3), 1, 0, 4_999)
            .add(EntryType.NO_OP, new byte[0])
            .build();

    assertThatThrownBy(() -> StorageFixture.tryAppend(storage, early))
        .hasMessageContaining("decreases");
  }
}
