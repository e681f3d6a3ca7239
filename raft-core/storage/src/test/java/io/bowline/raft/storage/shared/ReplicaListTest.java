package io.bowline.raft.storage.shared;

import static io.bowline.raft.storage.directory.StorageFixture.CLUSTER;
import static io.bowline.raft.storage.directory.StorageFixture.DIRECTORY;
import static io.bowline.raft.storage.directory.StorageFixture.IDENTITY;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static io.bowline.raft.storage.directory.StorageFixture.segment;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.InterceptingDisk;
import io.bowline.raft.disk.InterceptingDisk.Operation;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.shared.format.BlockHeader;
import io.bowline.raft.storage.shared.format.RecordKind;
import io.bowline.raft.storage.shared.format.SharedLogManifest;
import io.bowline.raft.storage.shared.offline.DamagedLogInventory;
import io.bowline.raft.storage.shared.offline.SharedLogInspection;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// Tests that the list of replicas is trusted exactly while it is complete.
class ReplicaListTest extends SharedLogTestBase {
  private static final Path LIST = DIRECTORY.resolve(ReplicaList.DIRECTORY);

  private final CrashDisk disk = new CrashDisk();

  /// Returns the inventory after a power cut and the loss of the first segment's contents.
  private DamagedLogInventory inventoryAfterDamage() throws IOException {
    CrashDisk damaged = disk.afterPowerCut(false);
    damaged.overwrite(segment(1), new byte[0]);
    return DamagedLogInventory.read(damaged, DIRECTORY, CLUSTER, NODE);
  }

  /// Returns a disk on which the list stays as it is, as it does under an older release.
  private Disk ignoringTheList() {
    return new ForwardingDisk(disk) {
      @Override
      public List<String> list(Path directory) throws IOException {
        return directory.equals(LIST) ? List.of() : super.list(directory);
      }

      @Override
      public DiskFile create(Path file) throws IOException {
        return (file.startsWith(LIST) ? new CrashDisk() : disk).create(file);
      }

      @Override
      public boolean exists(Path file) throws IOException {
        return !file.startsWith(LIST) && super.exists(file);
      }
    };
  }

  @Test
  void markersHaveTheDocumentedNamesAndFollowCreationAndDestruction() throws IOException {
    SharedLog log = open(disk, DIRECTORY);
    RaftStorage kept = createReplica(log, A);
    createReplica(log, B).close();
    log.destroy(B);

    long nonce = log.segments.manifest().starts().current().nonce();
    assertThat(disk.list(LIST))
        .containsExactlyInAnyOrder(
            kept.identity().incarnation() + "-a.replica", String.format("1-%016x.complete", nonce));
    assertThat(inventoryAfterDamage().isComplete()).isTrue();
    assertThat(inventoryAfterDamage().replicas().values()).containsExactly("group 'a'");
  }

  @Test
  void isDistrustedAfterAnOlderReleaseUntilTheNextStart() throws IOException {
    try (SharedLog log = open(disk, DIRECTORY)) {
      createReplica(log, A);
    }
    try (SharedLog older = open(ignoringTheList(), DIRECTORY)) {
      older.destroy(A);
      createReplica(older, B);
    }
    assertThat(inventoryAfterDamage().isComplete()).isFalse();

    open(disk, DIRECTORY);

    assertThat(inventoryAfterDamage().isComplete()).isTrue();
    assertThat(inventoryAfterDamage().replicas().values()).containsExactly("group 'b'");
  }

  @Test
  void inventoryWithoutAListCountsAReplicaWhoseOnlyBlockIsCorrupt() throws IOException {
    Incarnation hidden;
    try (SharedLog older = open(ignoringTheList(), DIRECTORY)) {
      Membership self = Membership.of(Member.voter(NODE, "host:1"));
      RaftStorage joining = older.storageProvider(A).join(CLUSTER, A, NODE, self, new Random(1));
      hidden = joining.identity().incarnation();
      createReplica(older, B);
    }
    byte[] bytes = disk.content(segment(1));
    bytes[BlockHeader.PAGE + BlockHeader.HEADER_BYTES + RecordKind.HEADER_BYTES] ^= 1;
    disk.overwrite(segment(1), bytes);

    DamagedLogInventory inventory = DamagedLogInventory.read(disk, DIRECTORY, CLUSTER, NODE);

    assertThat(inventory.replicas().values()).containsExactly("replica " + hidden, "group 'b'");
  }

  @Test
  void isTrustedIfTheManifestIsCorruptButKeepsItsNonce() throws IOException {
    try (SharedLog log = open(disk, DIRECTORY)) {
      createReplica(log, A);
    }
    byte[] manifest = disk.content(IDENTITY);
    manifest[manifest.length - 1] ^= 1;
    disk.overwrite(IDENTITY, manifest);
    byte[] bytes = disk.content(segment(1));
    bytes[BlockHeader.PAGE + BlockHeader.HEADER_BYTES + RecordKind.HEADER_BYTES] ^= 1;
    disk.overwrite(segment(1), bytes);

    DamagedLogInventory inventory = DamagedLogInventory.read(disk, DIRECTORY, CLUSTER, NODE);

    assertThat(inventory.isComplete()).isTrue();
    assertThat(inventory.replicas().values()).containsExactly("group 'a'");
  }

  @Test
  void staysCompleteIfAStartIsInterrupted() throws IOException {
    try (SharedLog log = open(disk, DIRECTORY)) {
      createReplica(log, A);
    }
    CrashDisk whole = disk.afterProcessCrash();
    open(whole, DIRECTORY);
    for (int cut = 0; cut < whole.operations(); cut++) {
      CrashDisk interrupted = disk.afterProcessCrash();
      interrupted.cutBefore(cut);
      assertThatThrownBy(() -> open(interrupted, DIRECTORY)).isInstanceOf(CrashDisk.PowerCut.class);
      CrashDisk after = interrupted.afterPowerCut(false);

      SharedLogManifest manifest = SharedLogManifest.read(after, DIRECTORY);
      assertThat(new ReplicaList(after, DIRECTORY).isCompleteFor(manifest)).isTrue();
    }
  }

  @Test
  void replicaOpensWithoutItsMarkerIfTheDiskIsFull() throws IOException {
    Disk full =
        new InterceptingDisk(disk)
            .before(
                Operation.CREATE,
                call -> {
                  if (call.path().toString().endsWith(".replica")) {
                    throw StorageException.full("no inode is free");
                  }
                });

    append(createReplica(open(full, DIRECTORY), A), 1, 1, 1, 10);

    assertThat(inventoryAfterDamage().isComplete()).isFalse();
  }

  @Test
  void startRefusesALogWhoseLostEndHeldAWholeReplica() throws IOException {
    append(createReplica(open(disk, DIRECTORY), A), 1, 1, 1, 10);
    CrashDisk damaged = disk.afterPowerCut(false);
    damaged.overwrite(segment(1), Arrays.copyOf(damaged.content(segment(1)), BlockHeader.PAGE));

    assertThatThrownBy(() -> open(damaged, DIRECTORY))
        .hasMessageContaining("has lost the records of group 'a'");
    assertThatThrownBy(() -> SharedLogInspection.open(damaged, DIRECTORY))
        .hasMessageContaining("has lost the records of group 'a'");
  }
}
