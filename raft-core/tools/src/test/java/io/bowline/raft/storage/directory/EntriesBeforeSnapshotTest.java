package io.bowline.raft.storage.directory;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.saveBallot;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.shared.SharedLog;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that the offline commands keep the entries before a metadata snapshot, which are the only
/// copy of their writes once every database is lost.
class EntriesBeforeSnapshotTest {
  private static final Path SALVAGED = Path.of("/data/new");
  private static final GroupId GROUP = GroupId.of("a");

  private final HostFixture hosts = new HostFixture();
  private final CrashDisk disk = hosts.disk;

  @ParameterizedTest
  @CsvSource({
    "9, , 9", // the log ends at the snapshot
    "2, 2000, 6", // an entry after the snapshot is corrupt
    "6, 2000, 6", // the first entry after the snapshot is corrupt
    "5, 520, 5" // the lost block may have overwritten all entries after the commit index, 3
  })
  void recoveryReplaysALogFromIndexOneWithoutADatabase(
      long snapshot, @Nullable Integer corruptByte, int kept) throws IOException {
    ForcedRecoveryFixture survivor = new ForcedRecoveryFixture();
    try (RaftStorage storage = StorageFixture.resume(survivor.disk, StorageFixture.SMALL_PACKED)) {
      storeMetadataSnapshot(storage, new EntryId(snapshot, 3));
    }
    if (corruptByte != null) {
      survivor.flip(StorageFixture.segment(3), corruptByte);
    }

    survivor.recover(survivor.disk);

    survivor.assertRecovered(survivor.disk, new EntryId(kept + 1, 1_000_004));
    assertThat(StorageFixture.recovered(StorageFixture.resume(survivor.disk))).hasSize(kept + 1);
  }

  @Test
  void hostRecoveryAndRenewalKeepALogThatEndsAtItsSnapshot() throws IOException {
    hosts.create("a", 3);
    appendEach(2, 4, 3);
    storeMetadataSnapshot(replica(), new EntryId(4, 3));
    hosts.stop();

    HostRenewal.renew(disk, DIRECTORY, List.of(GROUP), hosts.random, _ -> {});
    recoverWithoutDatabase(DIRECTORY);

    assertThat(entries(DIRECTORY)).startsWith("1@3:10", "2@3:100", "3@3:100", "4@3:100");
  }

  @Test
  void hostRecoveryDiscardsALogThatConflictsWithItsSnapshot() throws IOException {
    hosts.create("a", 3);
    appendEach(2, 4, 3);
    saveBallot(replica(), 4);
    storeMetadataSnapshot(replica(), new EntryId(4, 4));
    hosts.stop();

    assertThat(hosts.drill.run(disk, DIRECTORY)).contains("REFUSED", "That log needs a database");
  }

  @Test
  void salvageKeepsALogFromIndexOne() throws IOException {
    hosts.create("a", 3);
    saveBallot(replica(), 4);
    appendEach(2, 6, 4);
    storeMetadataSnapshot(replica(), new EntryId(3, 4));

    assertThat(corruptAndSalvage("5@45@4")).contains("up to 4@4");

    recoverWithoutDatabase(SALVAGED);
    assertThat(entries(SALVAGED)).startsWith("1@3:10", "2@4:100", "3@4:100", "4@4:100");
  }

  @Test
  void salvageKeepsAnOlderFullSnapshotAndTheEntriesAfterIt() throws IOException {
    hosts.create("a", 3);
    appendEach(2, 7, 3);
    HostFixture.snapshot(replica(), 3);
    storeMetadataSnapshot(replica(), new EntryId(6, 3));

    corruptAndSalvage("2@32@3");

    recoverWithoutDatabase(SALVAGED);
    var recovered = HostFixture.stored(disk, SALVAGED, "a");
    assertThat(recovered.log().before()).isEqualTo(new EntryId(3, 3));
    Path copies = SALVAGED.resolve("snapshots/" + recovered.identity().incarnation());
    assertThat(new SnapshotFiles(disk, copies, 0).kept())
        .containsExactly(new EntryId(6, 3), new EntryId(3, 3));
  }

  @Test
  void salvageDoesNotKeepAnEarlierEntryThatALostBlockOverwrote() throws IOException {
    hosts.create("a", 3);
    appendEach(2, 2, 3);
    saveBallot(replica(), 4);
    appendEach(2, 6, 4);
    storeMetadataSnapshot(replica(), new EntryId(5, 4));

    corruptAndSalvage("2@42@4");

    assertThat(HostFixture.stored(disk, SALVAGED, "a").log().before()).isEqualTo(new EntryId(3, 4));
  }

  @Test
  void salvageJoinsTheEarlierTermsOfASoleVoter() throws IOException {
    hosts.create("a", 1);
    hosts.create("b", 1);
    saveBallot(replica(), 4);
    hosts.append("b", 1, Entries.batch(2, 3, 1, 100));
    appendEach(2, 3, 4);
    storeMetadataSnapshot(replica(), new EntryId(3, 4));

    corruptAndSalvage("2@32@3");

    assertThat(entries(SALVAGED)).startsWith("1@3:10", "2@4:100", "3@4:100");
  }

  private RaftStorage replica() {
    return hosts.replica("a", 1);
  }

  /// Writes one block for each entry.
  private void appendEach(long first, long last, long term) {
    for (long index = first; index <= last; index++) {
      hosts.append("a", 1, Entries.batch(index, term, 1, 100));
    }
  }

  private static void storeMetadataSnapshot(RaftStorage storage, EntryId last) throws IOException {
    Membership record = Objects.requireNonNull(storage.identity().founding().record());
    MembershipAt membership = new MembershipAt(EntryId.ZERO, record);
    SnapshotId id = new SnapshotId(1, last.index());
    Objects.requireNonNull(storage.snapshots())
        .publishMetadata(new SnapshotMeta(id, last, 1000, record, membership), false);
  }

  private String corruptAndSalvage(String text) throws IOException {
    hosts.stop();
    hosts.corrupt(1, text);
    return hosts.salvage(disk, SALVAGED);
  }

  private void recoverWithoutDatabase(Path directory) throws IOException {
    assertThat(hosts.drill.run(disk, directory)).contains("recovers a on n1");
  }

  private List<String> entries(Path directory) throws IOException {
    try (SharedLog log = hosts.open(disk, directory, 1)) {
      return StorageFixture.recovered(
          log.storageProvider(GROUP).resume(CLUSTER, GROUP, HostFixture.id(1), hosts.random));
    }
  }
}
