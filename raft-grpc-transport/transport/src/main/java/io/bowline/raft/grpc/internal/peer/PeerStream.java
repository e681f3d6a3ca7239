package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.Caller;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.PeerBatchCodec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Attributes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// The logic common to both ends of a stream between two nodes. Packets are delivered to the host's
/// `TransportHandler` immediately, in arrival order.
///
/// [#handlerLock] is held while that handler runs. To avoid deadlock, it is never acquired while
/// another lock is held, and methods that the handler may call never acquire it.
public abstract class PeerStream implements StreamSendBuffer.Sink<Packet> {
  /// Extra queue space for handshake messages: enough for one message for each of 32,768 groups.
  private static final long MAX_QUEUED_HANDSHAKE_BYTES = 32L << 20;

  final TransportContext context;
  final ConnectionKind kind;
  public final StreamSendBuffer<Packet> sendBuffer;
  final ReentrantLock handlerLock = new ReentrantLock();
  final Map<GroupId, GroupStreamBinding> bindings = new ConcurrentHashMap<>();

  /// The state of each group on this stream, keyed by the number that identifies the group in the
  /// remote side's packets.
  private final Map<Integer, GroupStreamBinding> bindingsByRemoteNumber = new ConcurrentHashMap<>();

  private final Set<Integer> usedGroupNumbers = ConcurrentHashMap.newKeySet();
  private volatile @Nullable LocalNode peer;
  private volatile boolean ended;
  private int lastGroupNumber;
  private boolean closeReported;

  PeerStream(TransportContext context, ConnectionKind kind) {
    this.context = context;
    this.kind = kind;
    this.sendBuffer =
        new StreamSendBuffer<>(
            context.limits.queueBytes(kind),
            TransportLimits.BATCH_BYTES,
            PeerBatchCodec::byteLength,
            this);
  }

  /// Returns the node that this side dialed, or `null` for an inbound stream.
  abstract @Nullable NodeId expectedPeer();

  /// Called after the remote node has identified itself in its first message and has been accepted.
  abstract void onOpened(LocalNode node);

  /// Handles a group handshake message from the remote side.
  abstract void onHandshake(Packet.Handshake handshake) throws IOException;

  /// Handles a received message that belongs to no Raft group.
  abstract void onHostMessage(Payload content) throws IOException;

  /// Called when the remote side refuses a group or stops serving it.
  abstract void onRemoteRefusal(GroupStreamBinding binding, String reason, boolean notServed);

  /// Called after this side has refused a group's handshake.
  abstract void onLocalRefusal(GroupStreamBinding binding);

  /// Returns gRPC's connection attributes. Valid after the first message has arrived.
  abstract Attributes attributes();

  /// Describes the remote side for logs. Works even before the remote node has identified itself.
  abstract String remote();

  /// Closes the call after the send queue has drained or the grace period has expired.
  abstract void endCall(String reason);

  /// Closes the call immediately.
  abstract void abortCall(String reason);

  /// Returns the node at the other end, or `null` until it has identified itself and been accepted.
  final @Nullable LocalNode peer() {
    return peer;
  }

  final LocalNode node() {
    LocalNode known = peer;
    if (known == null) {
      throw new IllegalStateException(
          "the peer is not identified yet: no hello has been received on this stream");
    }
    return known;
  }

  final boolean isEnded() {
    return ended;
  }

  final void receive(byte[] bytes) {
    handlerLock.lock();
    try {
      LocalNode known = peer;
      for (Packet packet : PeerBatchCodec.decode(bytes, known == null ? null : known.node())) {
        if (!ended && !context.isClosed()) {
          onPacket(packet);
        }
      }
    } catch (IOException e) {
      String reason = NetworkInputChecks.sanitize(e);
      context.warnings.warn("invalid message from a peer", name(), reason);
      abort(reason);
    } catch (RuntimeException | Error e) {
      onFailure(e);
    } finally {
      handlerLock.unlock();
    }
  }

  void onPacket(Packet packet) throws IOException {
    switch (packet) {
      case Packet.Raft raft -> onRaftMessage(raft);
      case Packet.NodeHello hello -> onNodeHello(hello);
      case Packet.Handshake handshake -> {
        if (peer == null) {
          throw new IOException("received a group handshake message before the node's hello");
        }
        onHandshake(handshake);
      }
      case Packet.HostMessage content -> {
        if (peer == null) {
          throw new IOException("received a host-to-host message before the handshake");
        }
        onHostMessage(content.bytes());
      }
      case Packet.Refused refused -> onRefused(refused);
    }
  }

  private void onNodeHello(Packet.NodeHello hello) throws IOException {
    if (peer != null) {
      throw new IOException("the peer sent a duplicate hello (handshake message)");
    }
    String refusal = identityProblem(hello.node().node());
    refusal =
        refusal == null
            ? HelloValidator.refusal(context.local, kind, expectedPeer(), hello)
            : refusal;
    if (refusal != null) {
      context.warnings.warn("refused a peer", hello.node().node(), refusal);
      sendHandshake(new Packet.Refused(null, refusal, false));
      end(refusal);
      return;
    }
    peer = hello.node();
    context.streams.add(this);
    onOpened(hello.node());
  }

  /// Checks the claimed node ID against the certificate. Returns the reason for rejection, or null.
  private @Nullable String identityProblem(NodeId claimed) {
    try {
      Caller proven = context.accessControl.authenticateNode(attributes());
      return proven == null || context.accessControl.isNode(attributes(), claimed)
          ? null
          : "the peer claims to be "
              + claimed
              + " but has the certificate of node '"
              + proven.name()
              + "'";
    } catch (AccessControl.RejectedException refused) {
      return refused.getMessage();
    }
  }

  private void onRefused(Packet.Refused refused) {
    GroupId group = refused.group();
    if (group == null) {
      context.warnings.warn("refused by a peer", name(), refused.reason());
      end(refused.reason());
      return;
    }
    GroupStreamBinding binding = bindings.get(group);
    if (binding == null) {
      return;
    }
    if (!refused.notServed()) {
      context.warnings.warn("refused by a peer", name(), List.of(group), refused.reason());
    }
    onRemoteRefusal(binding, refused.reason(), refused.notServed());
  }

  final void onRaftMessage(Packet.Raft raft) throws IOException {
    Message message = raft.message();
    boolean inbound = expectedPeer() == null;
    if (ConnectionKind.of(message) != kind || message.isReply() == inbound) {
      throw new IOException(
          "the peer sent "
              + message.getClass().getSimpleName()
              + " on the wrong connection for that message type");
    }
    String problem = message.problem();
    if (problem != null) {
      throw new IOException(message.getClass().getSimpleName() + " is inconsistent: " + problem);
    }
    GroupStreamBinding binding = bindingsByRemoteNumber.get(raft.group());
    Peer from = binding == null ? null : binding.admitted();
    if (binding != null && from != null) {
      onMemberMessage();
      context.handler.received(binding.group(), from, message);
    }
  }

  /// Called for each Raft message from a replica that its group has admitted.
  void onMemberMessage() {}

  /// Queues a Raft message. Returns false if the send queue is full.
  boolean send(Packet.Raft packet) {
    return sendBuffer.offer(packet);
  }

  /// Returns the object that holds the group's state on this stream, creating it if necessary.
  final GroupStreamBinding bindingFor(GroupId group) {
    return bindings.computeIfAbsent(group, g -> new GroupStreamBinding(this, g, nextGroupNumber()));
  }

  /// Returns an unused group number. Peers reject numbers above `MAX_GROUPS`, so they wrap around.
  /// Cycling delays reuse, so a late packet is not attributed to another group.
  private int nextGroupNumber() {
    for (int i = 0; i < NetworkInputChecks.MAX_GROUPS; i++) {
      lastGroupNumber = lastGroupNumber % NetworkInputChecks.MAX_GROUPS + 1;
      if (usedGroupNumbers.add(lastGroupNumber)) {
        return lastGroupNumber;
      }
    }
    throw new IllegalStateException(
        "two hosts can share at most " + NetworkInputChecks.MAX_GROUPS + " groups");
  }

  /// Records the number that the remote side's packets will carry in place of this group's ID.
  final void setRemoteNumber(int number, GroupStreamBinding binding) {
    bindingsByRemoteNumber.remove(binding.remoteNumber, binding);
    binding.remoteNumber = number;
    bindingsByRemoteNumber.put(number, binding);
  }

  /// Delivers a message of one group's handshake to the host's `TransportHandler`.
  final void deliverHandshake(GroupStreamBinding binding, HandshakeMessage content) {
    binding.knownToHandler = true;
    context.handler.handshakeReceived(binding, content);
  }

  /// Stops the group's Raft messages on this stream after its handshake was refused. Reports the
  /// refusal to the host, unless the host was never told about the group on this stream.
  final void notifyRefused(GroupStreamBinding binding, String reason) {
    binding.revokeAdmission();
    if (binding.knownToHandler) {
      context.handler.refused(binding, reason);
    }
  }

  /// Detaches a group from this stream. Returns false if it was already detached.
  final boolean unbind(GroupStreamBinding binding) {
    binding.end();
    bindingsByRemoteNumber.remove(binding.remoteNumber, binding);
    boolean removed = bindings.remove(binding.group(), binding);
    if (removed) {
      usedGroupNumbers.remove(binding.number);
    }
    return removed;
  }

  /// Notifies the host that a group was detached from this stream, unless the host was never told
  /// that it was attached. The caller must hold `handlerLock`.
  final void notifyClosed(GroupStreamBinding binding) {
    if (binding.knownToHandler) {
      binding.knownToHandler = false;
      context.handler.closed(binding);
    }
  }

  /// Detaches a group that this host has closed from the stream, and notifies the peer.
  /// Thread-safe.
  public final void groupClosed(GroupId group) {
    GroupStreamBinding binding = bindings.get(group);
    if (binding != null && unbind(binding)) {
      String reason = context.local.node() + " does not serve group " + group + " any more";
      sendHandshake(new Packet.Refused(group, reason, true));
      context.after(0, () -> withHandlerLock(() -> notifyClosed(binding)));
    }
  }

  final void refuse(GroupStreamBinding binding, String reason) {
    context.warnings.warn("refused a peer", name(), List.of(binding.group()), reason);
    sendHandshake(new Packet.Refused(binding.group(), reason, false));
    onLocalRefusal(binding);
  }

  /// Queues a handshake packet or an acknowledgement. Such packets may exceed the send queue's
  /// normal limit by `MAX_QUEUED_HANDSHAKE_BYTES`; beyond that, the stream is aborted.
  final void sendHandshake(Packet packet) {
    if (sendBuffer.queuedBytes() > context.limits.queueBytes(kind) + MAX_QUEUED_HANDSHAKE_BYTES) {
      context.warnings.warn(
          "a peer is not reading", name(), "closing the stream because its send queue is full");
      abort("the peer is not reading");
    } else if (!sendBuffer.offer(packet)) { // offer() batches, but add() ignores the limit
      sendBuffer.add(List.of(packet));
    }
  }

  /// Discards queued packets, sends the reason to the peer and closes the stream. Thread-safe.
  final void reset(String reason) {
    if (ended) {
      return;
    }
    context.warnings.warn("refused a peer", name(), reason);
    sendBuffer.clear();
    sendHandshake(new Packet.Refused(null, reason, false));
    end(reason);
  }

  /// Closes the stream gracefully, after sending the queued packets. Thread-safe.
  final void end(String reason) {
    markEnded();
    endCall(reason);
  }

  /// Closes the stream immediately, for example after a protocol error. Thread-safe.
  final void abort(String reason) {
    markEnded();
    abortCall(reason);
  }

  /// Aborts this stream after an unexpected exception. Other streams are unaffected.
  @Override
  public final void onFailure(Throwable why) {
    context.warnings.warn("a stream failed", name(), NetworkInputChecks.sanitize(why.toString()));
    abort("failed: " + NetworkInputChecks.sanitize(why.toString()));
  }

  /// Stops all traffic on this stream now. The host is notified later, from the timer thread.
  private void markEnded() {
    ended = true;
    bindings.values().forEach(GroupStreamBinding::end);
    context.after(0, this::onClosed);
  }

  /// Unregisters the closed stream, and notifies the host for each group that used it. May be
  /// called repeatedly.
  final void onClosed() {
    ended = true;
    boolean wasOpen = context.streams.remove(this);
    withHandlerLock(() -> {
      if (!closeReported) {
        closeReported = true;
        List<GroupStreamBinding> last = new ArrayList<>(bindings.values());
        last.forEach(this::unbind);
        last.forEach(this::notifyClosed);
      }
    });
    if (wasOpen && expectedPeer() == null) {
      context.exitDetector.onInboundClosed(node().node());
    }
  }

  /// Runs a task under the lock that serializes this stream's callbacks to the host, unless the
  /// transport is closed. An exception aborts only this stream.
  final void withHandlerLock(Runnable task) {
    handlerLock.lock();
    try {
      if (!context.isClosed()) {
        task.run();
      }
    } catch (RuntimeException | Error e) {
      onFailure(e);
    } finally {
      handlerLock.unlock();
    }
  }

  @Override
  public final void transmit(List<Packet> batch) {
    transmit(PeerBatchCodec.encode(batch));
  }

  abstract void transmit(OutgoingMessage message);

  final Object name() {
    LocalNode known = peer;
    return known == null ? remote() : known.node();
  }
}
