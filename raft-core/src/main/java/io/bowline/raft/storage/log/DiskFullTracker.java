package io.bowline.raft.storage.log;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.RaftStorage.RoomListener;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether preallocation is failing for lack of space (durability.md rule D-e), and notifies
 * a listener of each change. Thread-safe.
 */
final class DiskFullTracker {
  private @Nullable RoomListener listener;
  private @Nullable IOException shortage;

  synchronized void setListener(RoomListener to) {
    listener = to;
    if (shortage != null) {
      to.room(shortage);
    }
  }

  synchronized boolean hasShortage() {
    return shortage != null;
  }

  synchronized void reportShortage(IOException why) {
    boolean changed = shortage == null;
    shortage = StorageException.inWords("cannot create a log segment", why);
    if (changed && listener != null) {
      listener.room(shortage);
    }
  }

  synchronized void clearShortage() {
    boolean changed = shortage != null;
    shortage = null;
    if (changed && listener != null) {
      listener.room(null);
    }
  }
}
