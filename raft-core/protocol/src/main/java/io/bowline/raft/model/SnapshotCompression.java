package io.bowline.raft.model;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/// Compresses the state machine's data in a snapshot. Each snapshot records the [#code] of its
/// method, and every node that restores it, including followers, needs that method.
///
/// Called on the thread that writes or restores the snapshot. Exceptions are handled like those
/// from the state machine's `writeTo` or `restore`.
public interface SnapshotCompression {
  /// Stores the state uncompressed.
  SnapshotCompression NONE = new NoCompression();

  /// The minimum [#code] for an application-defined method.
  int LEAST_OWN_CODE = 16;

  /// The highest [#code].
  int MAX_CODE = 255;

  /// Returns zlib compression (RFC 1950), which every node can read regardless of its
  /// configuration.
  ///
  /// @param level from 1 (fastest) to 9 (smallest)
  /// @return a method that equals any other with the same level
  /// @throws IllegalArgumentException if the level is out of range
  static SnapshotCompression deflate(int level) {
    return new DeflateCompression(level);
  }

  /// Returns whether the library provides the method. A custom method must not use a reserved code,
  /// because its snapshots would be read with the wrong method.
  ///
  /// @param method the method to check
  /// @return whether it may have a code below [#LEAST_OWN_CODE]
  static boolean isBuiltIn(SnapshotCompression method) {
    return method instanceof NoCompression || method instanceof DeflateCompression;
  }

  /// Returns the code that identifies this method in snapshots. It must never change.
  ///
  /// @return 0 for [#NONE], 1 for [#deflate], or 16 to 255 for a custom method
  int code();

  /// Creates a compressing stream. Called once per snapshot.
  ///
  /// @param out receives the compressed bytes
  /// @return the stream that the state is written to. The library closes it, and it must then close
  ///   `out`
  /// @throws IOException to abandon this snapshot
  OutputStream compress(OutputStream out) throws IOException;

  /// Creates a decompressing stream. Called once per restore.
  ///
  /// @param in supplies the compressed bytes
  /// @return the stream that the state is read from. The library closes it, possibly before its end
  /// @throws IOException if the input was not written by [#compress]
  InputStream decompress(InputStream in) throws IOException;
}
