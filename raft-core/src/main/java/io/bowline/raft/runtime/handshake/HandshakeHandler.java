package io.bowline.raft.runtime.handshake;

import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.GroupWord;

/** Receives the transport's handshake events for one group, on any thread. */
public interface HandshakeHandler {
  /** Called when a link that this host dialled is ready for the group's handshake. */
  void onLinkOpened(GroupLink link);

  /** Called when a handshake message arrives. */
  void onMessage(GroupLink link, GroupWord message);

  /** Called when the peer rejects the group on this link. */
  void onLinkRefused(GroupLink link, String reason);

  /** Called when the link is closed for this group. */
  void onLinkClosed(GroupLink link);
}
