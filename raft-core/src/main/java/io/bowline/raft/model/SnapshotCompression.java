package io.bowline.raft.model;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Makes the state machine's part of a snapshot smaller. A snapshot says by its {@link #code} how it
 * was written: a node that has to restore it, perhaps a leader's, needs the same. Called on the
 * thread that writes or restores; what it throws is met like an exception of the state machine's
 * {@code writeTo} or {@code restore}.
 */
public interface SnapshotCompression {
  /** The state is stored as the machine writes it. */
  SnapshotCompression NONE = new NoCompression();

  /** The lowest {@link #code} of an embedder's own. */
  int LEAST_OWN_CODE = 16;

  /** The highest {@link #code}. */
  int MOST_CODE = 255;

  /**
   * Zlib's (RFC 1950), which every node can read, whatever it is set to.
   *
   * @param level 1, the fastest, to 9, the smallest
   * @return the same for each call
   * @throws IllegalArgumentException if there is no such level
   */
  static SnapshotCompression deflate(int level) {
    return new DeflateCompression(level);
  }

  /**
   * Whether the library brings it: a lower code of anybody else's would be read by another method.
   *
   * @param method in question
   * @return whether it may have a code below {@link #LEAST_OWN_CODE}
   */
  static boolean isBuiltIn(SnapshotCompression method) {
    return method instanceof NoCompression || method instanceof DeflateCompression;
  }

  /**
   * What snapshots call it: 0 for {@link #NONE}, 1 for {@link #deflate}, 16 to 255 for others'.
   *
   * @return always the same
   */
  int code();

  /**
   * Called once for each snapshot.
   *
   * @param out takes what is stored
   * @return takes the state; it is closed at its end, and closes {@code out}
   * @throws IOException gives up that snapshot
   */
  OutputStream compress(OutputStream out) throws IOException;

  /**
   * Called once for each restore.
   *
   * @param in gives what was stored
   * @return gives the state; it is closed when the machine has read what it wants
   * @throws IOException if that is not what {@link #compress} writes
   */
  InputStream decompress(InputStream in) throws IOException;
}
