package io.bowline.raft.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/// A disk that runs a test's hooks before its operations. A hook fails an operation by throwing,
/// stalls it by blocking, or only counts it. Hooks run on the calling thread. Thread-safe.
public class InterceptingDisk extends ForwardingDisk {
  /// The operations that can be intercepted. `FORCE` covers both forms of a file's fsync.
  public enum Operation {
    LIST,
    OPEN,
    CREATE,
    RENAME,
    SYNC_DIRECTORY,
    READ,
    WRITE,
    FORCE
  }

  /// An operation that is about to run.
  ///
  /// @param path the directory, or the name under which the file was opened
  /// @param end the position after the last byte of a read or write, otherwise 0
  public record Call(Path path, long end) {}

  /// Runs before an operation. If it throws, the operation fails with that exception.
  public interface Hook {
    void run(Call call) throws IOException;
  }

  private record Registration(Set<Operation> operations, Hook hook) {}

  private final Disk disk;
  private final List<Registration> hooks = new CopyOnWriteArrayList<>();

  public InterceptingDisk(Disk disk) {
    super(disk);
    this.disk = disk;
  }

  /// Adds a hook for one operation, and returns this disk.
  public final InterceptingDisk before(Operation operation, Hook hook) {
    return before(Set.of(operation), hook);
  }

  /// Adds a hook for several operations, and returns this disk.
  public final InterceptingDisk before(Set<Operation> operations, Hook hook) {
    hooks.add(new Registration(operations, hook));
    return this;
  }

  private void intercept(Operation operation, Path path, long end) throws IOException {
    for (Registration registration : hooks) {
      if (registration.operations().contains(operation)) {
        registration.hook().run(new Call(path, end));
      }
    }
  }

  @Override
  public List<String> list(Path directory) throws IOException {
    intercept(Operation.LIST, directory, 0);
    return disk.list(directory);
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    intercept(Operation.OPEN, file, 0);
    return new InterceptingFile(file, disk.open(file));
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    intercept(Operation.CREATE, file, 0);
    return new InterceptingFile(file, disk.create(file));
  }

  @Override
  public void scan(List<Path> files, ScanVisitor visitor) throws IOException {
    disk.scan(files, (file, open) -> visitor.visit(file, new InterceptingFile(file, open)));
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    intercept(Operation.RENAME, from, 0);
    disk.rename(from, to);
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    intercept(Operation.SYNC_DIRECTORY, directory, 0);
    disk.syncDirectory(directory);
  }

  private final class InterceptingFile extends ForwardingDiskFile {
    private final Path path;

    InterceptingFile(Path path, DiskFile file) {
      super(file);
      this.path = path;
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      intercept(Operation.READ, path, position + target.remaining());
      return super.read(target, position);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      intercept(Operation.WRITE, path, position + source.remaining());
      super.write(source, position);
    }

    @Override
    public void force() throws IOException {
      intercept(Operation.FORCE, path, 0);
      super.force();
    }

    @Override
    public void force(Completion done) {
      try {
        intercept(Operation.FORCE, path, 0);
      } catch (IOException e) {
        done.completed(e);
        return;
      }
      super.force(done);
    }
  }
}
