package io.bowline.raft.cli.archive;

import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.protocol.AppliedEntries;
import io.bowline.raft.storage.directory.archive.ArchivedBackup;
import io.bowline.raft.storage.directory.archive.Archiver;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Drives one group's [Archiver] from a [RemoteGroup], and reports the progress. It retries after
/// every I/O error, such as an outage of the cluster or a full disk.
///
/// One thread at a time calls [#poll], and another calls [#maintain].
final class GroupArchiver {
  // Each reply costs the server a request and the archiver an fsync, and dates the entries in it.
  private static final long BUSY_POLL_MILLIS = 250;

  /// Leaves time for the request and the fsync, within the half second that the manual states.
  private static final long IDLE_POLL_MILLIS = 400;

  private static final long RETRY_MILLIS = 500;
  private static final long BUSY_HOST_RETRY_MILLIS = 20;

  private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

  final RemoteGroup source;
  final Archiver archiver;
  private final Consumer<String> out;
  private volatile boolean hasArchived;
  private volatile boolean hasFailedToStore;

  // Owned by the thread that polls.
  private final StateReporter state;
  private final StateReporter policy;
  private long reportNanos = System.nanoTime();

  // Owned by the thread that maintains.
  private final StateReporter checking;
  private final StateReporter pruning;
  private long nextPruneNanos = System.nanoTime();
  private long backupBytes;
  private long backupReportNanos;

  GroupArchiver(RemoteGroup source, Archiver archiver, Consumer<String> out) {
    this.source = source;
    this.archiver = archiver;
    this.out = out;
    this.state = new StateReporter(out);
    this.policy = new StateReporter(out);
    this.checking = new StateReporter(out);
    this.pruning = new StateReporter(out);
  }

  /// Returns whether any reply has been stored since the start.
  boolean hasArchived() {
    return hasArchived;
  }

  /// Returns whether the archive has refused a reply, for example because its folder is locked.
  boolean hasFailedToStore() {
    return hasFailedToStore;
  }

  /// Archives one reply, and returns the milliseconds until the next call is due.
  long poll() {
    long begin = System.nanoTime();
    try {
      return Math.max(0, archiveNextReply() - (System.nanoTime() - begin) / 1_000_000);
    } catch (RemoteCluster.HostBusyException _) {
      return BUSY_HOST_RETRY_MILLIS;
    } catch (IOException e) {
      source.resetComparison();
      state.report("not archiving, will retry: " + describe(e));
      return RETRY_MILLIS;
    }
  }

  /// Returns the time from the start of this request to the start of the next.
  private long archiveNextReply() throws IOException, RemoteCluster.HostBusyException {
    Committed<AppliedEntries> reply = source.read();
    if (reply == null) {
      archiver.skipGap();
      return 0;
    } else if (!append(reply)) {
      return BUSY_POLL_MILLIS;
    }
    hasArchived = true;
    long archived = archiver.nextIndex() - 1;
    boolean isBehind = archived < reply.index();
    String position = "archived up to entry " + archived + " of " + reply.index();
    state.report("following " + source.member() + ", " + position);
    if (isBehind && System.nanoTime() - reportNanos >= PROGRESS_NANOS) {
      reportNanos = System.nanoTime();
      out.accept("catching up, " + position);
    }
    if (isBehind) {
      return 0;
    }
    return reply.reply().entries().isEmpty() ? IDLE_POLL_MILLIS : BUSY_POLL_MILLIS;
  }

  private boolean append(Committed<AppliedEntries> reply) throws IOException {
    boolean opensFolder = !reply.founding().equals(archiver.bootstrapId());
    try {
      return archiver.append(reply, System.currentTimeMillis());
    } catch (IOException e) {
      hasFailedToStore = true;
      throw e;
    } finally {
      if (opensFolder) {
        policy.report(archiver.describePolicy());
      }
    }
  }

  /// Checks the files, prunes the archive and takes a backup, each if it is due.
  void maintain() {
    if (archiver.bootstrapId() != null && System.nanoTime() - nextPruneNanos >= 0) {
      nextPruneNanos = System.nanoTime() + MINUTE_NANOS;
      checkFiles();
      try {
        int files = archiver.prune(System.currentTimeMillis());
        pruning.report("");
        if (files > 0) {
          out.accept("pruned " + files + " files from " + archiver.describePolicy());
        }
      } catch (IOException e) {
        pruning.report("pruning failed, will retry: " + describe(e));
      }
    }
    try {
      if (source.isFollowing() && archiver.isBackupDue(System.currentTimeMillis())) {
        takeBackup();
      }
    } catch (IOException e) {
      out.accept("the backup failed, will retry: " + describe(e));
    }
  }

  private void checkFiles() {
    try {
      checking.report(
          archiver.checkFiles()
              ? ""
              : "a file is lost or truncated, so a backup is due. Run 'archive verify' with --max-age");
    } catch (IOException e) {
      checking.report("cannot check the files, will retry: " + describe(e));
    }
  }

  private void takeBackup() throws IOException {
    out.accept("taking a backup");
    backupBytes = 0;
    backupReportNanos = System.nanoTime();
    try (Archiver.PendingBackup pending = archiver.beginBackup(System.currentTimeMillis())) {
      String member =
          source.backup(reply -> {
            reply.getPart().writeTo(pending);
            reportBackupProgress(reply.getPart().size());
          });
      ArchivedBackup backup = pending.publish(System.currentTimeMillis());
      out.accept(
          "verified a backup of "
              + backupBytes
              + " bytes, up to entry "
              + backup.last()
              + ", from "
              + member
              + ": "
              + backup.file().getFileName());
    }
  }

  private void reportBackupProgress(int bytes) {
    backupBytes += bytes;
    if (System.nanoTime() - backupReportNanos >= PROGRESS_NANOS) {
      backupReportNanos = System.nanoTime();
      out.accept("received " + (backupBytes >> 20) + " MiB of the backup");
    }
  }

  /// The message of a file system's exception can be a bare path, so its type is needed too.
  private static String describe(IOException e) {
    return e instanceof FileSystemException ? e.toString() : String.valueOf(e.getMessage());
  }
}
