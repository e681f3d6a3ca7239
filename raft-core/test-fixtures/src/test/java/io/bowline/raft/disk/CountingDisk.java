package io.bowline.raft.disk;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// A disk that counts open files and can simulate a file descriptor limit.
public final class CountingDisk extends ForwardingDisk {
  private final AtomicInteger open = new AtomicInteger();
  private volatile int peakOpen;
  private volatile int limit = Integer.MAX_VALUE;

  public CountingDisk(Disk disk) {
    super(disk);
  }

  /// Sets the maximum number of open files.
  public void limitTo(int files) {
    limit = files;
  }

  public int open() {
    return open.get();
  }

  /// Returns the highest number of files that were open at once.
  public int peakOpen() {
    return peakOpen;
  }

  private void requireDescriptor(Path file) throws IOException {
    if (open.get() >= limit) {
      throw new FileSystemException(file.toString(), null, "Too many open files");
    }
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    requireDescriptor(file);
    return super.open(file);
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    requireDescriptor(file);
    return super.create(file);
  }

  @Override
  public void scan(List<Path> files, ScanVisitor visitor) throws IOException {
    for (Path file : files) {
      try (DiskFile open = open(file)) {
        visitor.visit(file, open);
      }
    }
  }

  @Override
  protected DiskFile wrap(DiskFile file) {
    peakOpen = Math.max(peakOpen, open.incrementAndGet());
    return new ForwardingDiskFile(file) {
      private boolean closed;

      @Override
      public void close() throws IOException {
        if (!closed) {
          closed = true;
          open.decrementAndGet();
        }
        super.close();
      }
    };
  }
}
