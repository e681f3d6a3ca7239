package io.bowline.raft.testkit.disk;

import io.bowline.raft.testkit.engine.Prng;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A file on a [SimulatedDisk]. It stores the cached contents and, for each 512-byte sector that
/// differs on disk, the durable contents. Pages that only ever held zeros use no memory.
public final class SimulatedFile {
  public static final int SECTOR = 512;
  public static final int PAGE = 4096;
  private static final byte[] ZEROS = new byte[PAGE];
  private static final ByteBuffer ZERO_PAGE = ByteBuffer.wrap(ZEROS).asReadOnlyBuffer();

  /// A scratch page for each thread that runs simulations.
  private static final ThreadLocal<byte[]> CHUNK = ThreadLocal.withInitial(() -> new byte[PAGE]);

  /// One page of the file. Each mask has one bit for each of its eight sectors.
  private static final class Page {
    private final int number;
    private byte[] cache;

    /// Whether a copy of the file uses the same [#cache] array, which must then not change.
    private boolean isShared;

    /// The on-disk contents of the sectors that differ, or null if those are all zeros.
    private byte @Nullable [] disk;

    /// Bit mask of the sectors whose cached contents differ from those on disk. Their on-disk
    /// contents are kept in [#disk].
    private int differs;

    /// Bit mask of the modified sectors that the next fsync will write to disk.
    private int dirty;

    /// Bit mask of the modified sectors that an fsync in progress is writing to disk.
    private int inFlight;

    Page(int number, byte[] cache) {
      this.number = number;
      this.cache = cache;
    }

    byte[] writableCache() {
      if (isShared) {
        cache = cache.clone();
        isShared = false;
      }
      return cache;
    }

    /// Remembers a sector's cached contents as those on disk, before they are overwritten.
    void saveSector(int sector) {
      int at = sector * SECTOR;
      if (disk == null && Arrays.equals(cache, at, at + SECTOR, ZEROS, 0, SECTOR)) {
        return;
      }
      if (disk == null) {
        disk = new byte[PAGE];
      }
      System.arraycopy(cache, at, disk, at, SECTOR);
    }

    void markDurable(int sectors) {
      differs &= ~sectors;
      dirty &= ~sectors;
      inFlight &= ~sectors;
    }
  }

  private boolean watched = true;

  /// Sets whether writes to this file are reported to the disk's listener.
  void watched(boolean enabled) {
    watched = enabled;
  }

  boolean isWatched() {
    return watched;
  }

  /// An fsync in progress. It covers the sectors that were dirty when it was called.
  final class Fsync {
    private final List<Page> pages = new ArrayList<>();
    private final int[] sectors;
    private final long covered = size;

    private Fsync() {
      sectors = new int[unsyncedPages.size()];
      for (Page page : unsyncedPages) {
        page.inFlight |= page.dirty;
        page.dirty = 0;
        sectors[pages.size()] = page.inFlight;
        pages.add(page);
      }
    }

    /// Completes this fsync successfully, which makes its sectors and the file length durable.
    void succeed() {
      for (int i = 0; i < sectors.length; i++) {
        Page page = pages.get(i);
        page.markDurable(sectors[i] & page.inFlight);
      }
      unsyncedPages.removeIf(page -> page.differs == 0);
      diskSize = Math.max(diskSize, covered);
    }

    /// Fails this fsync as Linux does: its sectors are marked clean although they were not written,
    /// so a later fsync skips them (Rebello et al., ATC 2020).
    void fail() {
      for (int i = 0; i < sectors.length; i++) {
        pages.get(i).inFlight &= ~sectors[i];
      }
    }
  }

  private @Nullable Page[] pages = new Page[16];
  private final List<Page> unsyncedPages = new ArrayList<>();
  private long size;
  private long diskSize;

  /// The offset of a byte in a bad sector, or -1.
  private long unreadableAt = -1;

  /// Makes processes fail to read the byte at `offset` until they overwrite it; -1 ends that.
  public void makeUnreadable(long offset) {
    unreadableAt = offset;
  }

  boolean hasUnreadableByte(long position, int length) {
    return unreadableAt >= position && unreadableAt < position + length;
  }

  public long size() {
    return size;
  }

  /// Silently corrupts the file at `from`: XORs it with `bytes` if `flips` is set, and overwrites
  /// it otherwise.
  public void damage(long from, byte[] bytes, boolean flips) {
    for (int i = 0; i < bytes.length; i++) {
      int number = (int) ((from + i) / PAGE);
      Page page = pageAt(number);
      if (page == null && from + i < size) {
        page = newPage(number, new byte[PAGE]); // Zeros can be corrupted too.
      }
      if (page != null) {
        int at = (int) ((from + i) % PAGE);
        page.writableCache()[at] = (byte) (flips ? page.cache[at] ^ bytes[i] : bytes[i]);
      }
    }
  }

  /// Returns whether all bytes in `[from, to)` are durable.
  public boolean isOnDisk(long from, long to) {
    if (to > diskSize) {
      return false;
    }
    for (int number = (int) (from / PAGE); (long) number * PAGE < to; number++) {
      Page page = pageAt(number);
      if (page != null && page.differs != 0 && (page.differs & sectors(number, from, to)) != 0) {
        return false;
      }
    }
    return true;
  }

  private static int sectors(int number, long from, long to) {
    long begin = (long) number * PAGE;
    int first = (int) (Math.max(0, from - begin) / SECTOR);
    int last = (int) ((Math.min(PAGE, to - begin) - 1) / SECTOR);
    return (0xff << first) & (0xff >> (7 - last));
  }

  /// Returns a little-endian copy of up to `length` cached bytes.
  ByteBuffer bytes(long position, int length) {
    ByteBuffer copy = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
    read(copy, position);
    return copy.flip();
  }

  public int read(ByteBuffer target, long position) {
    int length = (int) Math.max(0, Math.min(target.remaining(), size - position));
    long at = position;
    int left = length;
    while (left > 0) {
      int from = (int) (at % PAGE);
      int count = Math.min(left, PAGE - from);
      Page page = pageAt((int) (at / PAGE));
      target.put(page == null ? ZEROS : page.cache, from, count);
      at += count;
      left -= count;
    }
    return length;
  }

  /// Returns whether the buffer is all zeros. Compares a page at a time to keep preallocation fast.
  static boolean isZero(ByteBuffer source) {
    if (source.hasRemaining() && source.get(source.position()) != 0) {
      return false;
    }
    for (int at = source.position(); at < source.limit(); at += PAGE) {
      int count = Math.min(PAGE, source.limit() - at);
      if (source.slice(at, count).mismatch(ZERO_PAGE.slice(0, count)) >= 0) {
        return false;
      }
    }
    return true;
  }

  /// Returns how many leading bytes of a write, in whole sectors, equal what the file already
  /// holds. Such bytes occur because a page-aligned append rewrites the existing start of its first
  /// page.
  int unchangedPrefixBytes(ByteBuffer source, long position) {
    if (position % SECTOR != 0) {
      return 0;
    }
    int alike = 0;
    while (source.remaining() - alike >= SECTOR && sectorEquals(source, alike, position + alike)) {
      alike += SECTOR;
    }
    return alike;
  }

  private boolean sectorEquals(ByteBuffer source, int from, long position) {
    if (position + SECTOR > size) {
      return false;
    }
    ByteBuffer sector = source.slice(source.position() + from, SECTOR);
    Page page = pageAt((int) (position / PAGE));
    return page == null // A page of zeros is not stored.
        ? isZero(sector)
        : sector.equals(ByteBuffer.wrap(page.cache, (int) (position % PAGE), SECTOR));
  }

  void write(ByteBuffer source, long position, Prng random) {
    if (!source.hasRemaining()) {
      return;
    }
    if (hasUnreadableByte(position, source.remaining())) {
      unreadableAt = -1;
    }
    byte[] chunk = CHUNK.get();
    long at = position;
    while (source.hasRemaining()) {
      int from = (int) (at % PAGE);
      int count = Math.min(source.remaining(), PAGE - from);
      source.get(chunk, 0, count);
      int number = (int) (at / PAGE);
      Page page = pageAt(number);
      if (page != null || !Arrays.equals(chunk, 0, count, ZEROS, 0, count)) {
        overwrite(
            page == null ? newPage(number, new byte[PAGE]) : page, from, chunk, count, random);
      }
      at += count;
    }
    size = Math.max(size, at);
  }

  private void overwrite(Page page, int from, byte[] chunk, int count, Prng random) {
    boolean wasUnsynced = page.differs != 0;
    for (int sector = from / SECTOR; sector <= (from + count - 1) / SECTOR; sector++) {
      int bit = 1 << sector;
      if (isUnchanged(page, sector, from, chunk, count)) {
        // Rewriting the same bytes makes a sector dirty again if a failed fsync left it unwritten.
        page.dirty |= page.differs & ~page.inFlight & bit;
        continue;
      }
      boolean early = (page.dirty & bit) != 0 && random.nextInt(4) == 0;
      if (early || (page.inFlight & bit) != 0) {
        page.markDurable(
            // Before the sector is overwritten, let its cached contents reach the disk. This
            // simulates background write-back, or an fsync in progress that includes the sector.
            bit);
      }
      if ((page.differs & bit) == 0) {
        page.saveSector(sector);
        page.differs |= bit;
      }
      page.dirty |= bit;
    }
    System.arraycopy(chunk, 0, page.writableCache(), from, count);
    if (!wasUnsynced && page.differs != 0) {
      unsyncedPages.add(page);
    }
  }

  private static boolean isUnchanged(Page page, int sector, int from, byte[] chunk, int count) {
    int begin = Math.max(from, sector * SECTOR);
    int end = Math.min(from + count, (sector + 1) * SECTOR);
    return Arrays.equals(page.cache, begin, end, chunk, begin - from, end - from);
  }

  private @Nullable Page pageAt(int number) {
    return number < pages.length ? pages[number] : null;
  }

  private Page newPage(int number, byte[] cache) {
    if (number >= pages.length) {
      pages = Arrays.copyOf(pages, Math.max(pages.length * 2, number + 1));
    }
    Page page = new Page(number, cache);
    pages[number] = page;
    return page;
  }

  Fsync beginFsync() {
    return new Fsync();
  }

  /// Discards the cache. Each unsynced sector, or each page if `atomicPages` is set, survives with
  /// probability `survival`. The other sectors of a page being written are corrupted with
  /// probability `corruption`.
  void powerCut(
      double survival, boolean atomicPages, double corruption, Prng random, DiskCounts counts) {
    long end = diskSize;
    if (size > diskSize && random.chance(survival)) {
      // A file's increased length can survive a power cut even if the appended data does not.
      end = size;
    }
    for (Page page : unsyncedPages) {
      int kept = drawSurvivingSectors(survival, atomicPages, random) & (page.dirty | page.inFlight);
      if (kept != 0) {
        int last = Integer.SIZE - Integer.numberOfLeadingZeros(kept);
        end = Math.max(end, Math.min(size, (long) page.number * PAGE + (long) last * SECTOR));
      }
      counts.sectorsKept += Integer.bitCount(kept & page.differs);
      counts.sectorsLost += Integer.bitCount(page.differs & ~kept);
      revert(page, page.differs & ~kept);
      if (corruption > 0 && (page.dirty | page.inFlight) != 0) {
        counts.sectorsCorrupted += corrupt(page, ~page.differs, corruption, random);
      }
      page.differs = 0;
      page.dirty = 0;
      page.inFlight = 0;
    }
    unsyncedPages.clear();
    counts.lengthsLost += end < size ? 1 : 0;
    size = end;
    diskSize = end;
  }

  private static int corrupt(Page page, int sectors, double chance, Prng random) {
    int count = 0;
    for (int sector = 0; sector < PAGE / SECTOR; sector++) {
      if ((sectors & (1 << sector)) != 0 && random.chance(chance)) {
        byte[] garbage = new byte[SECTOR];
        random.nextBytes(garbage);
        System.arraycopy(garbage, 0, page.writableCache(), sector * SECTOR, SECTOR);
        count++;
      }
    }
    return count;
  }

  private static int drawSurvivingSectors(double survival, boolean atomicPages, Prng random) {
    if (atomicPages) {
      return random.chance(survival) ? 0xff : 0;
    }
    int mask = 0;
    for (int sector = 0; sector < PAGE / SECTOR; sector++) {
      if (random.chance(survival)) {
        mask |= 1 << sector;
      }
    }
    return mask;
  }

  private static void revert(Page page, int sectors) {
    byte[] disk = page.disk == null ? ZEROS : page.disk;
    for (int sector = 0; sector < PAGE / SECTOR; sector++) {
      if ((sectors & (1 << sector)) != 0) {
        System.arraycopy(disk, sector * SECTOR, page.writableCache(), sector * SECTOR, SECTOR);
      }
    }
  }

  /// Simulates eviction of the page cache. Sectors that a failed fsync marked clean without writing
  /// them revert to their older contents on disk.
  void evict() {
    for (Page page : unsyncedPages) {
      int clean = page.differs & ~page.dirty & ~page.inFlight;
      revert(page, clean);
      page.differs &= ~clean;
    }
    unsyncedPages.removeIf(page -> page.differs == 0);
  }

  /// Returns a fully durable copy of the cached contents.
  SimulatedFile cachedCopy() {
    return copy(false);
  }

  /// Returns a copy of only the durable contents, as after a worst-case power cut.
  SimulatedFile durableCopy() {
    return copy(true);
  }

  private SimulatedFile copy(boolean asOnDisk) {
    SimulatedFile copy = new SimulatedFile();
    copy.pages = new Page[pages.length];
    copy.size = asOnDisk ? diskSize : size;
    copy.diskSize = copy.size;
    for (Page page : pages) {
      if (page != null) {
        Page pageCopy = copy.newPage(page.number, page.cache);
        page.isShared = true;
        pageCopy.isShared = true;
        pageCopy.disk = page.disk;
        revert(pageCopy, asOnDisk ? page.differs : 0);
        pageCopy.disk = null;
      }
    }
    return copy;
  }

  /// Returns whether the buffer holds a segment footer (docs/design/formats.md).
  static boolean isSeal(ByteBuffer source) {
    int at = source.position();
    return source.remaining() >= 4
        && source.remaining() <= PAGE
        && source.get(at) == 'S'
        && source.get(at + 1) == 'E'
        && source.get(at + 2) == 'A'
        && source.get(at + 3) == 'L';
  }
}
