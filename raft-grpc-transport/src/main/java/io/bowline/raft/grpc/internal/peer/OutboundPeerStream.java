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
 * One attempt of a {@link PeerDialer} to reach its peer: a channel, and a stream on it. When either
 * ends the attempt is over, and the link makes another one: so no state of an old connection can
 * reach a new one.
 */
public final class OutboundPeerStream extends PeerStream {
  /** A peer that has not said hello by then is not there. */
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

  /** It only shows that the stream carries both ways. */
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
    call.request(Integer.MAX_VALUE); // answers to what this side has asked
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
        // First: to shut a channel down and to log take their time, and a fail-over waits for this.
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

  /** Only the newest word about the control stream counts. */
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

  /** In steps, for a task that waits keeps this attempt. */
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

  /** The host or the peer has that group now, or no longer. Any thread. */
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

  /** Begins the group's handshake, if it has none yet. */
  private void openLink(GroupId group) {
    if (!isEnded() && isCarried(group) && !links.containsKey(group)) {
      tellOpened(link(group));
    }
  }

  private void tellOpened(GroupStreamBinding link) {
    link.isTold = true;
    context.handler.opened(link);
  }

  @Override
  void said(Packet.Said said) throws IOException {
    GroupWord word = said.word();
    if (word instanceof GroupWord.Hello || word instanceof GroupWord.Confirm) {
      throw new IOException(word.getClass().getSimpleName() + " by the one who was dialled");
    }
    GroupStreamBinding of = links.get(word.group());
    if (of != null) {
      heard(said.number(), of);
      tell(of, word);
    }
  }

  /**
   * If it is not served there any more, the next hello is of another life and is said at once: the
   * peer keeps it. If it is not served there yet, the peer has kept the hello, unless its answer
   * overtook this refusal; what else was amiss may be cured. So it is asked again in any case.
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
    synchronized (call) { // a call must not be cancelled before it is started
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
