package io.bowline.raft.client;

import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One connection and what was sent over it and is not answered; tells the loop what happens. */
final class NodeConnection implements ClientTransport.Listener {
  final String address;
  final CallRingBuffer inFlight = new CallRingBuffer();

  /** Of the conversation with the nearest node. */
  final boolean isForReads;

  /** Open, and the last send was taken. */
  boolean writable;

  /**
   * Until its node shows that it leads, it gets one request for a leader at a time. Also behind a
   * hint: that may be stale, and a new leader is spared the backlog of all clients in one instant.
   */
  boolean probing = true;

  /** The id of the newest request that only a leader answers; 0 if there was none. */
  long leaderRequest;

  /** Its node has answered as a leader does. */
  boolean hasLed;

  /** Its node has last answered that it does not lead: nothing is wrong with the link. */
  boolean follows;

  /** Under way on this link; without an answer to it nothing else is asked. */
  @Nullable PendingCall greeting;

  /** The node has said that its group is of the founding that this client talks to. */
  boolean greeted;

  boolean open;
  boolean closed;

  /** Since when nothing was heard although something was asked; or when it began to connect. */
  long silentSinceNanos;

  /** A request was given up here, and nothing was heard since: the next one ends no silence. */
  boolean owesAnAnswer;

  /** When a link that is left is closed, whatever it still owes. */
  long lingerUntilNanos;

  private final ClientLoop loop;
  private ClientTransport.@Nullable Connection connection;

  NodeConnection(String address, boolean isForReads, ClientLoop loop, long nowNanos) {
    this.address = address;
    this.isForReads = isForReads;
    this.loop = loop;
    this.silentSinceNanos = nowNanos;
  }

  void connect(ClientTransport transport) {
    connection = transport.connect(address, this);
  }

  boolean send(List<ClientRequest> batch) {
    ClientTransport.Connection there = connection;
    return there != null && there.send(batch);
  }

  void close() {
    closed = true;
    writable = false;
    ClientTransport.Connection there = connection;
    if (there != null) {
      there.close();
    }
  }

  /** Nothing is known of its node's role any more. */
  void forgetRole() {
    probing = true;
    leaderRequest = 0;
    hasLed = false;
    follows = false;
  }

  /** Something is about to be asked: the silence begins, unless it has begun. */
  void asks(long nowNanos) {
    if (inFlight.isEmpty() && !owesAnAnswer) {
      silentSinceNanos = nowNanos;
    }
  }

  void heard(long nowNanos) {
    silentSinceNanos = nowNanos;
    owesAnAnswer = false;
  }

  /** Not open yet, or something asked is not answered. */
  boolean isWaiting() {
    return !open || !inFlight.isEmpty();
  }

  @Override
  public void opened() {
    loop.post(all -> all.of(this).opened(this));
  }

  @Override
  public void replies(List<ClientReply> replies) {
    loop.post(all -> all.of(this).answered(this, replies));
  }

  @Override
  public void writable() {
    loop.post(all -> all.of(this).writable(this));
  }

  @Override
  public void closed(String reason) {
    loop.post(all -> all.of(this).lost(this, reason));
  }
}
