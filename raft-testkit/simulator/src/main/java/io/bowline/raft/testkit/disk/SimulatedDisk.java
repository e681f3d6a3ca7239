package io.bowline.raft.testkit.disk;

import io.bowline.raft.disk.Disk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Prng;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// An in-memory disk with a page cache and injectable faults. Each process accesses it through its
/// own [#mount]. Not thread-safe.
///
/// # Fault model
///
/// - An aligned 512-byte sector is written atomically. Larger writes can be torn, and sectors can
///   reach the disk in any order.
/// - Writes go to the page cache, and write-back may persist any sector at any time. An fsync
///   covers everything written before it was called, once it completes.
/// - File creations, renames and deletions are cached until their directory is synced. Each is
///   atomic and survives a power cut independently of the others. Directories themselves are
///   created and deleted durably at once.
/// - A process crash releases locks and keeps both caches. Unsynced data stays unsynced, so a later
///   power cut can still lose it.
/// - A power cut keeps each unsynced sector, file length and directory change with a given
///   probability. Optionally, sectors survive only in whole 4096-byte pages, or other sectors of a
///   page being written are corrupted.
/// - A failed fsync leaves the new bytes in the cache, marked clean, and the old bytes on disk. A
///   later fsync does not write them. A process crash may then evict the cache, which brings the
///   old bytes back.
/// - A read may fail or return a wrong bit although the stored bytes are intact.
/// - A failed write may have written some of its leading sectors.
/// - A full disk rejects new files and file growth but accepts overwrites. When file handles run
///   out, only files that are already open can be used.
/// - A process can crash before or after any modification, or between two sectors of a write,
///   including during recovery ([ProcessDisk#arm]).
/// - Asynchronous fsyncs take a random time and can stall ([DiskTiming]). Stored bytes can be
///   corrupted silently ([SimulatedFile#damage]).
///
/// Files can ask for page-sized writes, as with direct I/O; see [#writeUnit(int)].
public final class SimulatedDisk {
  /// Decides when an asynchronous fsync completes and where its callback runs.
  public interface Scheduler {
    /// Runs `onDisk` when the fsync completes, then `onCaller` on the calling executor.
    void force(Runnable onDisk, Runnable onCaller);
  }

  /// Observes writes.
  public interface WriteListener {
    /// Called after data was written to the byte range `[from, to)` of the file. `bytes` is the
    /// size of the write from `from` on, including padding. The range is empty if the write changes
    /// nothing, or looks like preallocation or a segment footer. Only the listener can tell whether
    /// such a write continues an entry.
    void wrote(SimulatedFile file, long from, long to, long bytes);
  }

  /// Completes every fsync immediately.
  public static final Scheduler IMMEDIATE_FSYNC =
      (onDisk, onCaller) -> {
        onDisk.run();
        onCaller.run();
      };

  private record FailedWrite(SimulatedFile file, long position, int unchangedBytes) {}

  private final DiskCounts counts = new DiskCounts();
  private final Map<Path, SimulatedDirectory> directories = new TreeMap<>();
  private final Map<Path, String> locks = new TreeMap<>();
  private final Prng random;
  private final Scheduler scheduler;
  private int fsyncsToFail;
  private int writesToFail;
  private @Nullable FailedWrite lastFailedWrite;
  private WriteListener watch = (_, _, _, _) -> {};
  private Consumer<Path> beforeSnapshotPublished = _ -> {};
  private Predicate<Path> watched = _ -> true;
  private long failures;
  private double readErrorRate;
  private @Nullable String garbledName;
  private Consumer<Path> beforeRename = _ -> {};
  private boolean full;
  private long capacity = Long.MAX_VALUE;
  private boolean handlesExhausted;
  private boolean atomicPages;
  private int writeUnit = 1;

  /// Creates an empty disk with immediate fsyncs, for storage tests without a simulation.
  ///
  /// @param random decides which data survives a power cut or failed write
  public static SimulatedDisk standalone(Prng random) {
    return new SimulatedDisk(random, IMMEDIATE_FSYNC);
  }

  /// Creates a disk whose [Names#VOLUME] is mounted and empty.
  public SimulatedDisk(Prng random, Scheduler scheduler) {
    this.random = random;
    this.scheduler = scheduler;
    createDirectories(Names.VOLUME);
  }

  public DiskCounts counts() {
    return counts;
  }

  public void watch(Predicate<Path> files, WriteListener listener) {
    watched = files;
    watch = listener;
  }

  /// Returns whether the file's current name is certain to survive a power cut.
  public boolean hasDurableName(SimulatedFile file) {
    for (SimulatedDirectory directory : directories.values()) {
      if (directory.contains(file)) {
        return directory.hasDurableName(file);
      }
    }
    return false;
  }

  /// Makes the given number of upcoming file fsyncs fail.
  public void failFsyncs(int next) {
    fsyncsToFail = next;
  }

  /// Makes the given number of upcoming writes fail, possibly after writing some sectors.
  public void failWrites(int next) {
    writesToFail = next;
  }

  /// Makes each read fail with the given probability.
  public void failReads(double rate) {
    readErrorRate = rate;
  }

  public boolean failsReads() {
    return readErrorRate > 0;
  }

  /// Makes the next read of a file with this name return one wrong bit; null cancels that.
  public void garbleNextRead(@Nullable String fileName) {
    garbledName = fileName;
  }

  /// Sets the listener that receives the path of each local snapshot just before it is published.
  public void beforeSnapshotPublished(Consumer<Path> listener) {
    beforeSnapshotPublished = listener;
  }

  /// Sets the listener that receives the new path of each file that is about to be renamed.
  public void beforeRename(Consumer<Path> listener) {
    beforeRename = listener;
  }

  /// Sets whether the disk is full, in which case files cannot grow or be created.
  public void full(boolean isFull) {
    full = isFull;
  }

  /// Shrinks the volume until so many bytes are free; [Long#MAX_VALUE] removes the limit.
  public void leaveFree(long bytes) {
    capacity = bytes == Long.MAX_VALUE ? bytes : usedBytes() + bytes;
  }

  /// Returns the space within the volume's capacity, or [Long#MAX_VALUE] if it has none.
  long freeBytes() {
    return capacity == Long.MAX_VALUE ? capacity : Math.max(0, capacity - usedBytes());
  }

  /// A deletion frees its space at once, although a power cut could bring the file back.
  private long usedBytes() {
    return directories.values().stream().mapToLong(SimulatedDirectory::cachedBytes).sum();
  }

  private void requireSpace(SimulatedFile file, long end) throws IOException {
    failIfFull(end > file.size() && (full || end - file.size() > freeBytes()));
  }

  boolean isFull() {
    return full;
  }

  /// Sets whether file handles are exhausted, in which case files cannot be opened or created.
  public void setHandlesExhausted(boolean exhausted) {
    handlesExhausted = exhausted;
  }

  /// Returns the number of injected I/O errors. Any of them may halt a node or fail its startup.
  public long failures() {
    return failures;
  }

  /// Sets whether a power cut keeps or loses 4096-byte pages atomically.
  public void setAtomicPages(boolean atomic) {
    atomicPages = atomic;
  }

  /// Sets the preferred write size of files, to simulate direct I/O; see
  /// [io.bowline.raft.disk.DiskFile#writeUnit].
  public void writeUnit(int bytes) {
    writeUnit = bytes;
  }

  int writeUnit() {
    return writeUnit;
  }

  /// Returns a view of the disk for a new process.
  public ProcessDisk mount() {
    return new ProcessDisk(this);
  }

  /// Returns a new [#mount] as a plain [Disk], for callers that inject their own crashes.
  public Disk process() {
    return mount();
  }

  /// Simulates a process crash: file locks are released and unsynced data stays in the page cache.
  /// Cached data that a failed fsync never wrote may be lost.
  public void processCrash() {
    lastFailedWrite = null;
    locks.clear();
    if (failures > 0 && random.nextBoolean()) {
      files().forEach(SimulatedFile::evict);
      counts.evicted++;
    }
  }

  /// Simulates a power cut. Each unsynced sector and directory change survives with probability
  /// `survival`.
  public void powerCut(double survival) {
    powerCut(survival, 0);
  }

  /// Simulates a power cut during a read-modify-write. Unsynced data survives with probability
  /// `survival`, and each unmodified sector of a 4096-byte block being written is corrupted with
  /// probability `corruption`.
  public void powerCut(double survival, double corruption) {
    locks.clear();
    for (SimulatedFile file : files()) {
      file.powerCut(survival, atomicPages, corruption, random, counts);
    }
    for (SimulatedDirectory directory : directories.values()) {
      directory.powerCut(survival, random, counts);
    }
  }

  /// Returns the total size of all files, in bytes.
  public long bytes() {
    return files().stream().mapToLong(SimulatedFile::size).sum();
  }

  private Set<SimulatedFile> files() {
    // Use a linked set, because iteration order must be the same in every run of a seed.
    Set<SimulatedFile> files = new LinkedHashSet<>();
    for (SimulatedDirectory directory : directories.values()) {
      directory.addFilesTo(files);
    }
    return files;
  }

  /// Returns a copy with only the durable data, as after a worst-case power cut.
  public SimulatedDisk durableCopy(Prng copyRandom) {
    SimulatedDisk copy = new SimulatedDisk(copyRandom, IMMEDIATE_FSYNC);
    directories.forEach((path, directory) -> copy.directories.put(path, directory.durableCopy()));
    return copy;
  }

  /// Returns the durable bytes of the newest log segment under test; none if there is no segment.
  ByteBuffer newestDurableSegment() {
    SimulatedDisk copy = durableCopy(new Prng(0));
    Path log = Names.DIRECTORY.resolve("log");
    return copy.list(log).stream()
        .map(log::resolve)
        .filter(DiskLayout::isSegment)
        .max(Path::compareTo)
        .map(copy::find)
        .map(file -> file.bytes(0, Math.toIntExact(file.size())))
        .orElse(ByteBuffer.allocate(0));
  }

  /// Returns a copy that includes unsynced data, like a backup of a running machine.
  public SimulatedDisk cachedCopy(Prng copyRandom) {
    SimulatedDisk copy = new SimulatedDisk(copyRandom, IMMEDIATE_FSYNC);
    directories.forEach((path, directory) -> copy.directories.put(path, directory.cachedCopy()));
    return copy;
  }

  /// Replaces this disk's contents with those of `other`. The files are shared, not copied.
  public void replaceWith(SimulatedDisk other) {
    counts.replaced++;
    directories.clear();
    directories.putAll(other.directories);
    locks.clear();
  }

  /// Returns the file at `path`, or null if there is none.
  public @Nullable SimulatedFile fileAt(Path path) {
    return find(path);
  }

  // File operations, which a process reaches through its ProcessDisk.

  public void createDirectories(Path directory) {
    for (Path at = directory; at != null; at = at.getParent()) {
      directories.computeIfAbsent(at, _ -> new SimulatedDirectory());
    }
  }

  public List<String> list(Path directory) {
    SimulatedDirectory found = directories.get(directory);
    Set<String> names = new TreeSet<>();
    if (found != null) {
      names.addAll(found.names());
      for (Path other : directories.keySet()) {
        Path name = other.getFileName();
        if (name != null && directory.equals(other.getParent())) {
          names.add(name.toString());
        }
      }
    }
    return List.copyOf(names);
  }

  boolean exists(Path file) {
    return directories.containsKey(file) || find(file) != null;
  }

  SimulatedFile file(Path path) throws IOException {
    SimulatedFile file = find(path);
    if (file == null) {
      throw new NoSuchFileException(path.toString());
    }
    return file;
  }

  void requireHandle() throws IOException {
    if (handlesExhausted) {
      counts.fileHandleErrors++;
      failures++;
      throw new IOException("simulated: too many open files");
    }
  }

  SimulatedFile create(Path path) throws IOException {
    requireHandle();
    if (exists(path)) {
      throw new FileAlreadyExistsException(path.toString());
    }
    failIfFull(full);
    SimulatedFile file = new SimulatedFile();
    file.watched(watched.test(path));
    directoryOf(path).change(null, name(path), file);
    return file;
  }

  void rename(Path from, Path to) throws IOException {
    beforeRename.accept(to);
    if (from.endsWith(SnapshotStepTracker.OWN)) {
      beforeSnapshotPublished.accept(to);
    }
    if (!directoryOf(from).equals(directoryOf(to))) {
      directoryOf(from).moveTo(directoryOf(to), name(from), name(to), file(from));
      return;
    }
    directoryOf(to).change(name(from), name(to), file(from));
  }

  void delete(Path path) throws IOException {
    if (directories.containsKey(path)) {
      if (!list(path).isEmpty()) {
        throw new IOException("cannot delete " + path + ": the directory is not empty");
      }
      directories.remove(path).sync();
      return;
    }
    directoryOf(path).change(name(path), null, file(path));
  }

  void syncDirectory(Path path) throws IOException {
    SimulatedDirectory directory = directories.get(path);
    if (directory == null) {
      throw new NoSuchFileException(path.toString());
    }
    directory.sync();
  }

  void lock(Path file, String holder) throws IOException {
    String other = locks.putIfAbsent(file, holder);
    if (other != null) {
      throw new IOException(file + " is held by " + other);
    }
    if (find(file) == null) {
      directoryOf(file).change(null, name(file), new SimulatedFile());
    }
  }

  void unlock(Path file) {
    locks.remove(file);
  }

  Prng random() {
    return random;
  }

  int read(Path path, SimulatedFile file, ByteBuffer target, long position) throws IOException {
    if (file.hasUnreadableByte(position, target.remaining())) {
      throw new IOException("simulated: bad sector");
    }
    if (readErrorRate > 0 && random.chance(readErrorRate)) {
      failures++;
      throw new IOException("simulated: input/output error");
    }
    int count = file.read(target, position);
    if (garbledName != null && count > 0 && path.endsWith(garbledName)) {
      garbledName = null;
      int last = target.position() - 1;
      target.put(last, (byte) (target.get(last) ^ 1));
    }
    return count;
  }

  void write(SimulatedFile file, ByteBuffer source, long position) throws IOException {
    requireSpace(file, position + source.remaining());
    int known = file.unchangedPrefixBytes(source, position);
    FailedWrite failed = lastFailedWrite;
    if (failed != null && failed.file() == file) {
      // A retry must report the bytes that its failed attempt left in the page cache.
      known = failed.position() == position ? Math.min(known, failed.unchangedBytes()) : known;
      lastFailedWrite = null;
    }
    if (writesToFail > 0) {
      lastFailedWrite = new FailedWrite(file, position, known);
      writesToFail--;
      failures++;
      int some = random.nextInt(source.remaining() / SimulatedFile.SECTOR + 1);
      file.write(source.slice().limit(some * SimulatedFile.SECTOR), position, random);
      throw new IOException("simulated: input/output error");
    }
    ByteBuffer added = source.slice(source.position() + known, source.remaining() - known);
    boolean seals = SimulatedFile.isSeal(added);
    boolean hasContent = added.hasRemaining() && !seals && !SimulatedFile.isZero(added);
    counts.seals += seals ? 1 : 0;
    file.write(source, position, random);
    if (file.isWatched()) {
      long from = position + known;
      watch.wrote(file, from, hasContent ? from + contentLength(added) : from, added.remaining());
    }
  }

  /// Returns the length of a write without the all-zero sectors that pad it to a whole page. The
  /// padding is not content, because the next write overwrites it.
  private int contentLength(ByteBuffer added) {
    int end = added.remaining();
    while (writeUnit > 1
        && end > SimulatedFile.SECTOR
        && SimulatedFile.isZero(added.slice(end - SimulatedFile.SECTOR, SimulatedFile.SECTOR))) {
      end -= SimulatedFile.SECTOR;
    }
    return end;
  }

  /// Performs a write interrupted by a crash. The listener is not notified, even if all bytes were
  /// written.
  void writeTorn(SimulatedFile file, ByteBuffer source, long position) throws IOException {
    requireSpace(file, position + source.remaining());
    file.write(source, position, random);
  }

  private void failIfFull(boolean lacking) throws IOException {
    if (lacking) {
      counts.diskFullErrors++;
      failures++;
      throw new IOException("simulated: no space left on device");
    }
  }

  boolean nextFsyncFails() {
    if (fsyncsToFail == 0) {
      return false;
    }
    fsyncsToFail--;
    failures++;
    return true;
  }

  Scheduler scheduler() {
    return scheduler;
  }

  private @Nullable SimulatedFile find(Path path) {
    Path parent = path.getParent();
    SimulatedDirectory directory = parent == null ? null : directories.get(parent);
    return directory == null ? null : directory.get(name(path));
  }

  private SimulatedDirectory directoryOf(Path path) throws IOException {
    Path parent = path.getParent();
    SimulatedDirectory directory = parent == null ? null : directories.get(parent);
    if (directory == null) {
      throw new NoSuchFileException("the directory of " + path + " does not exist");
    }
    return directory;
  }

  private static String name(Path path) {
    Path name = path.getFileName();
    if (name == null) {
      throw new IllegalArgumentException(path + " has no name: a file path is required");
    }
    return name.toString();
  }
}
