package io.bowline.raft.disk.internal;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Objects;

/// Decides whether a disk error is [retryable][StorageException#isRetryable] from the operation
/// that failed (durability.md rule D-e). Both storages access their disk through this class.
///
/// - A failed fsync is final, even if it reports a full disk. The kernel may have dropped the dirty
///   pages, so a second fsync could succeed without writing them.
/// - A failed write or file creation is retryable if the disk is out of free space, whatever the
///   error says. An error that itself reports a shortage stays retryable, because free space does
///   not reflect quotas or inodes.
///
/// As thread-safe as the underlying disk.
public final class ErrorClassifyingDisk extends ForwardingDisk {
  /// The disk counts as full when less than this margin is free. File systems need space for
  /// metadata, and reject writes before free space reaches zero.
  private static final long MIN_FREE_BYTES = 1 << 20;

  /// Wraps `disk`.
  public ErrorClassifyingDisk(Disk disk) {
    super(disk);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return new ClassifyingFile(file, super.open(file));
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    try {
      return new ClassifyingFile(file, super.create(file));
    } catch (IOException e) {
      throw writeFailed(file, 0, e);
    }
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    try {
      super.syncDirectory(directory);
    } catch (FileSystemException openFailed) {
      // This exception type means that the directory could not be opened. No fsync was issued, so
      // the error is not treated as a fatal fsync failure.
      throw openFailed;
    } catch (IOException e) {
      throw fsyncFailed(e);
    }
  }

  private static SyncFailedException fsyncFailed(IOException cause) {
    var failure = new SyncFailedException(Objects.toString(cause.getMessage(), cause.toString()));
    failure.initCause(cause);
    return failure;
  }

  private IOException writeFailed(Path file, long bytes, IOException error) {
    Path directory = file.getParent();
    if (directory == null || StorageException.isRetryable(error)) {
      return error;
    }
    try {
      long free = usableBytes(directory);
      return free >= bytes + MIN_FREE_BYTES
          ? error
          : StorageException.full(
              "cannot write " + file + ": only " + free + " bytes are free (" + error + ")");
    } catch (IOException _) {
      // The free space is unknown.
      return error;
    }
  }

  private final class ClassifyingFile extends ForwardingDiskFile {
    private final Path path;

    ClassifyingFile(Path path, DiskFile file) {
      super(file);
      this.path = path;
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      int bytes = source.remaining();
      try {
        super.write(source, position);
      } catch (IOException e) {
        throw writeFailed(path, bytes, e);
      }
    }

    @Override
    public void force() throws IOException {
      try {
        super.force();
      } catch (IOException e) {
        throw fsyncFailed(e);
      }
    }

    @Override
    public void force(Completion done) {
      super.force(error -> done.completed(error == null ? null : fsyncFailed(error)));
    }
  }
}
