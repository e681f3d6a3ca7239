package io.bowline.raft.runtime;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.transport.DirectoryState;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The directories that are connected and not complete: a membership could bring them in (identity
 * 16). Safe from any thread.
 */
final class JoiningDirectories {
  /** Strangers come under any number of names: more of them are forgotten, oldest first. */
  static final int MOST = 64;

  private final Map<NodeId, DirectoryState> waiting = new LinkedHashMap<>();

  /** That directory waits under the id; null if none does any more. */
  synchronized void put(NodeId id, @Nullable DirectoryState directory) {
    if (directory == null) {
      waiting.remove(id);
    } else if (waiting.put(id, directory) == null && waiting.size() > MOST) {
      waiting.remove(waiting.keySet().iterator().next());
    }
  }

  synchronized @Nullable DirectoryState of(NodeId id) {
    return waiting.get(id);
  }
}
