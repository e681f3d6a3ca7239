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
import io.bowline.raft.transport.GroupWord;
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

/**
 * One connection attempt of a {@link PeerDialer}: a channel with a single stream. When either ends,
 * the dialer creates a new instance, so no state carries over between connections.
 */
public final class OutboundPeerStream extends PeerStream {
  /** The attempt fails if the peer's hello does not arrive within this time. */
  private static final long HELLO_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  static final long RESPONSIVE_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final PeerDialer dialer;
  private final String address;
  private final long connectionId;
  private final ManagedChannel channel;
  private final ClientCall<OutgoingMessage, byte[]> call;
  private volatile long lastReceivedNanos = context.nanoTime() - RESPONSIVE_WINDOW_NANOS;
  private boolean callStarted;
  private boolean abandoned;

  OutboundPeerStream(
      TransportContext context, PeerDialer dialer, ConnectionKind kind, String address) {
    super(context, kind);
    this.dialer = dialer;
    this.address = address;
    this.connectionId = context.nextConnectionId();
    this.channel = GrpcChannels.toPeer(address, context.loops, context.accessControl);
    this.call =
        channel.newCall(RpcMethods.clientMethod(RpcMethods.PEER, kind.rpc()), GrpcChannels.OPTIONS);
  }

  String address() {
    return address;
  }

  public boolean isResponsive() {
    return context.nanoTime() - lastReceivedNanos < RESPONSIVE_WINDOW_NANOS;
  }

  /** Ignores the message, which only proves that the stream works in both directions. */
  @Override
  void onHostMessage(Payload message) {}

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
    // No flow control is needed: replies only answer our requests.
    call.request(Integer.MAX_VALUE);
    sendHandshake(context.hello(kind));
    context.after(HELLO_TIMEOUT_NANOS, this::checkHelloTimeout);
  }

  private void checkHelloTimeout() {
    if (peer() == null) {
      abort("no hello within 2 s");
    }
  }

  private ClientCall.Listener<byte[]> listener() {
    return new ClientCall.Listener<>() {
      @Override
      public void onMessage(byte[] bytes) {
        if (kind == ConnectionKind.CONTROL) {
          lastReceivedNanos = context.nanoTime();
        }
        DeferredWakeups.run(() -> receive(bytes));
      }

      @Override
      public void onReady() {
        sendBuffer.drain();
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        // Report the loss first, because failover waits for it and shutdown and logging are slow.
        updateExitDetector(
            !isEnded()
                && (peer() == null
                    ? GrpcChannels.wasRefused(status)
                    : GrpcChannels.wasReset(status)));
        sendBuffer.close();
        channel.shutdownNow();
        if (!GrpcChannels.isGracefulClose(status)) {
          context.warnings.warn(
              "peer gone",
              dialer.peer(),
              dialer.groups(),
              context.accessControl.describe(status, peer() != null));
        }
        onClosed();
        dialer.onEnded(OutboundPeerStream.this);
      }
    };
  }

  /**
   * Reports the latest state of a control stream to the exit detector. Other stream kinds are
   * ignored.
   */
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
  }

  /**
   * Closes the stream when the peer's certificate expires. Checks at least once a minute, because a
   * pending task keeps this object reachable.
   */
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

  /**
   * Opens or closes the group's binding after the group was added or removed for this host or peer.
   * Thread-safe.
   */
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

  /** Starts the group's handshake unless the group is already bound to this stream. */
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
    GroupWord message = packet.message();
    if (message instanceof GroupWord.Hello || message instanceof GroupWord.Confirm) {
      throw new IOException(
          "unexpected " + message.getClass().getSimpleName() + " from the accepting side");
    }
    GroupStreamBinding binding = bindings.get(message.group());
    if (binding != null) {
      setRemoteNumber(packet.number(), binding);
      deliverHandshake(binding, message);
    }
  }

  /**
   * Retries the handshake after every refusal. If the peer closed an admitted group, a new hello is
   * sent immediately, and the peer saves it until the group reopens. Otherwise the retry is
   * delayed: the cause may be temporary, or the peer's answer may have overtaken its "not served"
   * refusal.
   */
  @Override
  void onRemoteRefusal(GroupStreamBinding binding, String reason, boolean notServed) {
    if (notServed && binding.admitted() != null) {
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
            withHandlerLock(
                () -> {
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
    call.sendMessage(message);
  }
}
