package io.bowline.raft.multigroup;

import io.bowline.raft.model.NodeId;

/** Takes a host's words to another host, or to itself; or drops them. Any thread, never blocks. */
@FunctionalInterface
public interface HostMessageSender {
  /** Never calls back on this thread. */
  void tell(NodeId to, HostMessage word);
}
