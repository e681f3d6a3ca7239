package io.bowline.raft.storage.log;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.storage.RaftStorage.DiskSpaceListener;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Tracks whether preallocation is failing for lack of space (durability.md rule D-e), and notifies
/// a listener of each change. Thread-safe.
final class DiskFullTracker {
  private @Nullable DiskSpaceListener listener;
  private @Nullable IOException shortage;

  synchronized void setListener(DiskSpaceListener to) {
    listener = to;
    if (shortage != null) {
      to.diskSpaceChanged(shortage);
    }
  }

  synchronized boolean hasShortage() {
    return shortage != null;
  }

  synchronized void reportShortage(IOException why) {
    boolean changed = shortage == null;
    shortage = StorageException.withRemedy("cannot create a log segment", why);
    if (changed && listener != null) {
      listener.diskSpaceChanged(shortage);
    }
  }

  synchronized void clearShortage() {
    boolean changed = shortage != null;
    shortage = null;
    if (changed && listener != null) {
      listener.diskSpaceChanged(null);
    }
  }
}
