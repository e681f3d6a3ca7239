package io.bowline.raft;

import java.io.InputStream;

/// Implemented by a [StateMachine] that supports snapshots and therefore log compaction (Raft paper
/// §7). A node restores a snapshot when it starts or has fallen too far behind. Without this
/// interface the log grows without limit.
///
/// `apply`, `query`, [#snapshot] and [#restore] are never called concurrently. An
/// [isolated][StateSnapshot#isIsolated] snapshot is written and closed on another thread, in
/// parallel with `apply` and `query`. A snapshot is always closed before `restore` is called, and
/// before the node finishes closing. The library adds the sessions and their replies to each
/// snapshot itself.
public interface Snapshottable {
  /// Captures the current state, between two batches. No commands are applied during the call, nor
  /// while the result is written, unless it is [isolated][StateSnapshot#isolated].
  ///
  /// @return a view of the state; the library writes it once and then closes it
  /// @throws Exception to abandon this snapshot; the node keeps its log and tries again later
  StateSnapshot snapshot() throws Exception;

  /// Replaces the entire state with data that a [StateSnapshot] wrote, possibly on another replica
  /// or in an older version of the application. Called at startup, and when the leader has
  /// compacted entries that this node needs. It may take a long time: requests for this group wait
  /// or are refused, and other groups are unaffected.
  ///
  /// @param state the snapshot data, valid only during the call. The stream ends with the state,
  ///   and checksums are verified before bytes are returned. A `read` may return only a part of the
  ///   requested bytes, and `available` may return 0 before the end, so use `readNBytes` or
  ///   `DataInputStream.readFully`
  /// @throws Exception to halt the node. If the stream itself threw, however, the snapshot file is
  ///   corrupt and this method is called again with another snapshot. That call must also discard
  ///   any partially restored state
  void restore(InputStream state) throws Exception;
}
