package io.bowline.raft.runtime.snapshot;

import io.bowline.raft.disk.CorruptFileException;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.runtime.state.CompatibilityLevels;
import io.bowline.raft.runtime.state.ReplicaCondition;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Restores the state machine and the sessions from the newest intact full snapshot (durability.md
/// rule P6). Called by the apply stage.
public final class SnapshotRestorer {

  /// The maximum number of attempts to open a snapshot, one second apart, after a read error or
  /// while the process is out of file descriptors.
  private static final int MAX_ATTEMPTS = 60;

  private static final long RETRY_NANOS = 1_000_000_000L;
  private static final SnapshotCompression ANY_DEFLATE = SnapshotCompression.deflate(1);

  private final SnapshotFiles files;
  private final ReplicaCondition condition;
  private final NodeEnvironment environment;
  private final GuardedLogger log;
  private final SnapshotThrottle throttle;
  private final SnapshotProgress progress;
  private final SnapshotCompression configuredCompression;
  private final CompatibilityLevels levels;

  /// The state after a restore.
  public record Restored(SnapshotMeta meta, SessionTable sessions) {}

  /// Overwrites the state machine with a snapshot's state.
  public interface Target {
    void restore(InputStream state) throws Exception;
  }

  SnapshotRestorer(
      SnapshotFiles files,
      ReplicaCondition condition,
      GuardedEnvironment environment,
      SnapshotThrottle throttle,
      SnapshotProgress progress,
      SnapshotCompression configuredCompression,
      CompatibilityLevels levels) {
    this.files = files;
    this.condition = condition;
    this.environment = environment;
    this.log =
        GuardedLogger.of(SnapshotRestorer.class).withContext(environment.guard().logContext());
    this.throttle = throttle;
    this.progress = progress;
    this.configuredCompression = configuredCompression;
    this.levels = levels;
  }

  /// Whether a full snapshot exists beyond the applied index.
  public boolean hasSnapshotAfter(long applied) {
    return hasSnapshot(index -> index > applied);
  }

  public boolean hasSnapshot(LongPredicate isRecentEnough) {
    return files.keptFull().stream().anyMatch(last -> isRecentEnough.test(last.index()));
  }

  /// Restores the newest intact snapshot whose index passes the test, or returns null if there is
  /// none.
  ///
  /// @throws Exception if the state machine fails or a snapshot cannot be opened
  public @Nullable Restored restore(LongPredicate isRecentEnough, Target target) throws Exception {
    for (EntryId last : files.keptFull()) {
      if (!isRecentEnough.test(last.index())) {
        return null;
      }
      Restored restored = isIntact(last) ? restore(last, target) : null;
      if (restored != null) {
        return restored;
      }
    }
    return null;
  }

  /// Checks the whole snapshot file for corruption before it is restored. A state machine that has
  /// loaded part of a corrupt snapshot could no longer continue from the log. The check is not
  /// rate-limited, because it happens at startup, before the node serves requests.
  private boolean isIntact(EntryId last) throws IOException {
    for (int tries = 1; ; tries++) {
      SnapshotProgress.Operation work =
          progress.begin(Kind.RESTORING, null, last.index(), files.bytesOf(last));
      try {
        files.verify(last, work.tracking(throttle.unthrottled()));
        return true;
      } catch (IOException e) {
        if (NewerFormatException.caused(e)) {
          throw e;
        }
        boolean inconclusive = throttle.isStopped() || !CorruptFileException.caused(e);
        if (!inconclusive) {
          markCorrupt(last, e);
          return false;
        }
        if (throttle.isStopped() || tries == MAX_ATTEMPTS) {
          throw e;
        }
        log.warn(e, "cannot open a snapshot; will retry", "at", last);
        environment.pause(RETRY_NANOS);
      } finally {
        work.end();
      }
    }
  }

  /// Restores one snapshot. Returns null if it is corrupt or holds no state, so that the caller
  /// tries an older one.
  private @Nullable Restored restore(EntryId last, Target target) throws Exception {
    SnapshotProgress.Operation work =
        progress.begin(Kind.RESTORING, null, last.index(), files.bytesOf(last));
    SnapshotReader reader;
    try {
      reader = retryingShortages(() -> files.open(last, work.tracking(throttle.forRecovery())));
    } catch (StorageException e) {
      work.end();
      if (!CorruptFileException.caused(e)) {
        throw e;
      }
      markCorrupt(last, e);
      return null;
    }
    try (reader) {
      if (reader.isMetadataOnly()) {
        return null;
      }
      // Reject a snapshot that needs newer software before the state is modified.
      levels.requireSupported(reader.meta().membership());
      SessionTable sessions =
          SessionTable.restore(
              reader.meta().membership().membership().settings(), reader.sessions());
      try (InputStream state = compression(reader).decompress(reader.state())) {
        condition.onContentInvalidated();
        target.restore(state);
      }
      // Read any bytes that the state machine left unread, so that their checksums are verified
      // too.
      reader.state().skip(Long.MAX_VALUE);
      progress.onRestored(last.index(), reader.bytes());
      log.info("state restored from a snapshot", "index", last, "bytes", reader.bytes());
      return new Restored(reader.meta(), sessions);
    } catch (Exception e) {
      IOException damage = reader.damage();
      if (damage == null) {
        throw e;
      }
      markCorrupt(last, damage);
      return null;
    } finally {
      work.end();
      UserCodeGuard.clearInterrupt("the state machine's restore");
    }
  }

  /// Returns the compression that the snapshot was written with.
  ///
  /// @throws StorageException if it is not configured on this node; the file is not marked corrupt
  private SnapshotCompression compression(SnapshotReader reader) throws IOException {
    int code = reader.compression();
    for (SnapshotCompression known :
        List.of(SnapshotCompression.NONE, ANY_DEFLATE, configuredCompression)) {
      if (known.code() == code) {
        return known;
      }
    }
    throw new StorageException(
        "the snapshot at "
            + reader.meta().last()
            + " uses compression code "
            + code
            + ", but this node is configured with code "
            + configuredCompression.code()
            + ": pass the compression that wrote it to SnapshotConfig.withCompression");
  }

  private void markCorrupt(EntryId last, IOException cause) {
    log.warn(
        cause, "snapshot is corrupt; falling back to an older snapshot if one exists", "at", last);
    files.damaged(last);
  }

  /// Creates or deletes the marker that invalidates a durable state machine's records.
  public void setMarker(boolean exists) throws StorageException {
    retryingShortages(() -> {
      files.marks().setRestoring(exists);
      return exists;
    });
  }

  private interface FileOperation<T> {
    T run() throws StorageException;
  }

  /// Runs the operation, waiting out a temporary lack of file descriptors or disk space.
  private <T> T retryingShortages(FileOperation<T> operation) throws StorageException {
    for (int tries = 1; ; tries++) {
      try {
        return operation.run();
      } catch (StorageException e) {
        if (!e.retryable() || throttle.isStopped() || tries == MAX_ATTEMPTS) {
          throw e;
        }
        log.warn(e, "cannot restore a snapshot yet; will retry");
        environment.pause(RETRY_NANOS);
      }
    }
  }
}
