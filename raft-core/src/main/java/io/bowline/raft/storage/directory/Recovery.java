package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.Poison;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.WholeFile;
import io.bowline.raft.model.Ballot;
import io.bowline.raft.model.EntryBatch;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.EntryType;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.SegmentedLog;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotNames;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Lets a group that has lost its majority for good go on from one stopped directory (identity 19):
 * a new incarnation, a new founding of this member alone, and behind the entries that are kept a
 * membership of it alone. What only the others had is lost, acknowledged or not.
 *
 * <p>The first write that changes the directory holds the whole decision, in a fenced identity. So
 * a recovery that was broken off is ended as it was begun, whatever the next call wishes.
 */
public final class Recovery {
  private static final String AUDIT_NEXT = "recovered.tmp";

  private Recovery() {}

  /**
   * A directory that was recovered.
   *
   * @param identity what it is now: complete under the new founding
   * @param entry its membership of this member alone
   * @param audit the file that says what was done
   */
  public record Result(Identity identity, EntryId entry, Path audit) {}

  /**
   * Says what {@link #recover} would do, and changes nothing.
   *
   * @throws DirectoryRefusedException as that would
   * @throws StorageException if files cannot be read, or are not all the directory's own
   */
  public static String plan(Disk disk, Path directory, RecoveryWish wish)
      throws DirectoryRefusedException, StorageException {
    try (OfflineDirectory stopped = OfflineDirectory.open(disk, directory, "recover")) {
      return stopped.isJustRecovered()
          ? begunBefore(stopped.identity)
          : new RecoveryPlan(stopped, RecoverableState.of(stopped), wish).text();
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be read", e);
    }
  }

  /**
   * Recovers it; blocks, and reads all of its log and its newest snapshot. After a crash or an
   * error the directory opens as before, or this is to be called again. A call for a directory on
   * which no node was started since its recovery only ends that one.
   *
   * @param random draws the incarnation: nobody must be able to draw the same
   * @param first is told what will be done, before anything is written
   * @throws DirectoryRefusedException with the reason; nothing was changed
   * @throws StorageException if files cannot be read or written, or are not all the directory's own
   */
  public static Result recover(
      Disk disk, Path directory, RecoveryWish wish, RandomGenerator random, Consumer<String> first)
      throws DirectoryRefusedException, StorageException {
    try (OfflineDirectory stopped = OfflineDirectory.open(disk, directory, "recover")) {
      RecoverableState remains = RecoverableState.of(stopped);
      Identity next = stopped.identity;
      if (stopped.isJustRecovered()) {
        first.accept(begunBefore(next));
      } else {
        RecoveryPlan plan = new RecoveryPlan(stopped, remains, wish);
        first.accept(plan.text());
        next = plan.identity(random);
        byte[] audit = plan.audit(next).getBytes(StandardCharsets.UTF_8);
        WholeFile.write(disk, directory.resolve(AUDIT_NEXT), audit);
        disk.syncDirectory(directory);
      }
      return carryOut(stopped, remains, next, random);
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be recovered", e);
    }
  }

  private static String begunBefore(Identity identity) {
    return "A recovery into founding "
        + identity.founding().id()
        + " was begun here, and no node was started since. It is ended as it was decided then:"
        + " entries up to "
        + (entry(identity).index() - 1)
        + " are kept. The options of this call change nothing.\n";
  }

  private static EntryId entry(Identity identity) {
    List<Identity.Recovered> all = identity.past().recoveries();
    return all.get(all.size() - 1).entry();
  }

  /** Each step may have been done before, wholly or in part. */
  private static Result carryOut(
      OfflineDirectory directory, RecoverableState remains, Identity next, RandomGenerator random)
      throws IOException {
    EntryId entry = entry(next);
    Ballot ballot = new Ballot(entry.term(), new Peer(next.node(), next.incarnation()));
    directory.begin(next, "recover", ballot, Math.min(remains.commit(), entry.index() - 1));
    Path snapshots = directory.path.resolve(SnapshotFiles.DIRECTORY);
    for (EntryId spoilt : remains.spoilt()) { // it may stand for entries that are given up
      directory.disk.delete(snapshots.resolve(SnapshotNames.name(spoilt)));
    }
    directory.snapshots().settle();
    if (remains.log().damage() != null) {
      directory.log().cutOff(remains.log(), next, random);
    }
    append(directory, remains, next, random);
    Path written = directory.path.resolve(AUDIT_NEXT);
    Path audit = directory.path.resolve("recovered-" + next.founding().id() + ".txt");
    if (directory.disk.exists(written)) {
      WholeFile.publish(directory.disk, written, audit);
    }
    directory.end(next);
    return new Result(next.unfenced(), entry, audit);
  }

  @SuppressWarnings("try") // what is opened there is only to be closed
  private static void append(
      OfflineDirectory directory, RecoverableState remains, Identity next, RandomGenerator random)
      throws IOException {
    EntryId entry = entry(next);
    long kept = entry.index() - 1;
    if (remains.last().index() < kept) {
      throw new StorageException(
          directory.path
              + " has lost entries up to "
              + kept
              + " since its recovery was begun: recover a copy that was made before");
    }
    LogDirectory files = directory.log();
    files.read(next, 0, 0, entry.term(), remains.base(), remains.base().index());
    SegmentedLog log = files.reopen(next, random, new Poison());
    try (Closeable open = log::close) {
      log.waitNoLonger(); // nobody would seek room for it
      SnapshotMeta snapshot = remains.snapshot();
      long time = snapshot == null ? 0 : snapshot.replicatedTime();
      if (!log.holds(remains.base())) { // durability D-i
        log.beginBehind(remains.base(), time);
      }
      Membership record = Objects.requireNonNull(next.founding().record());
      byte[] alone =
          new Membership(record.members(), remains.membershipAt(kept, record).settings()).encode();
      EntryBatch own =
          EntryBatch.builder(entry, 1, alone.length, Math.max(time, log.shape().lastTime()))
              .add(EntryType.MEMBERSHIP, alone)
              .build();
      await(done -> log.append(List.of(own), 0, done));
      await(log::idle); // durability D-c: spoilt, it must not pass for a torn tail
    }
  }

  static void await(Consumer<Completion> write) throws IOException {
    CompletableFuture<@Nullable IOException> done = new CompletableFuture<>();
    write.accept(done::complete);
    IOException failure = done.join();
    if (failure != null) {
      throw failure;
    }
  }
}
