package io.bowline.raft.storage.common;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDisk;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.disk.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A disk that remembers its first failed read. The readers of damaged files take such a failure
/// for corruption, and may give up a whole log for it, although a copy of the disk would keep the
/// rest.
///
/// Not thread-safe.
public final class ReadErrorRecorder extends ForwardingDisk {
  private interface Read<T> {
    T get() throws IOException;
  }

  private @Nullable IOException first;

  public ReadErrorRecorder(Disk disk) {
    super(disk);
  }

  /// Throws the first error, with its file and remedy.
  public void requireNoError() throws IOException {
    if (first != null) {
      throw first;
    }
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return recording(directory, () -> super.list(directory));
  }

  @Override
  public boolean exists(Path file) throws IOException {
    return recording(file, () -> super.exists(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return new ForwardingDiskFile(recording(file, () -> super.open(file))) {
      @Override
      public int read(ByteBuffer target, long position) throws IOException {
        return recording(file, () -> super.read(target, position));
      }
    };
  }

  /// The delegate's scan would open the files without this disk.
  @Override
  public void scan(List<Path> files, ScanVisitor visitor) throws IOException {
    for (Path file : files) {
      try (DiskFile open = open(file)) {
        visitor.visit(file, open);
      }
    }
  }

  private <T> T recording(Path path, Read<T> read) throws IOException {
    try {
      return read.get();
    } catch (NoSuchFileException missing) {
      throw missing;
    } catch (IOException e) {
      ReadErrors.requireDamage(e);
      record(path, e);
      throw e;
    }
  }

  private void record(Path path, IOException error) {
    if (first == null) {
      String problem = path + " cannot be read (" + error.getMessage() + "). ";
      first = StorageException.unreadable(problem + ReadErrors.COPY_THE_DISK, error);
    }
  }
}
