package io.bowline.raft.systemtests;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDiskFile;
import io.bowline.raft.fixtures.ProcessCluster;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// A disk that buffers unsynced writes on the heap, so that killing the process loses them as a
/// power failure would. Data reaches the real file on fsync. Creations, renames and deletions reach
/// the real directory when that directory is synced.
final class PowerLossDisk implements Disk {
  /// An unsynced directory change. `from` is null for a creation, `to` for a deletion.
  private record Change(@Nullable Path from, @Nullable Path to, @Nullable Path staging) {}

  private final Disk disk;
  private final Path staging;
  private final Map<Path, CachedFile> cached = new HashMap<>(); // all state is guarded by this
  private final Set<Path> removed = new HashSet<>();
  private final List<Change> changes = new ArrayList<>();
  private int created;

  /// Creates the disk.
  ///
  /// @param staging holds new files until their directory is synced; leftovers from an earlier
  ///   process are deleted
  PowerLossDisk(Disk disk, Path staging) throws IOException {
    this.disk = disk;
    this.staging = staging;
    ProcessCluster.wipe(staging);
    disk.createDirectories(staging);
  }

  @Override
  public void createDirectories(Path directory) throws IOException {
    disk.createDirectories(directory);
  }

  @Override
  public synchronized List<String> list(Path directory) throws IOException {
    Set<String> names = new TreeSet<>(disk.list(directory));
    removed.stream()
        .filter(path -> isIn(path, directory))
        .forEach(path -> names.remove(name(path)));
    cached.keySet().stream()
        .filter(path -> isIn(path, directory))
        .forEach(path -> names.add(name(path)));
    return List.copyOf(names);
  }

  @Override
  public synchronized boolean exists(Path file) throws IOException {
    return cached.containsKey(file) || (!removed.contains(file) && disk.exists(file));
  }

  @Override
  public synchronized DiskFile open(Path file) throws IOException {
    CachedFile known = cached.get(file);
    if (known != null) {
      return known;
    }
    if (removed.contains(file)) {
      throw new NoSuchFileException(file.toString());
    }
    CachedFile opened = new CachedFile(disk.open(file));
    cached.put(file, opened);
    return opened;
  }

  @Override
  public synchronized DiskFile create(Path file) throws IOException {
    if (exists(file)) {
      throw new FileAlreadyExistsException(file.toString());
    }
    Path staged = staging.resolve(Integer.toString(created++));
    CachedFile made = new CachedFile(disk.create(staged));
    cached.put(file, made);
    removed.remove(file);
    changes.add(new Change(null, file, staged));
    return made;
  }

  @Override
  public synchronized void rename(Path from, Path to) throws IOException {
    if (!Objects.equals(from.getParent(), to.getParent())) {
      throw new IOException("a rename across directories is not modelled: " + from + " " + to);
    }
    open(from);
    cached.put(to, Objects.requireNonNull(cached.remove(from)));
    removed.add(from);
    removed.remove(to);
    changes.add(new Change(from, to, null));
  }

  @Override
  public synchronized void delete(Path file) throws IOException {
    if (!exists(file)) {
      throw new NoSuchFileException(file.toString());
    }
    cached.remove(file);
    removed.add(file);
    changes.add(new Change(file, null, null));
  }

  @Override
  public synchronized void syncDirectory(Path directory) throws IOException {
    List<Change> due =
        changes.stream().filter(change -> affectsDirectory(change, directory)).toList();
    // Apply the changes in order, so that a kill midway leaves a realistic partial state.
    for (Change change : due) {
      if (change.staging() != null && change.to() != null) {
        disk.rename(change.staging(), change.to());
      } else if (change.from() != null && change.to() != null) {
        disk.rename(change.from(), change.to());
      } else if (change.from() != null) {
        disk.delete(change.from());
      }
    }
    changes.removeAll(due);
    disk.syncDirectory(directory);
  }

  @Override
  public Closeable lock(Path file, String holder) throws IOException {
    return disk.lock(file, holder);
  }

  private static boolean affectsDirectory(Change change, Path directory) {
    Path path = change.to() != null ? change.to() : change.from();
    return path != null && isIn(path, directory);
  }

  private static boolean isIn(Path path, Path directory) {
    return directory.equals(path.getParent());
  }

  private static String name(Path path) {
    return String.valueOf(path.getFileName());
  }

  /// A file and its writes since the last fsync. Closing the file keeps those writes.
  private static final class CachedFile extends ForwardingDiskFile {
    /// A write that has not reached the real file yet.
    private record Write(long position, ByteBuffer bytes) {
      long end() {
        return position + bytes.capacity();
      }
    }

    private final DiskFile real;
    private final List<Write> unsynced = new ArrayList<>(); // guarded by this

    CachedFile(DiskFile real) {
      super(real);
      this.real = real;
    }

    @Override
    public synchronized long size() throws IOException {
      long size = real.size();
      for (Write write : unsynced) {
        size = Math.max(size, write.end());
      }
      return size;
    }

    @Override
    public synchronized int read(ByteBuffer target, long position) throws IOException {
      int start = target.position();
      int length = (int) Math.max(0, Math.min(target.remaining(), size() - position));
      int fromDisk = Math.max(0, real.read(target, position));
      for (int i = start + fromDisk; i < start + length; i++) {
        // The gap between the real end of the file and a buffered write reads as zeros.
        target.put(i, (byte) 0);
      }
      for (Write write : unsynced) {
        long from = Math.max(position, write.position());
        long to = Math.min(position + length, write.end());
        if (from < to) {
          target.put(
              start + (int) (from - position),
              write.bytes(),
              (int) (from - write.position()),
              (int) (to - from));
        }
      }
      target.position(start + length);
      return length;
    }

    @Override
    public synchronized void write(ByteBuffer source, long position) {
      ByteBuffer copy = ByteBuffer.allocate(source.remaining());
      copy.put(source).flip();
      unsynced.add(new Write(position, copy));
    }

    @Override
    public void force() throws IOException {
      writeBack();
      real.force();
    }

    @Override
    public void force(Completion done) {
      try {
        writeBack();
      } catch (IOException e) {
        done.completed(e);
        return;
      }
      real.force(done);
    }

    @Override
    public void close() {
      // As in a real page cache, buffered writes survive closing the file.
    }

    private synchronized void writeBack() throws IOException {
      for (Write write : unsynced) {
        real.write(write.bytes().duplicate(), write.position());
      }
      unsynced.clear();
    }
  }
}
