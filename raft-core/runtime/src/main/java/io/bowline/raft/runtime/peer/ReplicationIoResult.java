package io.bowline.raft.runtime.peer;

import io.bowline.raft.core.Effect;
import io.bowline.raft.core.Input;
import io.bowline.raft.disk.StorageException;
import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import org.jspecify.annotations.Nullable;

/// The result of background disk I/O for replication, on its way back to the Raft stage.
public sealed interface ReplicationIoResult {
  /// Entries read from disk for a lagging peer; null if the log no longer has them.
  record EntriesRead(Effect.SendEntries request, @Nullable EntryBatch entries)
      implements ReplicationIoResult {}

  /// Entries that a lagging peer needs could not be read.
  record ReadFailed(Effect.SendEntries request, StorageException cause)
      implements ReplicationIoResult {}

  /// A snapshot chunk read for a peer; null if no snapshot is available.
  record ChunkRead(Effect.SendSnapshot request, Message.@Nullable SnapshotChunk chunk)
      implements ReplicationIoResult {}

  /// The result of a disk operation that requires no message to a peer, and is passed directly to
  /// the Raft core.
  record CoreInput(Input input) implements ReplicationIoResult {}
}
