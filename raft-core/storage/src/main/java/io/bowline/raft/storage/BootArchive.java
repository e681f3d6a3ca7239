package io.bowline.raft.storage;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;
import org.jspecify.annotations.Nullable;

/// Keeps the boot IDs that peers may still remember, however many starts follow them. [Identity]
/// holds only the last 4,096 starts, which a crash loop uses up in about an hour (identity.md rule
/// 12). Thread-safe; only [#save] blocks.
public interface BootArchive {
  /// Where a boot ID that is older than the history in [Identity] comes from.
  enum Verdict {
    /// It is a start of this storage, or an operator has confirmed the storage.
    OWN,
    /// The archive would hold it if it were a start of this storage. The storage is a copy.
    FOREIGN,
    /// The archive does not reach back to that start.
    UNKNOWN
  }

  /// Looks up a boot ID that is older than the history in [Identity].
  ///
  /// @param self the replica that the peer has met
  /// @param peer the replica that remembers the boot ID
  /// @param remembered the boot ID
  /// @return whether it is a start of this storage
  Verdict find(Incarnation self, Incarnation peer, BootId remembered);

  /// Notes in memory that a peer is about to store the current boot ID.
  ///
  /// @param self the replica that the peer has met
  /// @param peer the replica that will store the boot ID
  /// @param remembered the verified boot ID that the peer has stored so far, or `null`
  /// @return whether the note is durable; if not, the handshake must wait for [#save]
  boolean add(Incarnation self, Incarnation peer, @Nullable BootId remembered);

  /// Makes all earlier notes durable.
  ///
  /// @throws StorageException if the write failed or the storage is closed
  void save() throws StorageException;
}
