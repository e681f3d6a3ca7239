package io.bowline.raft.storage.directory;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.disk.internal.FailureLatch;
import io.bowline.raft.disk.internal.WholeFile;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.Identity;
import io.bowline.raft.storage.common.DirectoryOwner;
import io.bowline.raft.storage.log.LogDirectory;
import io.bowline.raft.storage.log.ReadOnlyLog;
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
 * Forces a group that has permanently lost its majority to continue from the directory of one
 * stopped node (identity.md rule 19). The replica and the group both get new IDs (incarnation and
 * bootstrap ID), so that they cannot be confused with the old ones. A membership with only this
 * node is appended to the retained entries. Entries that only other replicas had are lost, even if
 * they were acknowledged.
 *
 * <p>The first write stores the entire plan in the identity file, with a fence that prevents a node
 * from starting. If the recovery is interrupted, the next call finishes it as originally planned,
 * ignoring its own options.
 */
public final class Recovery {
  static final String AUDIT_TEMP = "recovered.tmp";

  private Recovery() {}

  /**
   * The result of a recovery.
   *
   * @param identity the new identity, with the new bootstrap ID
   * @param entry the appended single-member membership entry
   * @param audit the file that records what was done
   */
  public record Result(Identity identity, EntryId entry, Path audit) {}

  /**
   * Describes what {@link #recover} would do, without changing anything.
   *
   * @throws DirectoryRefusedException if the recovery would be refused
   * @throws StorageException if a file is unreadable or belongs to another directory
   */
  public static String plan(Disk disk, Path directory, RecoveryWish options)
      throws DirectoryRefusedException, StorageException {
    try (OfflineDirectory stopped = OfflineDirectory.open(disk, directory, "recover")) {
      return stopped.isJustRecovered()
          ? describePreviousRecovery(stopped.identity)
          : RecoveryPlan.of(stopped, options).text();
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be read", e);
    }
  }

  /**
   * Recovers the directory. Blocks while it reads the entire log and the newest snapshot. After a
   * crash or error, the directory either opens as before or requires another call. If no node has
   * started since the previous recovery, this call only finishes that recovery.
   *
   * @param random generates the incarnation, which must be unique
   * @param first receives the plan before anything is written
   * @throws DirectoryRefusedException if the recovery is refused; nothing was changed
   * @throws StorageException if I/O fails or a file belongs to another directory
   */
  @SuppressWarnings("try") // the owner is only closed
  public static Result recover(
      Disk disk,
      Path directory,
      RecoveryWish options,
      RandomGenerator random,
      Consumer<String> first)
      throws DirectoryRefusedException, StorageException {
    try (OfflineDirectory stopped = OfflineDirectory.open(disk, directory, "recover");
        Closeable owner = DirectoryOwner.keep(disk, directory)) {
      RecoverableState recoverable;
      Identity next = stopped.identity;
      if (stopped.isJustRecovered()) {
        recoverable = RecoverableState.of(stopped);
        first.accept(describePreviousRecovery(next));
      } else {
        RecoveryPlan plan = RecoveryPlan.of(stopped, options);
        recoverable = plan.recoverable();
        first.accept(plan.text());
        if (options.stopBefore() != null) {
          saveDroppedEntries(stopped, plan);
        }
        next = prepare(stopped, plan, random);
      }
      return execute(stopped, recoverable, next, random);
    } catch (DirectoryRefusedException e) {
      throw e;
    } catch (IOException e) {
      throw StorageException.of(directory + " cannot be recovered", e);
    }
  }

  /** Recovers a copy of the directory for which the plan was made, and drops its restore marker. */
  static void recoverCopy(Disk disk, Path copy, RecoveryPlan plan, RandomGenerator random)
      throws IOException {
    try (OfflineDirectory stopped = OfflineDirectory.open(disk, copy, "recover")) {
      SnapshotFiles snapshots = stopped.snapshots();
      if (snapshots.marks().isRestoring()) {
        snapshots.marks().setRestoring(false);
      }
      // The plan's own state names the files of the original.
      execute(stopped, RecoverableState.of(stopped), prepare(stopped, plan, random), random);
    }
  }

  /** Draws the new identity, and stages the audit record. */
  private static Identity prepare(
      OfflineDirectory stopped, RecoveryPlan plan, RandomGenerator random) throws IOException {
    Identity next = plan.identity(Incarnation.draw(random), random);
    byte[] audit = plan.audit(next).getBytes(StandardCharsets.UTF_8);
    WholeFile.write(stopped.disk, stopped.path.resolve(AUDIT_TEMP), audit);
    stopped.disk.syncDirectory(stopped.path);
    return next;
  }

  private static void saveDroppedEntries(OfflineDirectory stopped, RecoveryPlan plan)
      throws IOException {
    try (ReadOnlyLog log = stopped.readLog(plan.recoverable())) {
      plan.saveDroppedEntries(
          stopped.disk, first -> log.read(first, DroppedEntriesFile.READ_BYTES));
    }
  }

  private static String describePreviousRecovery(Identity identity) {
    return "A recovery to bootstrap ID "
        + identity.founding().id()
        + " was already started, and no node has run here since. It finishes as "
        + "originally planned:"
        + " entries up to "
        + (entry(identity).index() - 1)
        + " are kept. The options given now are ignored.\n";
  }

  private static EntryId entry(Identity identity) {
    List<Identity.Recovered> all = identity.past().recoveries();
    return all.get(all.size() - 1).entry();
  }

  /**
   * Writes the recovery's changes to the directory. Every step is idempotent, because an
   * interrupted run may have done part of it.
   */
  private static Result execute(
      OfflineDirectory directory,
      RecoverableState recoverable,
      Identity next,
      RandomGenerator random)
      throws IOException {
    EntryId entry = entry(next);
    directory.begin(
        next, "recover", ballot(next), Math.min(recoverable.commit(), entry.index() - 1));
    Path snapshots = directory.path.resolve(SnapshotFiles.DIRECTORY);
    // Delete corrupt snapshots, because they may cover entries that are being discarded.
    for (EntryId corrupt : recoverable.corruptSnapshots()) {
      directory.disk.delete(snapshots.resolve(SnapshotNames.name(corrupt)));
    }
    directory.snapshots().settle();
    if (recoverable.log().damage() != null) {
      directory.log().truncateAtCorruption(recoverable.log(), next, random);
    }
    append(directory, recoverable, next, random);
    Path written = directory.path.resolve(AUDIT_TEMP);
    Path audit = auditFile(directory.path, next);
    if (directory.disk.exists(written)) {
      WholeFile.publish(directory.disk, written, audit);
    }
    directory.end(next);
    return new Result(next.unfenced(), entry, audit);
  }

  @SuppressWarnings("try") // the resource only closes the log
  private static void append(
      OfflineDirectory directory,
      RecoverableState recoverable,
      Identity next,
      RandomGenerator random)
      throws IOException {
    EntryId entry = entry(next);
    long kept = entry.index() - 1;
    if (recoverable.last().index() < kept) {
      throw new StorageException(
          directory.path
              + " has lost entries up to "
              + kept
              + " since its recovery started. Recover from an earlier copy of the directory");
    }
    LogDirectory files = directory.log();
    files.read(next, 0, 0, entry.term(), recoverable.base(), recoverable.base().index());
    SegmentedLog log = files.reopen(next, random, new FailureLatch());
    try (Closeable open = log::close) {
      log.stopWaitingForSpace(); // fail on a full disk instead of waiting
      SnapshotMeta snapshot = recoverable.snapshot();
      long time = snapshot == null ? 0 : snapshot.replicatedTime();
      // If the log lacks the snapshot's last entry, discard the log and continue from the snapshot
      // (durability.md rule D-i).
      if (!log.contains(recoverable.base())) {
        log.resetAfter(recoverable.base(), time);
      }
      EntryBatch own = soleMemberEntry(recoverable, next, log.shape().lastTime());
      await(done -> log.append(List.of(own), 0, done));
      // Record the new entry as durable, so that later corruption is not mistaken for an
      // interrupted write (durability.md rule D-c).
      await(done -> log.idle(0, done));
    }
  }

  /** Returns the term and vote of a recovered replica, which has voted for itself. */
  static Ballot ballot(Identity next) {
    return new Ballot(entry(next).term(), new Peer(next.node(), next.incarnation()));
  }

  static Path auditFile(Path directory, Identity next) {
    return directory.resolve("recovered-" + next.founding().id() + ".txt");
  }

  /** Builds the entry that makes the recovered replica the only member. */
  static EntryBatch soleMemberEntry(RecoverableState recoverable, Identity next, long lastLogTime) {
    EntryId entry = entry(next);
    Membership record = Objects.requireNonNull(next.founding().record());
    byte[] alone =
        new Membership(
                record.members(), recoverable.membershipAt(entry.index() - 1, record).settings())
            .encode();
    SnapshotMeta snapshot = recoverable.snapshot();
    long time = Math.max(lastLogTime, snapshot == null ? 0 : snapshot.replicatedTime());
    return EntryBatch.builder(entry, 1, alone.length, time)
        .add(EntryType.MEMBERSHIP, alone)
        .build();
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
