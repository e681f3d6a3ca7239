package io.bowline.raft.storage.snapshot;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.PeriodicSyncFile;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.protocol.SnapshotMeta;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;

/// The backup stream format: a header, a snapshot file and a checksum of both
/// (docs/design/formats.md). The extra checksum is needed because the snapshot's own checksums
/// exclude its padding.
public final class BackupFormat {
  // The magic number is ASCII "BOWBACK1", read as little-endian.
  private static final long MAGIC = 0x314b434142574f42L;
  private static final int VERSION = 1;

  /// The oldest backup format version that can be restored. Never raise it, because backups written
  /// by earlier releases must stay readable.
  private static final int MIN_VERSION = 1;

  private static final int HEADER_BYTES = 24;
  private static final int HEADER_CRC_AT = 20;
  private static final String TEMP = "backup.tmp";

  /// A backup's first bytes identify it, because they include its snapshot's random ID.
  public static final int HEAD_BYTES = HEADER_BYTES + SnapshotChunkHeader.HEADER_BYTES;

  private BackupFormat() {}

  /// Returns whether the backup of this snapshot begins with these [#HEAD_BYTES].
  public static boolean beginsWith(SnapshotReader snapshot, byte[] head) throws IOException {
    ByteBuffer expected = ByteBuffer.wrap(head, HEADER_BYTES, HEAD_BYTES - HEADER_BYTES);
    return snapshot.chunk(0).view().slice().limit(expected.remaining()).equals(expected);
  }

  /// Receives the bytes of a backup.
  @FunctionalInterface
  public interface Sink {
    /// Consumes the next bytes. The sink may keep the array.
    void write(byte[] bytes) throws IOException;
  }

  /// Writes a snapshot as a backup, verifying each chunk first. Returns the number of bytes
  /// written.
  public static long write(SnapshotReader snapshot, Sink sink) throws IOException {
    snapshot.requireFull();
    CRC32C crc = new CRC32C();
    byte[] first = new byte[HEADER_BYTES];
    ByteBuffer header =
        littleEndian(first).putLong(MAGIC).putInt(VERSION).putLong(snapshot.bytes());
    header.putInt(FieldCodec.checksum(header, 0, HEADER_CRC_AT, new CRC32C()));
    crc.update(first);
    sink.write(first);
    for (long offset = 0; offset < snapshot.bytes(); ) {
      ByteBuffer chunk = snapshot.chunk(offset).view();
      byte[] bytes = new byte[chunk.remaining()];
      chunk.get(bytes);
      crc.update(bytes);
      sink.write(bytes);
      offset += bytes.length;
    }
    sink.write(littleEndian(new byte[Integer.BYTES]).putInt((int) crc.getValue()).array());
    return HEADER_BYTES + snapshot.bytes() + Integer.BYTES;
  }

  /// Imports a backup as a snapshot of a new group, dropping its client sessions. Temporarily needs
  /// twice the backup's size on disk.
  ///
  /// @param directory the snapshot directory; the caller must clean it up after a failure
  /// @param newMetadata maps the backup's metadata to that of the new snapshot
  /// @throws IOException if the backup is corrupt or has a newer format
  public static SnapshotMeta adopt(
      InputStream backup, Disk disk, Path directory, UnaryOperator<SnapshotMeta> newMetadata)
      throws IOException {
    return adopt(backup, disk, directory, newMetadata, false);
  }

  /// Like [#adopt], but keeps the client sessions, so that later entries can be replayed.
  public static SnapshotMeta adoptWithSessions(
      DiskFile backup, Disk disk, Path directory, UnaryOperator<SnapshotMeta> newMetadata)
      throws IOException {
    return adopt(streamOf(backup), disk, directory, newMetadata, true);
  }

  private static SnapshotMeta adopt(
      InputStream backup,
      Disk disk,
      Path directory,
      UnaryOperator<SnapshotMeta> newMetadata,
      boolean keepsSessions)
      throws IOException {
    disk.createDirectories(directory);
    Path temp = directory.resolve(TEMP);
    SnapshotMeta meta;
    try (DiskFile copy = new PeriodicSyncFile(disk.create(temp))) {
      unpack(backup, copy::write);
      SnapshotReader reader = new SnapshotReader("the backup", copy, SnapshotPace.FREE, () -> {});
      meta = newMetadata.apply(reader.meta());
      try (SnapshotWriter writer =
          new SnapshotFiles(disk, directory, 0).create(meta, SnapshotPace.FREE)) {
        if (keepsSessions) {
          reader.sessions().transferTo(writer.sessions());
        }
        try (OutputStream state = writer.state(reader.compression())) {
          reader.state().transferTo(state);
        }
        reader.verify();
        writer.publish();
      }
    }
    disk.delete(temp);
    disk.syncDirectory(directory);
    return meta;
  }

  /// Verifies every checksum of a backup file without restoring it, and returns its metadata.
  ///
  /// @throws IOException if the backup is unreadable, corrupt or has a newer format
  public static SnapshotMeta verify(Disk disk, Path backup) throws IOException {
    try (DiskFile file = disk.open(backup)) {
      unpack(streamOf(file), (_, _) -> {});
      SnapshotReader reader = snapshotIn(file);
      reader.verify();
      return reader.meta();
    }
  }

  /// Checks only a backup's header, and that the file has the length that the header gives.
  public static void verifyLength(Disk disk, Path backup) throws IOException {
    try (DiskFile file = disk.open(backup)) {
      long snapshotBytes = length(littleEndian(readExactly(streamOf(file), HEADER_BYTES)));
      long expected = HEADER_BYTES + snapshotBytes + Integer.BYTES;
      if (file.size() != expected) {
        throw new StorageException("it has " + file.size() + " bytes instead of " + expected);
      }
    } catch (StorageException e) {
      throw new StorageException(backup + " is corrupt: " + e.getMessage(), e);
    }
  }

  /// Returns a reader of the snapshot inside a backup file, which the caller keeps open and closes.
  /// Call [#verify] first, because the reader checks only the chunks that it reads.
  ///
  /// @throws IOException if the snapshot's metadata is unreadable or corrupt
  public static SnapshotReader snapshotIn(DiskFile file) throws IOException {
    DiskFile snapshot =
        new ForwardingDiskFile(file) {
          @Override
          public long size() throws IOException {
            return file.size() - HEADER_BYTES - Integer.BYTES;
          }

          @Override
          public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, HEADER_BYTES + position);
          }
        };
    SnapshotReader reader = new SnapshotReader("the backup", snapshot, SnapshotPace.FREE, () -> {});
    reader.requireFull();
    return reader;
  }

  private static InputStream streamOf(DiskFile file) {
    return new InputStream() {
      private long position;

      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
      }

      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        int count = file.read(ByteBuffer.wrap(target, offset, length), position);
        position += count;
        return count == 0 && length > 0 ? -1 : count;
      }
    };
  }

  /// Receives the parts of the snapshot file inside a backup.
  private interface SnapshotSink {
    void write(ByteBuffer bytes, long offset) throws IOException;
  }

  private static void unpack(InputStream backup, SnapshotSink to) throws IOException {
    CRC32C crc = new CRC32C();
    byte[] header = readExactly(backup, HEADER_BYTES);
    crc.update(header);
    long length = length(littleEndian(header));
    for (long at = 0; at < length; ) {
      byte[] part =
          readExactly(backup, (int) Math.min(SnapshotChunkHeader.MAX_CHUNK_BYTES, length - at));
      crc.update(part);
      to.write(ByteBuffer.wrap(part), at);
      at += part.length;
    }
    if (littleEndian(readExactly(backup, Integer.BYTES)).getInt() != (int) crc.getValue()
        || backup.read() >= 0) {
      throw new StorageException("the backup fails its checksum: restore another copy of it");
    }
  }

  private static long length(ByteBuffer header) throws StorageException {
    if (header.getLong(0) != MAGIC
        || header.getInt(HEADER_CRC_AT)
            != FieldCodec.checksum(header, 0, HEADER_CRC_AT, new CRC32C())) {
      throw new StorageException(
          "the input is not a backup, or its header is damaged: use the output of "
              + "RaftAdmin.backup");
    }
    int version = header.getInt(Long.BYTES);
    if (version < MIN_VERSION || version > VERSION) {
      throw new StorageException(new NewerFormatException("a backup of version " + version));
    }
    return header.getLong(Long.BYTES + Integer.BYTES);
  }

  private static byte[] readExactly(InputStream backup, int count) throws IOException {
    byte[] bytes = backup.readNBytes(count);
    if (bytes.length < count) {
      throw new StorageException(
          "the backup is cut short: use a backup that completed with the outcome Written");
    }
    return bytes;
  }

  private static ByteBuffer littleEndian(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
