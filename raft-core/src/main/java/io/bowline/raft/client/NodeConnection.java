package io.bowline.raft.client;

import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A connection to one node, with its unanswered requests. The listener methods run on transport
 * threads and only post events to the client loop, which owns the mutable state.
 */
final class NodeConnection implements ClientTransport.Listener {
  final String address;
  final CallRingBuffer inFlight = new CallRingBuffer();

  /** Whether this connection belongs to the dispatcher for {@code readFrom} reads. */
  final boolean isForReads;

  /** Whether the connection is open and accepted the last send. */
  boolean writable;

  /**
   * True until the node proves to be the leader; until then it gets one leader-only request at a
   * time. This also applies after a hint, which may be stale, and keeps all clients from flooding a
   * new leader at once.
   */
  boolean probing = true;

  /** The id of the newest request that only a leader answers; 0 if there was none. */
  long leaderRequest;

  /** Whether the node has served a request that only a leader can serve. */
  boolean servedAsLeader;

  /** Whether the node last replied {@code NotLeader}, so the connection is healthy and reusable. */
  boolean repliedNotLeader;

  /** The handshake in flight, if any. No other request is sent until it is answered. */
  @Nullable PendingCall handshake;

  /**
   * Whether the node has confirmed that its group has the bootstrap ID (the unique identity of a
   * group) that this client expects.
   */
  boolean handshakeComplete;

  boolean open;
  boolean closed;

  /** When the current wait for a reply began, or when connecting started. */
  long silentSinceNanos;

  /**
   * Whether a request was abandoned and no reply has arrived since. If so, the next request does
   * not restart the reply timer.
   */
  boolean hasOverdueReply;

  /** When an abandoned connection is closed even if it still has unanswered requests. */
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
    ClientTransport.Connection current = connection;
    return current != null && current.send(batch);
  }

  void close() {
    closed = true;
    writable = false;
    ClientTransport.Connection current = connection;
    if (current != null) {
      current.close();
    }
  }

  /** Discards what was learned about the node's role. */
  void forgetRole() {
    probing = true;
    leaderRequest = 0;
    servedAsLeader = false;
    repliedNotLeader = false;
  }

  /** Starts the reply timer before a send, unless it is already running. */
  void startReplyTimer(long nowNanos) {
    if (inFlight.isEmpty() && !hasOverdueReply) {
      silentSinceNanos = nowNanos;
    }
  }

  void onReplyReceived(long nowNanos) {
    silentSinceNanos = nowNanos;
    hasOverdueReply = false;
  }

  /** Whether the connection is still opening or has unanswered requests. */
  boolean isWaiting() {
    return !open || !inFlight.isEmpty();
  }

  @Override
  public void opened() {
    loop.post(all -> all.of(this).onOpened(this));
  }

  @Override
  public void replies(List<ClientReply> replies) {
    loop.post(all -> all.of(this).onReplies(this, replies));
  }

  @Override
  public void writable() {
    loop.post(all -> all.of(this).onWritable(this));
  }

  @Override
  public void closed(String reason) {
    loop.post(all -> all.of(this).onClosed(this, reason));
  }
}
