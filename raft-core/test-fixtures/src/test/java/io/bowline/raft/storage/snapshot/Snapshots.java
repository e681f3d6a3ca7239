package io.bowline.raft.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Membership;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.directory.StorageFixture;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Random;

/// Creates test snapshots whose content is derived from their index.
public final class Snapshots {
  public static final Path DIRECTORY = Path.of("/data/n1/snapshots");
  public static final SnapshotPace FREE = SnapshotPace.FREE;

  private Snapshots() {}

  public static SnapshotFiles on(Disk disk) throws IOException {
    SnapshotFiles files = new SnapshotFiles(disk, DIRECTORY, 0);
    files.settle();
    return files;
  }

  public static Path file(long index) {
    return DIRECTORY.resolve(String.format("%020d-%020d.snapshot", index, 3));
  }

  public static SnapshotMeta meta(long index) {
    Membership founding =
        StorageFixture.INITIAL
            .naming(StorageFixture.NODE, StorageFixture.SELF.incarnation())
            .naming(StorageFixture.OTHER.id(), StorageFixture.OTHER.incarnation());
    return new SnapshotMeta(
        new SnapshotId(0x1112131415161718L, index),
        new EntryId(index, 3),
        1000 * index,
        founding,
        new MembershipAt(new EntryId(1, 1), founding));
  }

  /// Like [#meta], in a group that may take metadata snapshots.
  public static SnapshotMeta metaAtLevel3(long index) {
    SnapshotMeta meta = meta(index);
    MembershipAt raised =
        new MembershipAt(meta.membership().id(), meta.founding().withFeatureLevel(3));
    return new SnapshotMeta(meta.id(), meta.last(), meta.replicatedTime(), meta.founding(), raised);
  }

  public static byte[] content(long seed, int length) {
    byte[] bytes = new byte[length];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  /// Publishes a snapshot with the given session and state sizes in bytes.
  public static void publish(SnapshotFiles files, long index, int sessions, int state)
      throws StorageException {
    try (SnapshotWriter writer = files.create(meta(index), FREE)) {
      write(writer.sessions(), content(index, sessions));
      write(writer.state(0), content(-index, state));
      writer.publish();
    } catch (IOException e) {
      throw StorageException.of("cannot write the test snapshot", e);
    }
  }

  private static void write(OutputStream out, byte[] bytes) throws IOException {
    int third = bytes.length / 3;
    out.write(bytes, 0, third);
    out.write(bytes, third, bytes.length - third);
  }

  /// Asserts that the snapshot contains exactly what [#publish] wrote.
  public static void assertIntact(SnapshotFiles files, EntryId last, int sessions, int state)
      throws IOException {
    try (SnapshotReader reader = files.open(last, FREE)) {
      assertThat(reader.meta()).isEqualTo(meta(last.index()));
      assertThat(reader.sessions().readAllBytes()).isEqualTo(content(last.index(), sessions));
      assertThat(reader.state().readAllBytes()).isEqualTo(content(-last.index(), state));
    }
  }
}
