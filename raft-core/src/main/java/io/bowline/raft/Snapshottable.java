package io.bowline.raft;

import java.io.InputStream;

/**
 * Implemented by a {@link StateMachine} that supports snapshots and therefore log compaction (Raft
 * paper §7). A node restores a snapshot when it starts or has fallen too far behind. Without this
 * interface the log grows without limit.
 *
 * <p>{@code apply}, {@code query}, {@link #snapshot} and {@link #restore} are never called
 * concurrently. An {@linkplain StateSnapshot#isIsolated isolated} snapshot is written and closed on
 * another thread, in parallel with {@code apply} and {@code query}. A snapshot is always closed
 * before {@code restore} is called, and before the node finishes closing. The library adds the
 * sessions and their replies to each snapshot itself.
 */
public interface Snapshottable {
  /**
   * Captures the current state, between two batches. No commands are applied during the call, nor
   * while the result is written, unless it is {@linkplain StateSnapshot#isolated isolated}.
   *
   * @return a view of the state; the library writes it once and then closes it
   * @throws Exception to abandon this snapshot; the node keeps its log and tries again later
   */
  StateSnapshot snapshot() throws Exception;

  /**
   * Replaces the entire state with data that a {@link StateSnapshot} wrote, possibly on another
   * replica or in an older version of the application. Called at startup, and when the leader has
   * compacted entries that this node needs. It may take a long time: requests for this group wait
   * or are refused, and other groups are unaffected.
   *
   * @param state the snapshot data, valid only during the call. The stream ends with the state, and
   *     checksums are verified before bytes are returned. A {@code read} may return only a part of
   *     the requested bytes, and {@code available} may return 0 before the end, so use {@code
   *     readNBytes} or {@code DataInputStream.readFully}
   * @throws Exception to halt the node. If the stream itself threw, however, the snapshot file is
   *     corrupt and this method is called again with another snapshot. That call must also discard
   *     any partially restored state
   */
  void restore(InputStream state) throws Exception;
}
