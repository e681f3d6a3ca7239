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
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * The last surviving replica of a group, for recovery tests. It has entries 1 to 9 of term 3 (three
 * per segment), commit index 5 and a vote in term 4.
 */
final class ForcedRecoveryFixture {
  final CrashDisk disk = new CrashDisk();
  final Identity originalIdentity;
  final List<String> plans = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(19);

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

  static RecoveryWish options(boolean dropsTail, String givenUp, long applied) {
    RecoveryWish.Range range = givenUp.isEmpty() ? null : RecoveryWish.Range.parse(givenUp);
    return new RecoveryWish(
        dropsTail, range, applied, null, List.of(), "by a test", Set.of(), 0, null, false);
  }

  void addSnapshot(long index) throws IOException {
    Snapshots.publish(Snapshots.on(disk), index, 10, 5000);
  }

  void flip(Path file, int at) {
    byte[] bytes = disk.content(file).clone();
    bytes[at] ^= 1;
    disk.overwrite(file, bytes);
  }

  Recovery.Result recover(CrashDisk on, RecoveryWish options) throws IOException {
    return Recovery.recover(on, DIRECTORY, options, random, plans::add);
  }

  /**
   * Asserts that the directory opens as a new single-member group whose log ends with {@code
   * entry}.
   */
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
      assertThat(last.memberships().get(0).membership().members()).isEqualTo(record.members());
      for (long index = storage.log().before().index() + 1; index < entry.index(); index++) {
        assertThat(storage.read(index, 1).termAt(index)).isLessThan(entry.term());
      }
      byte[] audit = on.content(DIRECTORY.resolve("recovered-" + now.founding().id() + ".txt"));
      assertThat(new String(audit, StandardCharsets.UTF_8))
          .contains(originalIdentity.incarnation().toString(), now.incarnation().toString())
          .contains(
              String.valueOf(originalIdentity.founding().id()),
              "appends      " + entry,
              "by a test");
    }
  }
}
