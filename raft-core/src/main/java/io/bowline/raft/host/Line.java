package io.bowline.raft.host;

import io.bowline.raft.model.NodeId;

/** Takes a host's words to another host, or to itself; or drops them. Any thread, never blocks. */
@FunctionalInterface
public interface Line {
  /** Never calls back on this thread. */
  void tell(NodeId to, HostWord word);
}
