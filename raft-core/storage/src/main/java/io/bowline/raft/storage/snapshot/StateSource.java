package io.bowline.raft.storage.snapshot;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;

/// A state that can be written once, as bytes that a state machine's `restore` reads.
///
/// Every `StateSnapshot` is one, and applications implement that interface. This one lets the
/// storage packages accept a snapshot without depending on the state machine's API.
@FunctionalInterface
public interface StateSource extends Closeable {
  /// Writes the entire state. Called at most once.
  ///
  /// @param out accepts any amount of data; valid only during the call, and need not be closed
  /// @throws Exception to discard everything that was written
  void writeTo(OutputStream out) throws Exception;

  /// Releases the state's resources. Called once, whether or not it was written. The default does
  /// nothing.
  ///
  /// @throws IOException if releasing fails; the exception is logged
  @Override
  default void close() throws IOException {}
}
