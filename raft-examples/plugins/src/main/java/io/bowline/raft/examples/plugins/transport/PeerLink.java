package io.bowline.raft.examples.plugins.transport;

import io.bowline.raft.grpc.WireCodec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.GroupLink;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One end of a connection between two replicas of a group. It carries the hosts' handshake, and
/// Raft messages once the host has admitted the peer.
///
/// A refusal closes the connection, and [PeerDialer] opens a new one. Reconnecting is therefore the
/// only kind of retry.
///
/// The thread that runs [#serve] makes all calls to the handler, which keeps them in order.
final class PeerLink implements GroupLink {
  final Connection connection;
  private final PeerHello hello;
  private final boolean dialled;
  private final RouteTable routes;
  private volatile @Nullable Peer admitted;

  PeerLink(Connection connection, PeerHello hello, boolean dialled, RouteTable routes) {
    this.connection = connection;
    this.hello = hello;
    this.dialled = dialled;
    this.routes = routes;
  }

  /// Passes the link's events to the handler, until the connection closes.
  void serve(TransportHandler handler) {
    if (!routes.add(this)) {
      if (!dialled) {
        // This is normal while a host starts or stops, so the connection closes without a warning.
        connection.add(new Frame(Frame.Type.REFUSAL, hello.to() + " does not serve " + group()));
      }
      return;
    }
    try {
      if (dialled) {
        connection.add(hello.encode());
        handler.opened(this);
      }
      while (true) {
        deliver(connection.read(WireCodec.MAX_BYTES), handler);
      }
    } catch (IOException e) {
      // Close before leaving the table, so that a late admit cannot enter it again.
      connection.fail(String.valueOf(e.getMessage()));
    } finally {
      connection.close();
      routes.remove(this);
      handler.closed(this);
    }
  }

  private void deliver(Frame frame, TransportHandler handler) throws IOException {
    switch (frame.type) {
      case REFUSAL -> handler.refused(this, frame.text());
      case HANDSHAKE -> {
        HandshakeMessage message = WireCodec.decodeHandshake(frame.body);
        if (message != null) {
          handler.handshakeReceived(this, message);
        }
      }
      case MESSAGE -> {
        Peer from = admitted;
        Message message = from == null ? null : WireCodec.decodeMessage(peer(), frame.body);
        if (from != null && message != null) {
          handler.received(group(), from, message);
        }
      }
      default -> throw new IOException("a peer sent an unexpected frame of type " + frame.type);
    }
  }

  /// Queues a Raft message. Returns false if the queue is full or the connection is closed.
  boolean send(Message message) {
    return connection.offer(List.of(new Frame(Frame.Type.MESSAGE, WireCodec.encode(message))));
  }

  boolean wasAdmitted() {
    return admitted != null;
  }

  @Override
  public GroupId group() {
    return hello.group();
  }

  @Override
  public NodeId peer() {
    return dialled ? hello.to() : hello.from();
  }

  @Override
  public boolean isDialled() {
    return dialled;
  }

  @Override
  public boolean isForEntries() {
    return hello.bulk();
  }

  @Override
  public String remote() {
    return connection.remote();
  }

  @Override
  public void sendHandshake(HandshakeMessage message) {
    connection.add(new Frame(Frame.Type.HANDSHAKE, WireCodec.encode(message)));
  }

  @Override
  public void admit(Peer peer) {
    admitted = peer;
    routes.admit(this, peer);
  }

  @Override
  public void refuse(String reason) {
    connection.add(new Frame(Frame.Type.REFUSAL, reason));
    connection.fail(reason);
  }
}
