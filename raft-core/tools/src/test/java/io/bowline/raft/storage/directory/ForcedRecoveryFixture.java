package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.SMALL_PACKED;
import static io.bowline.raft.storage.directory.StorageFixture.append;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.snapshot.Snapshots;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;

/// The last surviving replica of a group, for recovery tests. It has entries 1 to 9 of term 3
/// (three per segment), commit index 5 and a vote in term 4.
final class ForcedRecoveryFixture {
  final CrashDisk disk = new CrashDisk();
  final Identity originalIdentity;
  final DisasterDrill drill = new DisasterDrill();

  ForcedRecoveryFixture() throws StorageException {
    try (RaftStorage storage = StorageFixture.bootstrap(disk, SMALL_PACKED)) {
      saveBallot(storage, 3);
      append(storage, 0, Entries.batch(1, 3, 3, 12_000));
      append(storage, 3, Entries.batch(4, 3, 3, 12_000));
      append(storage, 5, Entries.batch(7, 3, 3, 12_000));
      saveBallot(storage, 4);
      originalIdentity = storage.identity();
    }
  }

  void addSnapshot(long index) throws IOException {
    Snapshots.publish(Snapshots.on(disk), index, 10, 5000);
  }

  void flip(Path file, int at) {
    byte[] bytes = disk.content(file).clone();
    bytes[at] ^= 1;
    disk.overwrite(file, bytes);
  }

  String recover(CrashDisk on) throws IOException {
    return drill.run(on, DIRECTORY);
  }

  /// Asserts that the directory opens as a new single-member group whose log ends with `entry`.
  void assertRecovered(CrashDisk on, EntryId entry) throws StorageException {
    try (RaftStorage storage = StorageFixture.resume(on, SMALL_PACKED)) {
      Identity now = storage.identity();
      Peer self = new Peer(now.node(), now.incarnation());
      Membership record = Objects.requireNonNull(now.founding().record());
      assertThat(now.incarnation()).isNotEqualTo(originalIdentity.incarnation());
      assertThat(now.cluster()).isEqualTo(originalIdentity.cluster());
      assertThat(now.founding().isComplete()).isTrue();
      assertThat(record.members()).extracting(Member::peer).containsExactly(self);
      assertThat(storage.ballot()).isEqualTo(new Ballot(entry.term(), self));
      assertThat(storage.log().last()).isEqualTo(entry);
      EntryBatch last = storage.read(entry.index(), 1);
      assertThat(last.memberships().getFirst().membership().members()).isEqualTo(record.members());
      for (long index = storage.log().before().index() + 1; index < entry.index(); index++) {
        assertThat(storage.read(index, 1).termAt(index)).isLessThan(entry.term());
      }
    }
  }
}
