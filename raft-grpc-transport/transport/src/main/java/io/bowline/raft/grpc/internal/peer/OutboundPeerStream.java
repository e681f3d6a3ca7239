package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.limit.AddressRateLimiter;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.ReconnectBackoff;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.tls.Certificates;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.threads.DeferredWakeups;
import io.bowline.raft.transport.HandshakeMessage;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Attributes;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// One connection attempt of a [PeerDialer]: a channel with a single stream. When either ends, the
/// dialer creates a new instance, so no state carries over between connections.
public final class OutboundPeerStream extends PeerStream {
  static final long RESPONSIVE_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(2);

  /// The longest time that a host takes by default from closing a group to closing its transport.
  private static final long SHUTDOWN_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final PeerDialer dialer;
  private final String address;
  private final long connectionId;
  private final ManagedChannel channel;
  private final ClientCall<OutgoingMessage, byte[]> call;
  private final StreamWatchdog watchdog = new StreamWatchdog();

  /// Set if this stream carries entries and the peer accepts them in parts.
  private volatile @Nullable EntrySplitter splitter;

  /// When the peer last sent something other than a [StreamAck] on the control stream.
  private volatile long lastReplyNanos = context.nanoTime() - RESPONSIVE_WINDOW_NANOS;

  /// When the peer last closed a group that used this stream.
  private volatile long groupClosedNanos = context.nanoTime() - SHUTDOWN_NANOS;

  private boolean callStarted;
  private boolean abandoned;

  OutboundPeerStream(
      TransportContext context, PeerDialer dialer, ConnectionKind kind, String address) {
    super(context, kind);
    this.dialer = dialer;
    this.address = address;
    this.connectionId = context.nextConnectionId();
    this.channel = GrpcChannels.toPeer(address, context.loops, context.accessControl);
    this.call = GrpcChannels.newStream(channel, RpcMethods.PEER, kind.rpc());
  }

  String address() {
    return address;
  }

  public boolean isResponsive() {
    return context.nanoTime() - lastReplyNanos < RESPONSIVE_WINDOW_NANOS;
  }

  @Override
  void onPacket(Packet packet) throws IOException {
    StreamAck ack =
        packet instanceof Packet.HostMessage host ? StreamAck.decode(host.bytes()) : null;
    if (ack == null) {
      if (kind == ConnectionKind.CONTROL) {
        lastReplyNanos = context.nanoTime();
      }
      super.onPacket(packet);
      return;
    }
    watchdog.onAcknowledged(ack.messages());
    EntrySplitter parts = splitter;
    if (parts != null) {
      parts.onAcknowledged(ack.parts());
    }
  }

  /// Ignores the message, which the peer sends only to show that it receives host messages.
  @Override
  void onHostMessage(Payload message) {}

  @Override
  boolean send(Packet.Raft packet) {
    EntrySplitter parts = splitter;
    return parts == null ? super.send(packet) : parts.offer(packet);
  }

  void dial() {
    synchronized (call) {
      callStarted = !abandoned;
      if (callStarted) {
        call.start(listener(), new Metadata());
      }
    }
    if (!callStarted) {
      dialer.onEnded(this);
      return;
    }
    call.request(1);
    sendHandshake(context.hello(kind));
    int seconds = dialer.timeoutSeconds();
    context.after(TimeUnit.SECONDS.toNanos(seconds), () -> checkHelloTimeout(seconds));
  }

  private void checkHelloTimeout(int seconds) {
    if (peer() == null && !isEnded()) {
      String reason = "the handshake timed out: the peer sent no hello within " + seconds + " s";
      dialer.reportUnreachable(reason);
      dialer.extendTimeout();
      abort(reason);
    }
  }

  private ClientCall.Listener<byte[]> listener() {
    return new ClientCall.Listener<>() {
      @Override
      public void onHeaders(Metadata headers) {
        if (kind == ConnectionKind.ENTRIES) {
          splitter =
              new EntrySplitter(sendBuffer, context.limits.queueBytes(kind), context::nanoTime);
        }
      }

      @Override
      public void onMessage(byte[] bytes) {
        call.request(1);
        watchdog.onReceived();
        DeferredWakeups.run(() -> receive(bytes));
      }

      @Override
      public void onReady() {
        sendBuffer.drain();
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        // Report the lost connection first, because that can trigger an early election. Shutting
        // down the channel and logging are slow and would delay it.
        updateExitDetector(
            !isEnded()
                && (peer() == null
                    ? GrpcChannels.wasRefused(status)
                    : GrpcChannels.wasReset(status)));
        sendBuffer.close();
        channel.shutdownNow();
        boolean isGraceful = GrpcChannels.isGracefulClose(status);
        // A host that shuts down closes its groups first. Its last TCP packet may still be a reset.
        if (peer() != null
            && !isEnded()
            && (isGraceful || context.nanoTime() - groupClosedNanos < SHUTDOWN_NANOS)) {
          dialer.onPeerShutdown();
        }
        if (!isGraceful) {
          dialer.reportUnreachable(context.accessControl.describe(status, peer() != null));
        }
        onClosed();
        dialer.onEnded(OutboundPeerStream.this);
      }
    };
  }

  /// Tells `PeerExitDetector` whether the state of this stream suggests that the peer's process has
  /// exited. Does nothing unless this is the control stream, which carries votes and heartbeats.
  private void updateExitDetector(boolean isGone) {
    if (kind != ConnectionKind.CONTROL) {
      return;
    }
    if (isGone) {
      context.exitDetector.onControlLost(dialer, connectionId);
    } else {
      context.exitDetector.forget(dialer.peer());
    }
  }

  @Override
  void onOpened(LocalNode node) {
    updateExitDetector(false);
    if (attributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress at) {
      context.admission.addressLimiter.markKnown(AddressRateLimiter.name(at.getAddress()));
    }
    dialer.onOpened(this);
    dialer.groups().forEach(this::startHandshake);
    watchCertificate();
    context.after(StreamWatchdog.CHECK_NANOS, this::checkProgress);
  }

  private void checkProgress() {
    if (isEnded()) {
      return;
    }
    if (watchdog.checkStalled()) {
      String reason = "the " + kind.rpc() + " stream is open, but the peer does not answer on it";
      context.warnings.warn("reopening a stream", dialer.peer(), dialer.openGroups(), reason);
      abort(reason);
    } else {
      context.after(StreamWatchdog.CHECK_NANOS, this::checkProgress);
    }
  }

  /// Closes the stream when the peer's certificate expires. Each check is scheduled at most a
  /// minute ahead, because a timer set for the expiry date would keep a closed stream in memory
  /// until then.
  private void watchCertificate() {
    X509Certificate certificate = AccessControl.certificate(attributes());
    if (certificate != null && !isEnded()) {
      long left = Certificates.nanosUntil(certificate.getNotAfter().toInstant());
      if (left > 0) {
        context.after(Math.min(left, TimeUnit.MINUTES.toNanos(1)), this::watchCertificate);
      } else {
        end("the certificate of " + dialer.peer() + " has expired");
      }
    }
  }

  /// Attaches the group to this stream or detaches it, depending on whether the group is now open
  /// here and includes this peer. Thread-safe.
  void refresh(GroupId group) {
    if (peer() == null || isEnded()) {
      return;
    }
    if (isSharedGroup(group)) {
      context.after(0, () -> withHandlerLock(() -> startHandshake(group)));
    } else {
      groupClosed(group);
    }
  }

  private boolean isSharedGroup(GroupId group) {
    return dialer.groups().contains(group) && context.groups.contains(group);
  }

  /// Starts the group's handshake unless the group is already bound to this stream.
  private void startHandshake(GroupId group) {
    if (!isEnded() && isSharedGroup(group) && !bindings.containsKey(group)) {
      notifyOpened(bindingFor(group));
    }
  }

  private void notifyOpened(GroupStreamBinding binding) {
    binding.knownToHandler = true;
    context.handler.opened(binding);
  }

  @Override
  void onHandshake(Packet.Handshake packet) throws IOException {
    HandshakeMessage message = packet.message();
    if (message instanceof HandshakeMessage.Hello || message instanceof HandshakeMessage.Confirm) {
      throw new IOException(
          "unexpected "
              + message.getClass().getSimpleName()
              + " from the accepting side, which may send only replies");
    }
    GroupStreamBinding binding = bindings.get(message.group());
    if (binding != null) {
      setRemoteNumber(packet.number(), binding);
      deliverHandshake(binding, message);
    }
  }

  /// Handles the peer's refusal of a group by retrying the group's handshake.
  ///
  /// If the handshake had succeeded and the peer has since closed the group, the retry is
  /// immediate; the peer saves the request until it reopens the group. Any other refusal is retried
  /// after a delay, because it may be temporary or out of date. For example, a "group not served"
  /// refusal can arrive after the handshake reply of a group that has just opened.
  @Override
  void onRemoteRefusal(GroupStreamBinding binding, String reason, boolean notServed) {
    if (notServed && binding.admitted() != null) {
      groupClosedNanos = context.nanoTime();
      unbind(binding);
      notifyClosed(binding);
      startHandshake(binding.group());
      return;
    }
    notifyRefused(binding, reason);
    scheduleHandshakeRetry(binding);
  }

  @Override
  void onLocalRefusal(GroupStreamBinding binding) {
    context.after(0, () -> withHandlerLock(() -> scheduleHandshakeRetry(binding)));
  }

  private void scheduleHandshakeRetry(GroupStreamBinding binding) {
    if (binding.retryScheduled) {
      return;
    }
    binding.retryScheduled = true;
    context.after(
        ReconnectBackoff.MAX_NANOS,
        () ->
            withHandlerLock(() -> {
              binding.retryScheduled = false;
              if (!isEnded()
                  && bindings.get(binding.group()) == binding
                  && binding.admitted() == null) {
                notifyOpened(binding);
              }
            }));
  }

  @Override
  Attributes attributes() {
    return call.getAttributes();
  }

  @Override
  NodeId expectedPeer() {
    return dialer.peer();
  }

  @Override
  String remote() {
    return dialer.peer() + " at " + address;
  }

  @Override
  void endCall(String reason) {
    sendBuffer.finish(call::halfClose);
    context.after(TransportLimits.CLOSE_GRACE_NANOS, () -> call.cancel(reason, null));
  }

  @Override
  void abortCall(String reason) {
    sendBuffer.close();
    synchronized (call) { // gRPC forbids cancelling a call before it has started.
      abandoned = true;
      if (!callStarted) {
        channel.shutdownNow();
        return;
      }
    }
    call.cancel(reason, null);
  }

  @Override
  public boolean isReady() {
    return call.isReady();
  }

  @Override
  void transmit(OutgoingMessage message) {
    watchdog.onSent(message.available());
    call.sendMessage(message);
  }
}
