package io.bowline.raft.disk;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// An in-memory disk with the failure model of docs/design/durability.md. Each file has durable
/// content and page cache content. A write changes the cache, and an fsync copies the dirty
/// 512-byte sectors to the disk. Directory entries are cached likewise. Mutating operations are
/// counted, so a test can inject a power cut before any of them.
public final class CrashDisk implements Disk {
  private static final int MAX_UNSYNCED = 12;
  public static final int SECTOR = 512;

  /// Thrown at a simulated power cut, to stop the code under test.
  public static final class PowerCut extends Error {
    private static final long serialVersionUID = 1L;

    private PowerCut() {}
  }

  /// A file sector or directory change that has not been fsynced.
  public record Unsynced(int inode, int sector, int change) {}

  private static final class Inode {
    private final int id;
    private byte[] cache = new byte[0];
    private byte[] disk = new byte[0];
    private final BitSet dirty = new BitSet();

    Inode(int id) {
      this.id = id;
    }

    Inode copy() {
      Inode copy = new Inode(id);
      copy.cache = cache.clone();
      copy.disk = disk.clone();
      copy.dirty.or(dirty);
      return copy;
    }

    boolean differs(int sector) {
      for (int i = sector * SECTOR; i < (sector + 1) * SECTOR; i++) {
        if (at(cache, i) != at(disk, i)) {
          return true;
        }
      }
      return false;
    }

    private static byte at(byte[] bytes, int i) {
      return i < bytes.length ? bytes[i] : 0;
    }

    void flushToDisk(int sector) {
      int from = sector * SECTOR;
      int to = Math.min(from + SECTOR, cache.length);
      if (to > from) {
        if (disk.length < to) {
          disk = Arrays.copyOf(disk, to);
        }
        System.arraycopy(cache, from, disk, from, to - from);
      }
    }
  }

  /// An atomic directory change, such as a rename. A null inode deletes the name.
  private record Change(Path directory, Map<Path, @Nullable Inode> names) {}

  private final Set<Path> directories = new HashSet<>();
  private final Map<Path, Inode> cached = new TreeMap<>();
  private final Map<Path, Inode> durable = new TreeMap<>();
  private final List<Change> changes = new ArrayList<>();
  private final Map<Path, String> locks = new TreeMap<>();
  private int operations;
  private int cutAt = Integer.MAX_VALUE;
  private int failForceIn = Integer.MAX_VALUE;
  private long capacity = Long.MAX_VALUE;
  private int reads;
  private int inodes;
  private int writeUnit = 1;
  private long written;

  /// Creates an empty disk with unlimited capacity.
  public CrashDisk() {}

  // ---- Test controls

  /// Returns the number of mutating operations so far.
  public synchronized int operations() {
    return operations;
  }

  /// Cuts the power before the given operation, counted from 0.
  public synchronized void cutBefore(int operation) {
    cutAt = operation;
  }

  /// Fails the given upcoming fsync (1 is the next). Its pages are marked clean but never reach the
  /// disk.
  public synchronized void failFsync(int which) {
    failForceIn = which;
  }

  /// Limits the total size of all files.
  public synchronized void limitTo(long bytes) {
    capacity = bytes;
  }

  @Override
  public long usableBytes(Path directory) {
    return capacity - used();
  }

  /// Sets the preferred write alignment, in bytes, that this disk's files report.
  public synchronized CrashDisk withWriteUnit(int bytes) {
    writeUnit = bytes;
    return this;
  }

  /// Returns the total size of all files.
  public synchronized long used() {
    return cached.values().stream().mapToLong(inode -> inode.cache.length).sum();
  }

  /// Returns the total bytes written, including overwrites.
  public synchronized long written() {
    return written;
  }

  public synchronized int reads() {
    return reads;
  }

  /// Returns the changes that a power cut could lose.
  public synchronized List<Unsynced> unsynced() {
    List<Unsynced> all = new ArrayList<>();
    for (Inode inode : inodes()) {
      inode.dirty.stream()
          .filter(inode::differs)
          .forEach(sector -> all.add(new Unsynced(inode.id, sector, -1)));
    }
    for (int i = 0; i < changes.size(); i++) {
      all.add(new Unsynced(-1, -1, i));
    }
    return all;
  }

  private Collection<Inode> inodes() {
    Map<Integer, Inode> byId = new TreeMap<>();
    durable.values().forEach(inode -> byId.put(inode.id, inode));
    for (Change change : changes) {
      for (Inode inode : change.names().values()) {
        if (inode != null) {
          byId.put(inode.id, inode);
        }
      }
    }
    return byId.values();
  }

  /// Returns the disk after a power cut in which only the given unsynced changes survive.
  public synchronized CrashDisk afterPowerCut(Set<Unsynced> surviving) {
    CrashDisk copy = copy();
    for (Inode inode : copy.inodes()) {
      for (Unsynced item : surviving) {
        if (item.inode() == inode.id) {
          inode.flushToDisk(item.sector());
        }
      }
    }
    for (int i = 0; i < copy.changes.size(); i++) {
      if (surviving.contains(new Unsynced(-1, -1, i))) {
        copy.apply(copy.changes.get(i), copy.durable);
      }
    }
    return copy.forgetCache();
  }

  /// Returns the disk after a power cut in which all unsynced changes survive, or none.
  public synchronized CrashDisk afterPowerCut(boolean survives) {
    return afterPowerCut(survives ? new HashSet<>(unsynced()) : Set.of());
  }

  private CrashDisk forgetCache() {
    changes.clear();
    cached.clear();
    cached.putAll(durable);
    for (Inode inode : cached.values()) {
      inode.cache = inode.disk.clone();
      inode.dirty.clear();
    }
    return restarted();
  }

  /// Returns the disk after a process crash, which preserves the page cache.
  public synchronized CrashDisk afterProcessCrash() {
    return copy().restarted();
  }

  private CrashDisk restarted() {
    locks.clear();
    cutAt = Integer.MAX_VALUE;
    failForceIn = Integer.MAX_VALUE;
    operations = 0;
    return this;
  }

  public synchronized CrashDisk copy() {
    CrashDisk copy = new CrashDisk();
    Map<Integer, Inode> copies = new TreeMap<>();
    copy.directories.addAll(directories);
    cached.forEach((path, inode) -> copy.cached.put(path, copied(copies, inode)));
    durable.forEach((path, inode) -> copy.durable.put(path, copied(copies, inode)));
    for (Change change : changes) {
      Map<Path, @Nullable Inode> names = new TreeMap<>();
      change
          .names()
          .forEach((path, inode) -> names.put(path, inode == null ? null : copied(copies, inode)));
      copy.changes.add(new Change(change.directory(), names));
    }
    copy.locks.putAll(locks);
    copy.operations = operations;
    copy.capacity = capacity;
    copy.inodes = inodes;
    copy.writeUnit = writeUnit;
    return copy;
  }

  private static Inode copied(Map<Integer, Inode> copies, Inode inode) {
    return copies.computeIfAbsent(inode.id, _ -> inode.copy());
  }

  /// Returns the file's content in the page cache.
  public synchronized byte[] content(Path file) {
    Inode inode = cached.get(file);
    if (inode == null) {
      throw new AssertionError("no " + file + " in " + cached.keySet());
    }
    return inode.cache;
  }

  /// Replaces a file's content in both the cache and the disk, to simulate corruption.
  public synchronized void overwrite(Path file, byte[] content) {
    Inode inode = new Inode(++inodes);
    inode.cache = content.clone();
    inode.disk = content.clone();
    cached.put(file, inode);
    durable.put(file, inode);
  }

  /// Deletes a file from both the cache and the disk.
  public synchronized void lose(Path file) {
    cached.remove(file);
    durable.remove(file);
  }

  public synchronized Set<Path> files() {
    return cached.keySet();
  }

  /// Returns every possible state after a crash: a process crash, and a power cut with each subset
  /// of unsynced changes.
  public List<CrashDisk> crashStates() {
    List<Unsynced> unsynced = unsynced();
    if (unsynced.size() > MAX_UNSYNCED) {
      throw new AssertionError(unsynced.size() + " unsynced changes have too many subsets");
    }
    List<CrashDisk> all = new ArrayList<>();
    all.add(afterProcessCrash());
    for (int subset = 0; subset < 1 << unsynced.size(); subset++) {
      Set<Unsynced> surviving = new HashSet<>();
      for (int i = 0; i < unsynced.size(); i++) {
        if ((subset & 1 << i) != 0) {
          surviving.add(unsynced.get(i));
        }
      }
      all.add(afterPowerCut(surviving));
    }
    return all;
  }

  /// Samples the states after a crash: a process crash, loss of all unsynced changes, and random
  /// subsets.
  public List<CrashDisk> sampleCrashStates(Random random, int mixtures) {
    List<Unsynced> unsynced = unsynced();
    List<CrashDisk> some = new ArrayList<>();
    some.add(afterProcessCrash());
    some.add(afterPowerCut(false));
    for (int i = 0; i < mixtures && !unsynced.isEmpty(); i++) {
      int share = 1 + random.nextInt(7);
      some.add(
          afterPowerCut(
              unsynced.stream()
                  .filter(_ -> random.nextInt(8) < share)
                  .collect(Collectors.toSet())));
    }
    return some;
  }

  // ---- Disk implementation

  private synchronized void countOperation() {
    if (operations >= cutAt) {
      throw new PowerCut();
    }
    operations++;
  }

  private synchronized void changeDirectory(Path directory, Map<Path, @Nullable Inode> names) {
    Change change = new Change(directory, names);
    apply(change, cached);
    changes.add(change);
  }

  private synchronized void apply(Change change, Map<Path, Inode> to) {
    change
        .names()
        .forEach((path, inode) -> {
          if (inode == null) {
            to.remove(path);
          } else {
            to.put(path, inode);
          }
        });
  }

  private static Path parent(Path file) {
    Path parent = file.getParent();
    if (parent == null) {
      throw new AssertionError(file + " has no parent");
    }
    return parent;
  }

  private synchronized Inode inode(Path file) throws IOException {
    Inode inode = cached.get(file);
    if (inode == null) {
      throw new NoSuchFileException(file.toString());
    }
    return inode;
  }

  @Override
  public synchronized void createDirectories(Path directory) {
    for (Path path = directory; path != null; path = path.getParent()) {
      directories.add(path);
    }
  }

  @Override
  public synchronized List<String> list(Path directory) {
    return Stream.concat(cached.keySet().stream(), directories.stream())
        .filter(path -> directory.equals(path.getParent()))
        .map(path -> String.valueOf(path.getFileName()))
        .sorted()
        .toList();
  }

  @Override
  public synchronized boolean exists(Path file) {
    return cached.containsKey(file) || directories.contains(file) || file.equals(file.getRoot());
  }

  @Override
  public synchronized DiskFile open(Path file) throws IOException {
    return new OpenFile(inode(file));
  }

  @Override
  public synchronized DiskFile create(Path file) throws IOException {
    countOperation();
    if (cached.containsKey(file)) {
      throw new FileAlreadyExistsException(file.toString());
    }
    Inode inode = new Inode(++inodes);
    changeDirectory(parent(file), Map.of(file, inode));
    return new OpenFile(inode);
  }

  @Override
  public synchronized void rename(Path from, Path to) throws IOException {
    countOperation();
    Map<Path, @Nullable Inode> names = new TreeMap<>();
    names.put(to, inode(from));
    names.put(from, null);
    changeDirectory(parent(to), names);
  }

  @Override
  public synchronized void delete(Path file) throws IOException {
    countOperation();
    if (list(file).isEmpty() && directories.remove(file)) {
      syncDirectory(file); // directories are created and deleted durably at once
      return;
    }
    inode(file);
    Map<Path, @Nullable Inode> names = new TreeMap<>();
    names.put(file, null);
    changeDirectory(parent(file), names);
  }

  @Override
  public synchronized void syncDirectory(Path directory) {
    countOperation();
    for (Change change : changes) {
      if (change.directory().equals(directory)) {
        apply(change, durable);
      }
    }
    changes.removeIf(change -> change.directory().equals(directory));
  }

  @Override
  public synchronized Closeable lock(Path file, String holder) throws IOException {
    String other = locks.putIfAbsent(file, holder);
    if (other != null) {
      throw new IOException(file + " is held by " + other);
    }
    return () -> locks.remove(file);
  }

  private final class OpenFile implements DiskFile {
    private final Inode inode;

    OpenFile(Inode inode) {
      this.inode = inode;
    }

    @Override
    public int writeUnit() {
      return writeUnit;
    }

    @Override
    public long roomToGrow() {
      return writeUnit == 1 ? -1 : capacity - used();
    }

    @Override
    public long size() {
      return inode.cache.length;
    }

    @Override
    public int read(ByteBuffer target, long position) {
      synchronized (CrashDisk.this) {
        reads++;
        int length = (int) Math.min(target.remaining(), inode.cache.length - position);
        if (length <= 0) {
          return 0;
        }
        target.put(inode.cache, (int) position, length);
        return length;
      }
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      synchronized (CrashDisk.this) {
        store(source, position);
      }
    }

    private void store(ByteBuffer source, long position) throws IOException {
      countOperation();
      int from = (int) position;
      int to = from + source.remaining();
      written += to - from;
      int growth = Math.max(0, to - inode.cache.length);
      if (used() + growth > capacity) {
        throw new IOException("No space left on device");
      }
      if (growth > 0) {
        inode.cache = Arrays.copyOf(inode.cache, to);
      }
      source.get(inode.cache, from, to - from);
      inode.dirty.set(from / SECTOR, Math.ceilDiv(to, SECTOR));
    }

    @Override
    public void force() throws IOException {
      synchronized (CrashDisk.this) {
        flushToDisk();
      }
    }

    private void flushToDisk() throws IOException {
      countOperation();
      if (--failForceIn == 0) {
        inode.dirty.clear();
        throw new IOException("Input/output error");
      }
      if (inode.disk.length < inode.cache.length) {
        inode.disk = Arrays.copyOf(inode.disk, inode.cache.length);
      }
      inode.dirty.stream().forEach(inode::flushToDisk);
      inode.dirty.clear();
    }

    @Override
    public void force(Completion done) {
      done.after(this::force);
    }

    @Override
    public void close() {}
  }
}
