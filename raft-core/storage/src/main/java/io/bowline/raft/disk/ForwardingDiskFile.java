package io.bowline.raft.disk;

import java.io.IOException;
import java.nio.ByteBuffer;

/// A file that forwards every call to a delegate. The two `force` methods are forwarded separately,
/// so override both to intercept fsyncs.
public class ForwardingDiskFile implements DiskFile {
  private final DiskFile file;

  /// Creates a forwarding file.
  ///
  /// @param file the delegate
  protected ForwardingDiskFile(DiskFile file) {
    this.file = file;
  }

  @Override
  public long size() throws IOException {
    return file.size();
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    return file.read(target, position);
  }

  /// Returns the delegate's preferred write alignment in bytes. A subclass can return 1, so that
  /// callers stop aligning writes and these use the page cache instead of direct I/O.
  @Override
  public int writeUnit() {
    return file.writeUnit();
  }

  @Override
  public long roomToGrow() throws IOException {
    return file.roomToGrow();
  }

  @Override
  public void claim() throws IOException {
    file.claim();
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    file.write(source, position);
  }

  @Override
  public void force() throws IOException {
    file.force();
  }

  @Override
  public void force(Completion done) {
    file.force(done);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
