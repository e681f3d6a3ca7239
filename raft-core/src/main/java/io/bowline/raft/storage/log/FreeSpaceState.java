package io.bowline.raft.storage.log;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.RaftStorage.RoomListener;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether preallocation is failing for lack of space (durability D-e), and notifies a
 * listener of each change. Thread-safe.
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

  synchronized void lacks(IOException why) {
    boolean tell = lack == null;
    lack = StorageException.inWords("cannot create a log segment", why);
    if (tell && listener != null) {
      listener.room(lack);
    }
  }

  synchronized void found() {
    boolean tell = lack != null;
    lack = null;
    if (tell && listener != null) {
      listener.room(null);
    }
  }
}
