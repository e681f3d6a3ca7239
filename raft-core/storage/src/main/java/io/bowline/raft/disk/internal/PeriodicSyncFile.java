package io.bowline.raft.disk.internal;

import io.bowline.raft.disk.Completion;
import io.bowline.raft.disk.DiskFile;
import io.bowline.raft.disk.ForwardingDiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// A snapshot or backup that is fsynced while it is written. With only a final fsync, gigabytes of
/// dirty pages would queue in front of the log's fsyncs on the same disk, and cause an election.
/// The writer must still call [#force()] at the end.
///
/// After a failed fsync, every write and fsync fails, even if the caller ignored the error. The
/// kernel may have dropped the data, so another fsync could succeed without writing it
/// (durability.md rule D-e).
///
/// Writes and fsyncs must not run concurrently.
public final class PeriodicSyncFile extends ForwardingDiskFile {
  private static final long SYNC_INTERVAL_BYTES = 32 << 20;

  private long unsyncedBytes;
  private @Nullable Exception syncFailure;

  /// Wraps `file`, and closes it when this file is closed.
  public PeriodicSyncFile(DiskFile file) {
    super(file);
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    requireNoSyncFailure();
    unsyncedBytes += source.remaining();
    super.write(source, position);
    if (unsyncedBytes >= SYNC_INTERVAL_BYTES) {
      force();
    }
  }

  @Override
  public void force() throws IOException {
    requireNoSyncFailure();
    try {
      super.force();
    } catch (IOException | RuntimeException e) {
      syncFailure = e;
      throw e;
    }
    unsyncedBytes = 0;
  }

  @Override
  public void force(Completion done) {
    done.after(this::force);
  }

  private void requireNoSyncFailure() throws IOException {
    if (syncFailure != null) {
      throw new IOException("an earlier fsync of the file failed: " + syncFailure, syncFailure);
    }
  }
}
