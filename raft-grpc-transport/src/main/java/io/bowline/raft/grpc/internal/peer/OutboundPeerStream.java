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
  private static final long HELLO_NANOS = TimeUnit.SECONDS.toNanos(2);

  static final long LATELY_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final PeerDialer link;
  private final String address;
  private final long connection;
  private final ManagedChannel channel;
  private final ClientCall<OutgoingMessage, byte[]> call;
  private volatile long heardNanos = context.nanoTime() - LATELY_NANOS;
  private boolean dialled;
  private boolean abandoned;

  OutboundPeerStream(
      TransportContext context, PeerDialer link, ConnectionKind kind, String address) {
    super(context, kind);
    this.link = link;
    this.address = address;
    this.connection = context.nextConnection();
    this.channel = GrpcChannels.toPeer(address, context.loops, context.gate);
    this.call =
        channel.newCall(RpcMethods.dialed(RpcMethods.PEER, kind.rpc()), GrpcChannels.OPTIONS);
  }

  String address() {
    return address;
  }

  public boolean isAnswered() {
    return context.nanoTime() - heardNanos < LATELY_NANOS;
  }

  /** Ignores the message, which only proves that the stream works in both directions. */
  @Override
  void told(Payload word) {}

  void dial() {
    synchronized (call) {
      dialled = !abandoned;
      if (dialled) {
        call.start(listener(), new Metadata());
      }
    }
    if (!dialled) {
      link.ended(this);
      return;
    }
    call.request(Integer.MAX_VALUE); // Replies are bounded by the requests sent.
    say(context.hello(kind));
    context.after(HELLO_NANOS, this::requireHello);
  }

  private void requireHello() {
    if (peer() == null) {
      abort("no hello within 2 s");
    }
  }

  private ClientCall.Listener<byte[]> listener() {
    return new ClientCall.Listener<>() {
      @Override
      public void onMessage(byte[] bytes) {
        if (kind == ConnectionKind.CONTROL) {
          heardNanos = context.nanoTime();
        }
        DeferredWakeups.run(() -> receive(bytes));
      }

      @Override
      public void onReady() {
        outbox.drain();
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        // Report the loss first, because failover waits for it and shutdown and logging are slow.
        hint(
            !isEnded()
                && (peer() == null
                    ? GrpcChannels.wasRefused(status)
                    : GrpcChannels.wasReset(status)));
        outbox.close();
        channel.shutdownNow();
        if (!GrpcChannels.isOrderly(status)) {
          context.warnings.warn(
              "peer gone",
              link.peer(),
              link.groups(),
              context.gate.describe(status, peer() != null));
        }
        gone();
        link.ended(OutboundPeerStream.this);
      }
    };
  }

  /**
   * Reports the latest state of a control stream to the exit detector. Other stream kinds are
   * ignored.
   */
  private void hint(boolean isGone) {
    if (kind != ConnectionKind.CONTROL) {
      return;
    }
    if (isGone) {
      context.departures.lost(link, connection);
    } else {
      context.departures.forget(link.peer());
    }
  }

  @Override
  void opened(LocalNode node) {
    hint(false);
    if (connection().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress at) {
      context.admission.origins.know(AddressRateLimiter.name(at.getAddress()));
    }
    link.opened(this);
    link.groups().forEach(this::openLink);
    watchCertificate();
  }

  /**
   * Closes the stream when the peer's certificate expires. Checks at least once a minute, because a
   * pending task keeps this object reachable.
   */
  private void watchCertificate() {
    X509Certificate certificate = AccessControl.certificate(connection());
    if (certificate != null && !isEnded()) {
      long left = Certificates.nanosUntil(certificate.getNotAfter().toInstant());
      if (left > 0) {
        context.after(Math.min(left, TimeUnit.MINUTES.toNanos(1)), this::watchCertificate);
      } else {
        end("the certificate of " + link.peer() + " has expired");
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
    if (isCarried(group)) {
      context.after(0, () -> inOrder(() -> openLink(group)));
    } else {
      groupClosed(group);
    }
  }

  private boolean isCarried(GroupId group) {
    return link.groups().contains(group) && context.groups.contains(group);
  }

  /** Starts the group's handshake unless the group is already bound to this stream. */
  private void openLink(GroupId group) {
    if (!isEnded() && isCarried(group) && !links.containsKey(group)) {
      tellOpened(link(group));
    }
  }

  private void tellOpened(GroupStreamBinding of) {
    of.isTold = true;
    context.handler.opened(of);
  }

  @Override
  void said(Packet.Said said) throws IOException {
    GroupWord word = said.word();
    if (word instanceof GroupWord.Hello || word instanceof GroupWord.Confirm) {
      throw new IOException(
          "unexpected " + word.getClass().getSimpleName() + " from the accepting side");
    }
    GroupStreamBinding of = links.get(word.group());
    if (of != null) {
      heard(said.number(), of);
      tell(of, word);
    }
  }

  /**
   * Retries the handshake after every refusal. If the peer closed an admitted group, a new hello is
   * sent immediately, and the peer saves it until the group reopens. Otherwise the retry is
   * delayed: the cause may be temporary, or the peer's answer may have overtaken its "not served"
   * refusal.
   */
  @Override
  void groupRefused(GroupStreamBinding of, String reason, boolean notServed) {
    if (notServed && of.admitted() != null) {
      drop(of);
      tellClosed(of);
      openLink(of.group());
      return;
    }
    tellRefused(of, reason);
    askAgainLater(of);
  }

  @Override
  void refusedHere(GroupStreamBinding of) {
    context.after(0, () -> inOrder(() -> askAgainLater(of)));
  }

  private void askAgainLater(GroupStreamBinding of) {
    if (of.isAskedAgain) {
      return;
    }
    of.isAskedAgain = true;
    context.after(
        ReconnectBackoff.LONGEST_NANOS,
        () ->
            inOrder(
                () -> {
                  of.isAskedAgain = false;
                  if (!isEnded() && links.get(of.group()) == of && of.admitted() == null) {
                    tellOpened(of);
                  }
                }));
  }

  @Override
  Attributes connection() {
    return call.getAttributes();
  }

  @Override
  NodeId expected() {
    return link.peer();
  }

  @Override
  String remote() {
    return link.peer() + " at " + address;
  }

  @Override
  void endCall(String reason) {
    outbox.finish(call::halfClose);
    context.after(TransportLimits.CLOSE_GRACE_NANOS, () -> call.cancel(reason, null));
  }

  @Override
  void abortCall(String reason) {
    outbox.close();
    synchronized (call) { // gRPC forbids cancelling a call before it has started.
      abandoned = true;
      if (!dialled) {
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
