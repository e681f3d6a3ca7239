package io.bowline.raft;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.storage.snapshot.StateSource;
import java.io.IOException;
import java.io.OutputStream;

/// A view of the state of a [Snapshottable] state machine at one log index.
///
/// By default, the node writes and closes the view before it applies the next command, so the view
/// may read the live state. The group waits for that. A large state can keep serving, by returning
/// an [isolated][#isolated] view:
///
/// ```java
/// public StateSnapshot snapshot() {
///   Accounts captured = accounts; // immutable: apply replaces it
///   return StateSnapshot.isolated(out -> captured.writeTo(out));
/// }
/// ```
///
/// For a state in files, use [DirectorySnapshot].
@FunctionalInterface
public interface StateSnapshot extends StateSource {
  /// Declares that later commands cannot change what a view writes.
  ///
  /// @param view must share no mutable object with the state. A copy of a map still shares the
  ///   map's values
  /// @return a view that writes and closes `view`, and [is isolated][#isIsolated]
  static StateSnapshot isolated(StateSnapshot view) {
    requireNonNull(view, "view");
    return new StateSnapshot() {
      @Override
      public boolean isIsolated() {
        return true;
      }

      @Override
      public void writeTo(OutputStream out) throws Exception {
        view.writeTo(out);
      }

      @Override
      public void close() throws IOException {
        view.close();
      }
    };
  }

  /// Tells whether later commands cannot change what [#writeTo] writes. The node writes such a view
  /// on a background thread, while it applies commands. It treats every view of a [DurableState]
  /// that way, whatever this method returns.
  ///
  /// @return false by default
  default boolean isIsolated() {
    return false;
  }

  /// Writes the entire state. Called at most once. On a background thread, writes to the stream may
  /// block because of the snapshot rate limit. They throw if the node must close or restore a newer
  /// snapshot, which waits for this method.
  ///
  /// @param out accepts any amount of data; valid only during the call, and need not be closed
  /// @throws Exception to abandon this snapshot. The node deletes the partial file, keeps its log
  ///   and takes another snapshot later
  @Override
  void writeTo(OutputStream out) throws Exception;

  /// Releases this view's resources. Called once, after the snapshot has been written or abandoned.
  /// The default does nothing.
  ///
  /// @throws IOException if releasing fails; the exception is logged
  @Override
  default void close() throws IOException {}
}
