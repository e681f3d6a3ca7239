package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.limit.AcceptedStream;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.InputBounds;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.transport.GroupWord;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A stream opened by a peer, on which the peer sends requests and this host replies. The peer's
 * hello must come first; nothing else is processed until it shows that the peer is in the same
 * cluster.
 */
public final class InboundPeerStream extends PeerStream {
  /**
   * Limit on hellos for groups not served here, from a node that shares no group with this host.
   */
  static final int MOST_UNSERVED = 1_024;

  /** Estimated memory retained for each group's hello. */
  private static final int LINK_BYTES = 512;

  private final ServerCall<byte[], OutgoingMessage> call;
  private final AcceptedStream inbound;
  private long noddedNanos = context.nanoTime();

  private InboundPeerStream(
      TransportContext context,
      ConnectionKind kind,
      ServerCall<byte[], OutgoingMessage> call,
      AcceptedStream inbound) {
    super(context, kind);
    this.inbound = inbound;
    this.call = call;
  }

  /** Starts serving an incoming peer call and returns its listener. */
  public static ServerCall.Listener<byte[]> serve(
      TransportContext context,
      ConnectionKind kind,
      ServerCall<byte[], OutgoingMessage> call,
      AcceptedStream inbound) {
    InboundPeerStream endpoint = new InboundPeerStream(context, kind, call, inbound);
    inbound.endsBy(endpoint::end);
    call.sendHeaders(new Metadata());
    call.setOnReadyThreshold(StreamSendBuffer.READY_BYTES);
    call.request(Integer.MAX_VALUE); // The leader's replication window bounds the data in flight.
    return endpoint.listener();
  }

  private ServerCall.Listener<byte[]> listener() {
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] bytes) {
        receive(bytes);
      }

      @Override
      public void onReady() {
        outbox.drain();
      }

      @Override
      public void onHalfClose() {
        outbox.finish(() -> call.close(Status.OK, new Metadata()));
        gone();
      }

      @Override
      public void onCancel() {
        outbox.close();
        gone();
      }

      @Override
      public void onComplete() {
        outbox.close();
        gone();
      }
    };
  }

  @Override
  void opened(LocalNode node) {
    if (inbound.greeted()) {
      say(context.hello(kind));
      context.seen(node.node());
    } else {
      abort("connection limit reached");
    }
  }

  /**
   * Handles a group handshake message. A hello for a group that is not open yet is saved and
   * delivered when the group opens.
   */
  @Override
  void said(Packet.Said said) throws IOException {
    GroupWord word = said.word();
    GroupId group = word.group();
    if (word instanceof GroupWord.Hello hello) {
      if (links.size() >= InputBounds.MAX_GROUPS && !links.containsKey(group)) {
        throw new IOException("over " + InputBounds.MAX_GROUPS + " groups on one stream");
      }
      if (links.size() >= MOST_UNSERVED + context.groups.size() && isOutsider()) {
        String flood = "hellos for over " + MOST_UNSERVED + " groups that are not served here";
        inbound.visit.bar(flood);
        throw new IOException(flood);
      }
      GroupStreamBinding link = link(group);
      inbound.keeps((long) LINK_BYTES * links.size());
      heard(said.number(), link);
      link.hello = hello;
      if (context.groups.contains(group)) {
        tell(link, hello);
      } else {
        String reason = context.local.node() + " does not serve group " + group;
        say(new Packet.Refused(group, reason, true));
      }
    } else if (word instanceof GroupWord.Confirm) {
      GroupStreamBinding link = links.get(group);
      if (link != null && context.groups.contains(group)) {
        tell(link, word);
      }
    } else {
      throw new IOException(
          "unexpected " + word.getClass().getSimpleName() + " from the connecting side");
    }
  }

  /**
   * Delivers a host message, and replies with an empty one at most twice a second. If all groups
   * are quiescent, the peer has no other evidence that the stream works.
   */
  @Override
  void told(Payload word) {
    context.handler.onHostMessage(node().node(), word);
    if (context.nanoTime() - noddedNanos > OutboundPeerStream.LATELY_NANOS / 4) {
      noddedNanos = context.nanoTime();
      outbox.offer(new Packet.Word(Payload.EMPTY));
    }
  }

  /**
   * Returns whether this host has no outbound stream to the peer. Always false before any group is
   * open, because a starting host receives hellos before it knows its peers.
   */
  private boolean isOutsider() {
    return !context.groups.isEmpty()
        && context.streams.stream().noneMatch(other -> node().node().equals(other.expected()));
  }

  /** Delivers the saved hello, if any, for a group that has just opened. */
  public void groupOpened(GroupId group) {
    inOrder(
        () -> {
          GroupStreamBinding link = links.get(group);
          GroupWord.Hello hello = link == null ? null : link.hello;
          if (link != null && hello != null && !link.isTold && context.groups.contains(group)) {
            tell(link, hello);
          }
        });
  }

  /** Does not retry, because the connecting side sends a new hello when it is ready. */
  @Override
  void groupRefused(GroupStreamBinding link, String reason, boolean notServed) {
    if (notServed) {
      drop(link);
      tellClosed(link);
    } else {
      tellRefused(link, reason);
    }
  }

  @Override
  void refusedHere(GroupStreamBinding link) {}

  @Override
  @Nullable NodeId expected() {
    return null;
  }

  @Override
  Attributes connection() {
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
    outbox.finish(close);
    context.after(
        TransportLimits.CLOSE_GRACE_NANOS,
        outbox::drop); // Do not wait for a peer that is not reading.
    context.after(TransportLimits.CLOSE_GRACE_NANOS, outbox::drain);
  }

  @Override
  void abortCall(String reason) {
    Runnable close = () -> call.close(Status.DATA_LOSS.withDescription(reason), new Metadata());
    if (!outbox.abandon(close)) {
      try {
        close.run(); // The buffer is closed, so no send can race with this.
      } catch (IllegalStateException closed) {
        gone();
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
