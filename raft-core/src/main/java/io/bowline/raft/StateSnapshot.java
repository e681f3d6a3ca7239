package io.bowline.raft;

import io.bowline.raft.storage.snapshot.StateSource;
import java.io.IOException;
import java.io.OutputStream;

/**
 * An immutable view of the state of a {@link Snapshottable} state machine at one log index. For a
 * state in files, use {@link DirectorySnapshot}.
 */
@FunctionalInterface
public interface StateSnapshot extends StateSource {
  /**
   * Writes the entire state. Called at most once, on a background thread, while the state machine
   * continues to apply commands. Writes to the stream may block because of the snapshot rate limit.
   * They throw if the node must close or restore a newer snapshot, which waits for this method.
   *
   * @param out accepts any amount of data; valid only during the call, and need not be closed
   * @throws Exception to abandon this snapshot. The node deletes the partial file, keeps its log
   *     and takes another snapshot later
   */
  @Override
  void writeTo(OutputStream out) throws Exception;

  /**
   * Releases this view's resources. Called once, after the snapshot has been written or abandoned.
   * The default does nothing.
   *
   * @throws IOException if releasing fails; the exception is logged
   */
  @Override
  default void close() throws IOException {}
}
