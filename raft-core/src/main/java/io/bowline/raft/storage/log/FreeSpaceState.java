package io.bowline.raft.storage.log;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.RaftStorage.RoomListener;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Remembers whether room for more entries could be prepared (durability D-e), and tells each
 * change.
 */
final class FreeSpaceState {
  private @Nullable RoomListener listener;
  private @Nullable IOException lack;

  synchronized void listen(RoomListener to) {
    listener = to;
    if (lack != null) {
      to.room(lack);
    }
  }

  synchronized boolean lacking() {
    return lack != null;
  }

  /** Preparing failed. */
  synchronized void lacks(IOException why) {
    boolean tell = lack == null;
    lack = StorageException.inWords("no segment is made", why);
    if (tell && listener != null) {
      listener.room(lack);
    }
  }

  /** Preparing succeeded. */
  synchronized void found() {
    boolean tell = lack != null;
    lack = null;
    if (tell && listener != null) {
      listener.room(null);
    }
  }
}
