package io.bowline.raft.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// A disk that forwards every call to a delegate, including methods that later releases add. Extend
/// it to count, delay or alter calls. As thread-safe as the delegate.
public class ForwardingDisk implements Disk {
  private final Disk disk;

  /// Creates a forwarding disk.
  ///
  /// @param disk the delegate
  protected ForwardingDisk(Disk disk) {
    this.disk = disk;
  }

  /// Wraps each file that is opened or created. The default returns the file unchanged.
  ///
  /// @param file the delegate's file
  /// @return the file for the caller, usually a [ForwardingDiskFile]
  protected DiskFile wrap(DiskFile file) {
    return file;
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    disk.createDirectories(directory);
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    return disk.list(directory);
  }

  @Override
  public boolean exists(Path file) throws IOException {
    return disk.exists(file);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return wrap(disk.open(file));
  }

  @Override
  public void scan(List<Path> files, ScanVisitor visitor) throws IOException {
    disk.scan(files, (file, open) -> visitor.visit(file, wrap(open)));
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return wrap(disk.create(file));
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    disk.rename(from, to);
  }

  @Override
  public void delete(Path file) throws IOException {
    disk.delete(file);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    disk.syncDirectory(directory);
  }

  @Override
  public long usableBytes(Path directory) throws IOException {
    return disk.usableBytes(directory);
  }

  @Override
  public Closeable lock(Path file, String holder) throws IOException {
    return disk.lock(file, holder);
  }

  @Override
  public boolean isCopyOnWrite(Path directory) {
    return disk.isCopyOnWrite(directory);
  }

  @Override
  public boolean isSameMount(Path first, Path second) throws IOException {
    return disk.isSameMount(first, second);
  }
}
