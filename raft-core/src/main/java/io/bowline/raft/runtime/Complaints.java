package io.bowline.raft.runtime;

import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The last thing that was amiss in the handshake with each node. Safe from any thread. */
final class Complaints {
  /** Strangers come under any number of names: more of them are forgotten, oldest first. */
  static final int MOST = 4 * Membership.MAX_MEMBERS;

  private final Map<NodeId, String> last = new LinkedHashMap<>();

  /** Keeps it; whether it is another one than before. */
  synchronized boolean isNews(NodeId peer, String what) {
    String before = last.put(peer, what);
    if (last.size() > MOST) {
      last.remove(last.keySet().iterator().next());
    }
    return !what.equals(before);
  }

  synchronized @Nullable String of(NodeId peer) {
    return last.get(peer);
  }

  /** Messages pass. */
  synchronized void forget(NodeId peer) {
    last.remove(peer);
  }
}
