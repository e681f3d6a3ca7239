package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.limit.AcceptedStream;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.PeerBatchCodec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A stream opened by a peer, on which the peer sends requests and this host replies. The first
/// message must be a hello, which identifies the peer. Nothing else is processed until the hello
/// shows that the peer is in the same cluster.
public final class InboundPeerStream extends PeerStream {
  /// Limit on the handshakes that a node may start for groups that are not open here, each of which
  /// is kept in memory. It applies only to a node that shares no group with this host.
  static final int MAX_UNSERVED_GROUPS = 1_024;

  /// Estimated memory that this stream retains for each group whose handshake the peer has started.
  private static final int BYTES_PER_BINDING = 512;

  /// One acknowledgement covers the messages that arrive within this time.
  private static final long ACK_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /// The HTTP/2 window for a member's entries and snapshots. It is meant never to bind, because the
  /// leaders' send windows pace the link. It costs no memory, because reading never pauses.
  private static final int MEMBER_WINDOW_BYTES = 256 << 20;

  private final ServerCall<byte[], OutgoingMessage> call;
  private final AcceptedStream inbound;

  // The remaining fields are confined to the connection's event loop.
  private final EntryAssembler assembler = new EntryAssembler();
  private long messagesRead;
  private long partsRead;
  private boolean ackScheduled;
  private long lastHostReplyNanos = context.nanoTime();

  private InboundPeerStream(
      TransportContext context,
      ConnectionKind kind,
      ServerCall<byte[], OutgoingMessage> call,
      AcceptedStream inbound) {
    super(context, kind);
    this.inbound = inbound;
    this.call = call;
  }

  /// Starts serving an incoming peer call and returns its listener.
  public static ServerCall.Listener<byte[]> serve(
      TransportContext context,
      ConnectionKind kind,
      ServerCall<byte[], OutgoingMessage> call,
      Metadata headers,
      AcceptedStream inbound) {
    InboundPeerStream endpoint = new InboundPeerStream(context, kind, call, inbound);
    inbound.setCloseHandler(endpoint::end);
    call.sendHeaders(new Metadata());
    call.setOnReadyThreshold(StreamSendBuffer.READY_THRESHOLD_BYTES);
    call.request(1);
    return endpoint.listener();
  }

  private ServerCall.Listener<byte[]> listener() {
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] bytes) {
        // Reading never pauses, because the leader limits the data in flight. No single request
        // can replace these, because gRPC counts even Integer.MAX_VALUE down to zero.
        call.request(1);
        messagesRead++;
        receive(bytes);
        scheduleAck();
      }

      @Override
      public void onReady() {
        sendBuffer.drain();
      }

      @Override
      public void onHalfClose() {
        sendBuffer.finish(() -> call.close(Status.OK, new Metadata()));
        onClosed();
      }

      @Override
      public void onCancel() {
        sendBuffer.close();
        onClosed();
      }

      @Override
      public void onComplete() {
        sendBuffer.close();
        onClosed();
      }
    };
  }

  private void scheduleAck() {
    if (!ackScheduled && peer() != null) {
      ackScheduled = true;
      inbound.connection.socket.schedule(
          ACK_DELAY_NANOS,
          () -> {
            ackScheduled = false;
            sendAck();
          });
    }
  }

  private void sendAck() {
    sendHandshake(new StreamAck(messagesRead, partsRead).encode());
  }

  @Override
  void onOpened(LocalNode node) {
    if (inbound.onHello()) {
      sendHandshake(context.hello(kind));
      context.onInboundConnection(node.node());
    } else {
      abort("connection limit reached");
    }
  }

  /// Handles a message of one group's handshake. If the group is not open here yet, the peer's
  /// opening message (its hello) is saved and delivered when the group opens.
  @Override
  void onHandshake(Packet.Handshake packet) throws IOException {
    HandshakeMessage message = packet.message();
    GroupId group = message.group();
    if (message instanceof HandshakeMessage.Hello hello) {
      if (bindings.size() >= NetworkInputChecks.MAX_GROUPS && !bindings.containsKey(group)) {
        throw new IOException(
            "the peer started handshakes for over "
                + NetworkInputChecks.MAX_GROUPS
                + " groups on one stream");
      }
      if (bindings.size() >= MAX_UNSERVED_GROUPS + context.groups.size() && isUnknownPeer()) {
        // The peer may be a member of groups that this host has yet to open. It must be able to
        // reconnect, so its address is neither banned nor charged for a malformed message.
        reset(
            "the peer started handshakes for over "
                + MAX_UNSERVED_GROUPS
                + " groups that are not served here");
        return;
      }
      GroupStreamBinding link = bindingFor(group);
      chargeRetainedBytes();
      setRemoteNumber(packet.number(), link);
      link.hello = hello;
      if (context.groups.contains(group)) {
        deliverHandshake(link, hello);
      } else {
        String reason = context.local.node() + " does not serve group " + group;
        sendHandshake(new Packet.Refused(group, reason, true));
      }
    } else if (message instanceof HandshakeMessage.Confirm) {
      GroupStreamBinding link = bindings.get(group);
      if (link != null && context.groups.contains(group)) {
        deliverHandshake(link, message);
      }
    } else {
      throw new IOException(
          "unexpected "
              + message.getClass().getSimpleName()
              + " from the connecting side, which may send only requests");
    }
  }

  @Override
  void onMemberMessage() {
    if (kind != ConnectionKind.CONTROL) {
      inbound.widenWindow(MEMBER_WINDOW_BYTES);
    }
  }

  private void chargeRetainedBytes() {
    inbound.setRetainedBytes((long) BYTES_PER_BINDING * bindings.size() + assembler.heldBytes());
  }

  @Override
  void onHostMessage(Payload message) throws IOException {
    if (kind == ConnectionKind.CONTROL) {
      deliverHostMessage(message);
    } else if (kind == ConnectionKind.ENTRIES) {
      onPart(message);
    } else {
      throw new IOException(
          "received a host-to-host message on a stream other than the control stream");
    }
  }

  private void onPart(Payload part) throws IOException {
    byte[] whole = assembler.add(part);
    chargeRetainedBytes();
    partsRead++;
    sendAck();
    if (whole != null) {
      for (Packet packet : PeerBatchCodec.decode(whole, node().node())) {
        if (!(packet instanceof Packet.Raft raft)) {
          throw new IOException("the peer sent a packet other than a Raft message in parts");
        }
        onRaftMessage(raft);
      }
    }
  }

  /// Delivers a host-to-host control message, and replies with an empty one at most twice a second.
  /// If all groups are idle and have stopped their heartbeats, the peer has no other evidence that
  /// this host serves them.
  private void deliverHostMessage(Payload message) {
    context.handler.onHostMessage(node().node(), message);
    if (context.nanoTime() - lastHostReplyNanos > OutboundPeerStream.RESPONSIVE_WINDOW_NANOS / 4) {
      lastHostReplyNanos = context.nanoTime();
      sendBuffer.offer(new Packet.HostMessage(Payload.EMPTY));
    }
  }

  /// Returns whether the remote node is unknown, meaning that this host has no outbound stream to
  /// it. Always false before any group is open, because peers connect to a starting host before it
  /// has learned who they are.
  private boolean isUnknownPeer() {
    return !context.groups.isEmpty()
        && context.streams.stream().noneMatch(other -> node().node().equals(other.expectedPeer()));
  }

  /// Continues the handshake of a group that has just opened here, if the peer started that
  /// handshake earlier.
  public void groupOpened(GroupId group) {
    withHandlerLock(() -> {
      GroupStreamBinding link = bindings.get(group);
      HandshakeMessage.Hello hello = link == null ? null : link.hello;
      if (link != null && hello != null && !link.knownToHandler && context.groups.contains(group)) {
        deliverHandshake(link, hello);
      }
    });
  }

  /// Handles the peer's refusal of a group. This side does not retry, because the peer opened the
  /// stream and restarts the handshake when it is ready.
  @Override
  void onRemoteRefusal(GroupStreamBinding link, String reason, boolean notServed) {
    if (notServed) {
      unbind(link);
      notifyClosed(link);
    } else {
      notifyRefused(link, reason);
    }
  }

  @Override
  void onLocalRefusal(GroupStreamBinding link) {}

  @Override
  @Nullable NodeId expectedPeer() {
    return null;
  }

  @Override
  Attributes attributes() {
    return call.getAttributes();
  }

  @Override
  String remote() {
    return String.valueOf(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
  }

  @Override
  void endCall(String reason) {
    Runnable close =
        () -> call.close(Status.FAILED_PRECONDITION.withDescription(reason), new Metadata());
    sendBuffer.finish(close);
    context.after(
        TransportLimits.CLOSE_GRACE_NANOS,
        // Drop unsent packets after the grace period, so that the call closes even if the peer is
        // not reading.
        sendBuffer::clear);
    context.after(TransportLimits.CLOSE_GRACE_NANOS, sendBuffer::drain);
  }

  @Override
  void abortCall(String reason) {
    Runnable close = () -> call.close(Status.DATA_LOSS.withDescription(reason), new Metadata());
    if (!sendBuffer.abandon(close)) {
      try {
        close.run(); // The send buffer is closed, so no send can race with closing the call.
      } catch (IllegalStateException _) {
        // The call is already closed.
        onClosed();
      }
    }
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  void transmit(OutgoingMessage message) {
    call.sendMessage(message);
  }
}
