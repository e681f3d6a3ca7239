package io.bowline.raft.bootstrap;

import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupLink;
import org.jspecify.annotations.Nullable;

/** The state that {@link BootstrapProtocol} keeps for one peer. */
final class PeerBootstrapState {
  /** The latest outbound control stream to the peer, or null if it has closed. */
  @Nullable GroupLink link;

  /** The sequence number of the latest handshake hello sent to the peer. */
  long helloNumber;

  /** The reply to the latest hello. No other message can advance the bootstrap (identity 5). */
  @Nullable DirectoryState reply;

  /** The state in the peer's last hello or reply. Used only for status and to detect changes. */
  @Nullable DirectoryState lastReported;

  /** Whether the peer was rejected for having a different initial member list. */
  boolean hasOtherList;
}
