package io.bowline.raft.cli.archive;

import io.bowline.raft.model.AppliedEntries;
import io.bowline.raft.model.Outcome.Committed;
import io.bowline.raft.storage.archive.ArchivedBackup;
import io.bowline.raft.storage.archive.Archiver;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Drives one group's {@link Archiver} from a {@link RemoteGroup}, and reports the progress. It
 * retries after every I/O error, such as an outage of the cluster or a full disk.
 *
 * <p>One thread calls {@link #follow}, and another calls {@link #maintain}.
 */
final class GroupArchiver {
  // Each reply costs the server a request and the archiver an fsync, and dates the entries in it.
  private static final long BUSY_POLL_MILLIS = 250;
  private static final long IDLE_POLL_MILLIS = 500;
  private static final long RETRY_MILLIS = 500;

  private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final RemoteGroup source;
  private final Archiver archiver;
  private final Consumer<String> out;
  private volatile boolean hasArchived;

  // Owned by the thread that follows.
  private String reportedState = "";
  private long reportNanos;

  // Owned by the thread that maintains.
  private long nextPruneNanos = System.nanoTime();
  private long backupBytes;
  private long backupReportNanos;

  GroupArchiver(RemoteGroup source, Archiver archiver, Consumer<String> out) {
    this.source = source;
    this.archiver = archiver;
    this.out = out;
  }

  /** Returns whether any reply has been stored since the start. */
  boolean hasArchived() {
    return hasArchived;
  }

  /** Archives entries until the thread is interrupted. */
  Void follow() throws InterruptedException {
    while (true) {
      long begin = System.nanoTime();
      try {
        long periodMillis = archiveNextReply();
        Thread.sleep(Math.max(0, periodMillis - (System.nanoTime() - begin) / 1_000_000));
      } catch (IOException e) {
        report("not archiving, will retry: " + describe(e), "", MINUTE_NANOS);
        Thread.sleep(RETRY_MILLIS);
      }
    }
  }

  /** Returns the time from the start of this request to the start of the next. */
  private long archiveNextReply() throws IOException {
    Committed<AppliedEntries> reply = source.read(archiver.bootstrapId(), archiver.nextIndex());
    if (reply == null) {
      archiver.skipGap();
      return 0;
    } else if (!archiver.append(reply, System.currentTimeMillis())) {
      return BUSY_POLL_MILLIS;
    }
    hasArchived = true;
    long archived = archiver.nextIndex() - 1;
    boolean isBehind = archived < reply.index();
    report(
        "following " + source.member(),
        ", archived up to entry " + archived + " of " + reply.index(),
        isBehind ? PROGRESS_NANOS : MINUTE_NANOS);
    if (isBehind) {
      return 0;
    }
    return reply.reply().entries().isEmpty() ? IDLE_POLL_MILLIS : BUSY_POLL_MILLIS;
  }

  /** Prints a line if the state has changed, or if the last line is older than the interval. */
  private void report(String state, String detail, long intervalNanos) {
    if (!state.equals(reportedState) || System.nanoTime() - reportNanos >= intervalNanos) {
      reportedState = state;
      reportNanos = System.nanoTime();
      out.accept(state + detail);
    }
  }

  /** Prunes the archive and takes a backup, each if it is due. */
  void maintain() {
    if (archiver.bootstrapId() != null && System.nanoTime() - nextPruneNanos >= 0) {
      nextPruneNanos = System.nanoTime() + MINUTE_NANOS;
      try {
        archiver.prune(System.currentTimeMillis());
      } catch (IOException e) {
        out.accept("pruning failed, will retry: " + describe(e));
      }
    }
    if (archiver.isBackupDue(System.currentTimeMillis())) {
      try {
        takeBackup();
      } catch (IOException e) {
        out.accept("the backup failed, will retry: " + describe(e));
      }
    }
  }

  private void takeBackup() throws IOException {
    out.accept("taking a backup");
    backupBytes = 0;
    backupReportNanos = System.nanoTime();
    try (Archiver.PendingBackup pending = archiver.beginBackup(System.currentTimeMillis())) {
      source.backup(
          reply -> {
            reply.getPart().writeTo(pending);
            reportBackupProgress(reply.getPart().size());
          });
      ArchivedBackup backup = pending.publish(System.currentTimeMillis());
      out.accept("verified a backup of " + backupBytes + " bytes, up to entry " + backup.last());
    }
  }

  private void reportBackupProgress(int bytes) {
    backupBytes += bytes;
    if (System.nanoTime() - backupReportNanos >= PROGRESS_NANOS) {
      backupReportNanos = System.nanoTime();
      out.accept("received " + (backupBytes >> 20) + " MiB of the backup");
    }
  }

  /** The message of a file system's exception can be a bare path, so its type is needed too. */
  private static String describe(IOException e) {
    return e instanceof FileSystemException ? e.toString() : String.valueOf(e.getMessage());
  }
}
