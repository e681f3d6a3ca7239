package io.bowline.raft.storage.group;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FieldCodec;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Stores the term and vote. The file has two fixed-size records (slots) that saves alternate
/// between, so a crash during a save cannot destroy the latest saved value. A second file mirrors
/// the first to survive corruption (durability.md rule F5). A save completes after the slot and
/// then its copy have been fsynced. Owned by the log stage, which performs the node's disk writes.
public final class TermVoteFile implements AutoCloseable {
  public static final String NAME = "ballot";
  public static final String COPY = "ballot.copy";

  private final DiskFile file;
  private final DiskFile copy;
  private final List<FileCheck> checks;
  private TermVoteSlot newest;

  private TermVoteFile(Path directory, DiskFile file, DiskFile copy, TermVoteSlot newest) {
    this.checks =
        List.of(
            new FileCheck(directory.resolve(NAME), file),
            new FileCheck(directory.resolve(COPY), copy));
    this.file = file;
    this.copy = copy;
    this.newest = newest;
  }

  /// Repeats a write until there is space, which even an overwrite needs under copy-on-write.
  interface WriteRunner {
    void run(Completion.Action write, Completion done);
  }

  /// The two term and vote records (slots) that saves alternate between, as read from disk.
  public record Slots(TermVoteSlot even, TermVoteSlot odd) {
    public TermVoteSlot newest() {
      return even.sequence() > odd.sequence() ? even : odd;
    }
  }

  /// Creates the term and vote file and its mirror. Both records (slots) in each file are written
  /// now, so that an empty one always indicates corruption.
  public static void create(
      Disk disk, Path directory, Identity owner, Ballot ballot, LogRecoveryHints hints)
      throws IOException {
    TermVoteSlot even = new TermVoteSlot(0, owner.cluster(), owner.incarnation(), ballot, hints);
    TermVoteSlot odd = new TermVoteSlot(1, owner.cluster(), owner.incarnation(), ballot, hints);
    WholeFile.write(disk, directory.resolve(NAME), bytes(even, odd));
    WholeFile.write(disk, directory.resolve(COPY), bytes(even, odd));
  }

  private static byte[] bytes(TermVoteSlot even, TermVoteSlot odd) {
    return ByteBuffer.allocate(2 * TermVoteSlot.BLOCK_BYTES)
        .put(even.encode())
        .put(odd.encode())
        .array();
  }

  /// Reads the two term and vote records (slots) that saves alternate between.
  ///
  /// @throws StorageException if a slot is corrupt in both the main file and its mirror. The slot
  ///   may have held the latest vote, so the node must not start with an older term or vote
  ///   (durability.md rule D-d)
  public static Slots readSlots(Disk disk, Path directory, Identity identity) throws IOException {
    Path name = directory.resolve(NAME);
    Path copyName = directory.resolve(COPY);
    TermVoteSlot[] found = new TermVoteSlot[2];
    for (int slotIndex = 0; slotIndex < found.length; slotIndex++) {
      TermVoteSlot slot =
          newer(read(disk, name, slotIndex, identity), read(disk, copyName, slotIndex, identity));
      if (slot == null) {
        String problem = describeLostSlot(name, slotIndex);
        throw disk.exists(name) || disk.exists(copyName)
            ? StorageException.corrupt(problem)
            : new StorageException(problem);
      }
      found[slotIndex] = slot;
    }
    return new Slots(found[0], found[1]);
  }

  /// Opens and locks the term and vote file and its mirror. They are never replaced, so these locks
  /// exclude a second process even if someone deleted the directory's LOCK file. If one of the two
  /// is missing, it is recreated (durability.md rule F7) after the other has been locked.
  static TermVoteFile open(Disk disk, Path directory, Slots found) throws IOException {
    Path name = directory.resolve(NAME);
    Path copyName = directory.resolve(COPY);
    DiskFile[] open = new DiskFile[2];
    boolean opened = false;
    try {
      boolean hasName = disk.exists(name);
      open[hasName ? 0 : 1] = openLocked(disk, hasName ? name : copyName);
      open[hasName ? 1 : 0] =
          openLocked(disk, recreateIfMissing(disk, hasName ? copyName : name, found));
      opened = true;
      return new TermVoteFile(directory, open[0], open[1], found.newest());
    } finally {
      for (int i = 0; !opened && i < open.length; i++) {
        if (open[i] != null) {
          open[i].close();
        }
      }
    }
  }

  /// Throws if a process has locked the term and vote files. This detects a running node even if
  /// someone deleted the directory's LOCK file.
  public static void requireUnlocked(Disk disk, Path directory) throws IOException {
    for (String name : List.of(NAME, COPY)) {
      if (disk.exists(directory.resolve(name))) {
        openLocked(disk, directory.resolve(name)).close();
      }
    }
  }

  private static DiskFile openLocked(Disk disk, Path file) throws IOException {
    DiskFile open = disk.open(file);
    boolean claimed = false;
    try {
      open.claim();
      claimed = true;
      return open;
    } finally {
      if (!claimed) {
        open.close();
      }
    }
  }

  private static Path recreateIfMissing(Disk disk, Path file, Slots found) throws IOException {
    if (!disk.exists(file)) {
      Path temp = file.resolveSibling(file.getFileName() + ".tmp");
      WholeFile.write(disk, temp, bytes(found.even(), found.odd()));
      WholeFile.publish(disk, temp, file);
    }
    return file;
  }

  private static @Nullable TermVoteSlot read(Disk disk, Path name, int slotIndex, Identity identity)
      throws IOException {
    if (!disk.exists(name)) {
      return null;
    }
    ByteBuffer block = FieldCodec.buffer(TermVoteSlot.BLOCK_BYTES);
    try (DiskFile file = disk.open(name)) {
      file.read(block, (long) slotIndex * TermVoteSlot.BLOCK_BYTES);
    }
    block.flip();
    TermVoteSlot slot = TermVoteSlot.decode(name, block, slotIndex);
    if (slot != null
        && !(slot.cluster().equals(identity.cluster())
            && slot.incarnation().equals(identity.incarnation()))) {
      throw new StorageException(
          name
              + " belongs to cluster '"
              + slot.cluster()
              + "' and incarnation "
              + slot.incarnation()
              + ", but the identity file has '"
              + identity.cluster()
              + "' and "
              + identity.incarnation()
              + ": files of two directories were mixed. "
              + StorageException.WAYS_OUT);
    }
    return slot;
  }

  private static @Nullable TermVoteSlot newer(@Nullable TermVoteSlot a, @Nullable TermVoteSlot b) {
    if (a == null || b == null) {
      return a == null ? b : a;
    }
    return a.sequence() >= b.sequence() ? a : b;
  }

  /// Returns the incarnation in the first intact slot, or null if no slot is intact.
  static @Nullable Incarnation findIncarnation(Disk disk, Path directory) throws IOException {
    for (String name : List.of(NAME, COPY)) {
      Path path = directory.resolve(name);
      for (int slotIndex = 0; slotIndex < 2 && disk.exists(path); slotIndex++) {
        ByteBuffer block = FieldCodec.buffer(TermVoteSlot.BLOCK_BYTES);
        try (DiskFile file = disk.open(path)) {
          file.read(block, (long) slotIndex * TermVoteSlot.BLOCK_BYTES);
        }
        TermVoteSlot slot = TermVoteSlot.decode(path, block.flip(), slotIndex);
        if (slot != null) {
          return slot.incarnation();
        }
      }
    }
    return null;
  }

  private static String describeLostSlot(Path name, int slotIndex) {
    return name
        + ": slot "
        + slotIndex
        + " at byte "
        + slotIndex * TermVoteSlot.BLOCK_BYTES
        + " is unreadable, and in "
        + COPY
        + " too: it may have held this node's newest vote, so the node is fenced and does not"
        + " start. "
        + StorageException.WAYS_OUT;
  }

  Ballot ballot() {
    return newest.ballot();
  }

  LogRecoveryHints hints() {
    return newest.hints();
  }

  /// Saves the term and vote over the older of the two stored records. Writes and fsyncs the main
  /// file first, then its mirror. Known corrupt slots are repaired before that, because the save
  /// may overwrite the only intact copy of one. A save that failed for lack of space can be
  /// repeated.
  void save(Ballot ballot, LogRecoveryHints hints, WriteRunner runner, Completion done) {
    runner.run(
        this::repairCorruptSlots,
        failure -> {
          if (failure == null) {
            writeBothFiles(next(ballot, hints), runner, done);
          } else {
            done.completed(failure);
          }
        });
  }

  private void writeBothFiles(TermVoteSlot next, WriteRunner runner, Completion done) {
    ByteBuffer bytes = next.encode();
    write(
        runner,
        file,
        bytes,
        next.slotIndex(),
        failure -> {
          if (failure != null) {
            done.completed(failure);
            return;
          }
          // Write the mirror file only after the main file is fsynced, so that a crash cannot
          // leave both half written (durability.md rule F5).
          write(
              runner,
              copy,
              bytes.rewind(),
              next.slotIndex(),
              copyFailure -> {
                if (copyFailure == null) {
                  newest = next;
                } else {
                  checks.get(1).slotToRepair = next.slotIndex(); // the write may have torn it
                }
                done.completed(copyFailure);
              });
        });
  }

  private void write(
      WriteRunner runner, DiskFile to, ByteBuffer bytes, int slotIndex, Completion done) {
    runner.run(
        () -> writeSlot(to, bytes.rewind(), slotIndex),
        failure -> {
          if (failure != null) {
            done.completed(failure);
            return;
          }
          to.force(done);
        });
  }

  /// Synchronized so that the scrubber never reads a half-written slot.
  private synchronized void writeSlot(DiskFile to, ByteBuffer bytes, int slotIndex)
      throws IOException {
    to.write(bytes, (long) slotIndex * TermVoteSlot.BLOCK_BYTES);
  }

  /// Blocking version of [#save].
  void saveBlocking(Ballot ballot, LogRecoveryHints hints) throws IOException {
    repairCorruptSlots();
    TermVoteSlot next = next(ballot, hints);
    ByteBuffer bytes = next.encode();
    for (DiskFile to : List.of(file, copy)) {
      to.write(bytes.rewind(), (long) next.slotIndex() * TermVoteSlot.BLOCK_BYTES);
      to.force();
    }
    newest = next;
  }

  private TermVoteSlot next(Ballot ballot, LogRecoveryHints hints) {
    return new TermVoteSlot(
        newest.sequence() + 1, newest.cluster(), newest.incarnation(), ballot, hints);
  }

  @Override
  public void close() throws IOException {
    try (file) {
      copy.close();
    }
  }

  /// Lists both files for the scrubber. Callable from any thread.
  List<StoredFile> storedFiles() {
    return List.copyOf(checks);
  }

  /// Rewrites the slots that the scrubber found corrupt, and no others. An ordinary save would also
  /// overwrite the intact copy of such a slot, and a crash could then leave neither readable.
  void repairCorruptSlots() throws IOException {
    for (FileCheck check : checks) {
      int slotIndex = check.slotToRepair;
      if (slotIndex != FileCheck.NONE) {
        long sequence = newest.sequence() - (slotIndex == newest.slotIndex() ? 0 : 1);
        TermVoteSlot slot =
            new TermVoteSlot(sequence, newest.cluster(), newest.incarnation(), ballot(), hints());
        writeSlot(check.open, slot.encode(), slotIndex);
        check.open.force();
        check.slotToRepair = FileCheck.NONE; // only now, because a write may have to be repeated
      }
    }
  }

  /// Verifies one of the two files through its open descriptor, because closing a second descriptor
  /// would release the process's POSIX lock on the file.
  private final class FileCheck implements StoredFile {
    static final int NONE = -1;

    private final Path path;
    private final DiskFile open;
    private volatile int slotToRepair = NONE;
    private int unreadableSlot;

    FileCheck(Path path, DiskFile open) {
      this.path = path;
      this.open = open;
    }

    @Override
    public Path path() {
      return path;
    }

    @Override
    public Verified verify(long offset) throws IOException {
      int slotIndex = findCorruptSlot();
      if (slotIndex != NONE) {
        throw new CorruptFileException(
            "the copy of the term and vote in slot "
                + slotIndex
                + " fails its checksum or belongs to another replica");
      }
      return new Verified(2L * TermVoteSlot.BLOCK_BYTES, true);
    }

    @Override
    public Map<GroupId, Long> repair() {
      try {
        slotToRepair = findCorruptSlot();
      } catch (IOException _) {
        // The bad sector may be in either slot, so rewrite them in turn.
        unreadableSlot ^= 1;
        slotToRepair = unreadableSlot;
      }
      return Map.of();
    }

    private int findCorruptSlot() throws IOException {
      ByteBuffer bytes = FieldCodec.buffer(MIN_READ_BYTES);
      Incarnation owner;
      synchronized (TermVoteFile.this) {
        open.read(bytes, 0);
        owner = newest.incarnation();
      }
      for (int slotIndex = 0; slotIndex < 2; slotIndex++) {
        ByteBuffer slot =
            bytes
                .slice(slotIndex * TermVoteSlot.BLOCK_BYTES, TermVoteSlot.BLOCK_BYTES)
                .order(bytes.order());
        TermVoteSlot found = TermVoteSlot.decode(path, slot, slotIndex);
        if (found == null || !found.incarnation().equals(owner)) {
          return slotIndex;
        }
      }
      return NONE;
    }
  }
}
