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

  /** Where both sides refuse, their two reasons come in turn. */
  private record LastTwo(String newest, @Nullable String other) {}

  private final Map<NodeId, LastTwo> last = new LinkedHashMap<>();

  /** Keeps it; whether it is none of the last two. */
  synchronized boolean isNews(NodeId peer, String what) {
    LastTwo before = last.get(peer);
    if (before != null && what.equals(before.newest())) {
      return false;
    }
    last.put(peer, new LastTwo(what, before == null ? null : before.newest()));
    if (last.size() > MOST) {
      last.remove(last.keySet().iterator().next());
    }
    return before == null || !what.equals(before.other());
  }

  synchronized @Nullable String of(NodeId peer) {
    LastTwo known = last.get(peer);
    return known == null ? null : known.newest();
  }

  /** Messages pass. */
  synchronized void forget(NodeId peer) {
    last.remove(peer);
  }
}
