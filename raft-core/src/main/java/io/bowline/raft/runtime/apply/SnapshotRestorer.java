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

/** Gives a state machine and its sessions the newest snapshot that is whole (durability P6). */
final class SnapshotRestorer {

  /** While the process lacks descriptors a file is tried again, for a minute. */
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

  /** Whether there is a snapshot of more than is applied. */
  boolean isAhead(long applied) {
    return files.kept().stream().anyMatch(last -> last.index() > applied);
  }

  /**
   * Restores; null if no whole snapshot holds more than is applied: then the state is as it was.
   *
   * @throws Exception what the state machine threw, or why no file can be opened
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
   * A machine that was given a part of a state that is damaged could not go on with its log, so all
   * of it is read before. That is not slowed down: it is met at a start, when the node serves
   * nobody yet.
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
        log.warn(e, "a snapshot cannot be opened now: it is tried again", "at", last);
        environment.pause(RETRY_NANOS);
      }
    }
  }

  /** Null if the file is damaged: the machine is then given an older one. */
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
      levels.require(reader.meta().membership()); // before the machine is given a byte
      SessionTable sessions =
          SessionTable.restore(
              reader.meta().membership().membership().settings(), reader.sessions());
      try (InputStream state = compression(reader).decompress(reader.state())) {
        source.restore(state);
      }
      reader.state().skip(Long.MAX_VALUE); // also what the machine did not ask for must be whole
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
   * By which the state was written.
   *
   * @throws StorageException if this node does not know it: the file is not to blame
   */
  private SnapshotCompression compression(SnapshotReader reader) throws IOException {
    int code = reader.compression();
    for (SnapshotCompression known : List.of(SnapshotCompression.NONE, ANY_DEFLATE, own)) {
      if (known.code() == code) {
        return known;
      }
    }
    throw new StorageException(
        "the state of the snapshot at "
            + reader.meta().last()
            + " is compressed by the method with code "
            + code
            + ", and this node has "
            + own.code()
            + ": set SnapshotConfig.withCompression to the one that wrote it");
  }

  private void damaged(EntryId last, IOException why) {
    log.warn(why, "a snapshot is damaged: an older one is restored, if there is one", "at", last);
    files.damaged(last);
  }
}
