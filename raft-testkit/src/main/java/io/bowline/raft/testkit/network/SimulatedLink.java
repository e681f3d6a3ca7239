package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.GroupWord;
import org.jspecify.annotations.Nullable;

/** One group's view of one end of a connection. */
final class SimulatedLink implements GroupLink {
  private final SimulatedConnection connection;
  private final GroupId group;
  private final boolean dialled;
  private @Nullable Incarnation own;
  private @Nullable Peer admitted;
  private boolean hasAdmitted;
  private boolean opened;

  SimulatedLink(SimulatedConnection connection, GroupId group, boolean dialled) {
    this.connection = connection;
    this.group = group;
    this.dialled = dialled;
  }

  SimulatedConnection connection() {
    return connection;
  }

  private SimulatedTransport here() {
    return dialled ? connection.dialer() : connection.acceptor();
  }

  SimulatedTransport there() {
    return dialled ? connection.acceptor() : connection.dialer();
  }

  @Override
  public GroupId group() {
    return group;
  }

  @Override
  public NodeId peer() {
    return there().local().node();
  }

  @Override
  public boolean isDialled() {
    return dialled;
  }

  @Override
  public boolean isForEntries() {
    return connection.isForEntries();
  }

  @Override
  public String remote() {
    return there().address();
  }

  @Override
  public void say(GroupWord word) {
    if (word instanceof GroupWord.Hello hello) {
      own = hello.self().incarnation();
    } else if (word instanceof GroupWord.Answer answer) {
      own = answer.self().incarnation();
    }
    connection.say(this, word);
  }

  @Override
  public void admit(Peer peer) {
    if (!connection.isBroken() && !here().isGone()) {
      admitted = peer;
      hasAdmitted = true;
      here().admitted(this, peer);
    }
  }

  @Override
  public void refuse(String reason) {
    part();
    connection.refuse(this, reason);
  }

  /** Returns the currently admitted peer, or null if there is none. */
  @Nullable Peer admitted() {
    return admitted;
  }

  /**
   * Returns whether a peer was ever admitted, in which case delayed messages can still be
   * delivered.
   */
  boolean hasAdmitted() {
    return hasAdmitted;
  }

  /** Returns the local incarnation announced in the handshake, or null before then. */
  @Nullable Incarnation own() {
    return own;
  }

  void opened() {
    opened = true;
  }

  /** Revokes the peer's admission, so that no more messages are sent on this link. */
  void part() {
    Peer peer = admitted;
    admitted = null;
    if (peer != null) {
      here().parted(this, peer);
    }
  }

  /** Closes the link and notifies the host once. */
  void closed() {
    part();
    if (opened) {
      opened = false;
      here().closed(this);
    }
  }
}
