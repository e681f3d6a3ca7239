package io.bowline.raft.runtime.handshake;

import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.GroupWord;

/** The events of a transport that concern the handshakes of one group. Any thread. */
public interface HandshakeHandler {
  /** A stream that this host has dialled may carry the group. */
  void opened(GroupLink link);

  /** A word of a handshake. */
  void said(GroupLink link, GroupWord word);

  /** The other side refused the group on that stream. */
  void refused(GroupLink link, String reason);

  /** That stream carries the group no more. */
  void closed(GroupLink link);
}
