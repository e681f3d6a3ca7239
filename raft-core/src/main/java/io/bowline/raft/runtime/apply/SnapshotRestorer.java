package io.bowline.raft.runtime.apply;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.NewerFormatException;
import io.bowline.raft.model.SnapshotCompression;
import io.bowline.raft.model.SnapshotMeta;
import io.bowline.raft.model.SnapshotWork.Kind;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.SnapshotThrottle;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.observe.SnapshotProgress;
import io.bowline.raft.runtime.session.SessionTable;
import io.bowline.raft.storage.snapshot.SnapshotFiles;
import io.bowline.raft.storage.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Restores the state machine and the sessions from the newest intact snapshot (durability P6).
 * Called by the apply stage.
 */
final class SnapshotRestorer {

  /**
   * Attempts to open a snapshot, one second apart, while the process is out of file descriptors.
   */
  private static final int MOST_TRIES = 60;

  private static final long RETRY_NANOS = 1_000_000_000L;
  private static final SnapshotCompression ANY_DEFLATE = SnapshotCompression.deflate(1);

  private final SnapshotFiles files;
  private final Applier.Snapshots source;
  private final NodeEnvironment environment;
  private final GuardedLogger log;
  private final SnapshotThrottle pace;
  private final SnapshotProgress board;
  private final SnapshotCompression own;
  private final CompatibilityLevels levels;

  /** The state after a restore. */
  record Restored(SnapshotMeta meta, SessionTable sessions) {}

  SnapshotRestorer(
      SnapshotFiles files,
      Applier.Snapshots source,
      NodeEnvironment environment,
      SnapshotThrottle pace,
      SnapshotProgress board,
      SnapshotCompression own,
      CompatibilityLevels levels) {
    this.files = files;
    this.source = source;
    this.environment = environment;
    this.log = environment.log(SnapshotRestorer.class);
    this.pace = pace;
    this.board = board;
    this.own = own;
    this.levels = levels;
  }

  /** Whether a snapshot exists beyond the applied index. */
  boolean isAhead(long applied) {
    return files.kept().stream().anyMatch(last -> last.index() > applied);
  }

  /**
   * Restores the newest intact snapshot beyond {@code applied}, or returns null if there is none.
   *
   * @throws Exception if the state machine fails or a snapshot cannot be opened
   */
  @Nullable Restored restore(long applied) throws Exception {
    for (EntryId last : files.kept()) {
      if (last.index() <= applied) {
        return null;
      }
      Restored restored = isWhole(last) ? restore(last) : null;
      if (restored != null) {
        return restored;
      }
    }
    return null;
  }

  /**
   * Verifies the whole file first, because a state machine that has received part of a corrupt
   * snapshot can no longer continue from the log. Verification is not throttled, because it happens
   * at startup, before the node serves requests.
   */
  private boolean isWhole(EntryId last) throws IOException {
    for (int tries = 1; ; tries++) {
      try {
        files.verify(last, pace.unslowed());
        return true;
      } catch (IOException e) {
        if (NewerFormatException.caused(e)) {
          throw e;
        }
        boolean saysNothing = pace.isOver() || StorageException.isRetryable(e);
        if (!saysNothing) {
          damaged(last, e);
          return false;
        }
        if (pace.isOver() || tries == MOST_TRIES) {
          throw e;
        }
        log.warn(e, "cannot open a snapshot; will retry", "at", last);
        environment.pause(RETRY_NANOS);
      }
    }
  }

  /**
   * Restores one snapshot. Returns null if it is corrupt, so that the caller tries an older one.
   */
  private @Nullable Restored restore(EntryId last) throws Exception {
    SnapshotProgress.Work work =
        board.begin(Kind.RESTORING, null, last.index(), files.bytesOf(last));
    SnapshotReader reader;
    try {
      reader = files.open(last, work.before(pace));
    } catch (StorageException e) {
      work.end();
      if (e.retryable()) {
        throw e;
      }
      damaged(last, e);
      return null;
    }
    try (reader) {
      levels.require(reader.meta().membership()); // before the state is modified
      SessionTable sessions =
          SessionTable.restore(
              reader.meta().membership().membership().settings(), reader.sessions());
      try (InputStream state = compression(reader).decompress(reader.state())) {
        source.restore(state);
      }
      reader.state().skip(Long.MAX_VALUE); // verifies the bytes that the state machine left unread
      board.restored(last.index(), reader.bytes());
      log.info("state restored from a snapshot", "index", last, "bytes", reader.bytes());
      return new Restored(reader.meta(), sessions);
    } catch (Exception e) {
      IOException damage = reader.damage();
      if (damage == null) {
        throw e;
      }
      damaged(last, damage);
      return null;
    } finally {
      work.end();
      UserCodeGuard.clean("the state machine's restore");
    }
  }

  /**
   * Returns the compression that the snapshot was written with.
   *
   * @throws StorageException if it is not configured on this node; the file is not marked corrupt
   */
  private SnapshotCompression compression(SnapshotReader reader) throws IOException {
    int code = reader.compression();
    for (SnapshotCompression known : List.of(SnapshotCompression.NONE, ANY_DEFLATE, own)) {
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
            + own.code()
            + ": pass the compression that wrote it to SnapshotConfig.withCompression");
  }

  private void damaged(EntryId last, IOException why) {
    log.warn(
        why, "snapshot is corrupt; falling back to an older snapshot if one exists", "at", last);
    files.damaged(last);
  }
}
