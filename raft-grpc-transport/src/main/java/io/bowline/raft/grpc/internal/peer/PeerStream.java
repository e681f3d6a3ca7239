package io.bowline.raft.grpc.internal.peer;

import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.InputBounds;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.Packet;
import io.bowline.raft.grpc.internal.wire.PeerBatchCodec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.transport.GroupWord;
import io.bowline.raft.transport.LocalNode;
import io.grpc.Attributes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The logic common to both ends of a stream between two nodes. Packets are delivered to the handler
 * immediately, in arrival order.
 *
 * <p>{@link #order} is held while the handler runs. To avoid deadlock, it is never acquired while
 * another lock is held, and methods that the handler may call never acquire it.
 */
public abstract class PeerStream implements StreamSendBuffer.Exit<Packet> {
  /** Extra queue space for handshake messages: enough for one message for each of 32,768 groups. */
  private static final long MOST_SAID_BYTES = 32L << 20;

  final TransportContext context;
  final ConnectionKind kind;
  public final StreamSendBuffer<Packet> outbox;
  final ReentrantLock order = new ReentrantLock();
  final Map<GroupId, GroupStreamBinding> links = new ConcurrentHashMap<>();

  /** Bindings by the group number that the remote side uses. */
  private final Map<Integer, GroupStreamBinding> heard = new ConcurrentHashMap<>();

  private volatile @Nullable LocalNode peer;
  private volatile boolean ended;
  private int numbers;
  private boolean isGone;

  PeerStream(TransportContext context, ConnectionKind kind) {
    this.context = context;
    this.kind = kind;
    this.outbox =
        new StreamSendBuffer<>(
            context.limits.queueBytes(kind),
            TransportLimits.BATCH_BYTES,
            PeerBatchCodec::byteLength,
            this);
  }

  /** Returns the node that this side dialed, or {@code null} for an inbound stream. */
  abstract @Nullable NodeId expected();

  /** Called after the remote node's hello has been accepted. */
  abstract void opened(LocalNode node);

  /** Handles a group handshake message from the remote side. */
  abstract void said(Packet.Said said) throws IOException;

  /** Handles a host message from the remote side. */
  abstract void told(Payload word);

  /** Called when the remote side refuses a group or stops serving it. */
  abstract void groupRefused(GroupStreamBinding link, String reason, boolean notServed);

  /** Called after this side has refused a group's handshake. */
  abstract void refusedHere(GroupStreamBinding link);

  /** Returns gRPC's connection attributes. Valid after the first message has arrived. */
  abstract Attributes connection();

  /** Describes the remote side for logs, even before its hello. */
  abstract String remote();

  /** Closes the call after the send queue has drained or the grace period has expired. */
  abstract void endCall(String reason);

  /** Closes the call immediately. */
  abstract void abortCall(String reason);

  /** The node at the other end; {@code null} before its hello was accepted. */
  final @Nullable LocalNode peer() {
    return peer;
  }

  final LocalNode node() {
    LocalNode known = peer;
    if (known == null) {
      throw new IllegalStateException("no hello has been received on this stream");
    }
    return known;
  }

  final boolean isEnded() {
    return ended;
  }

  final void receive(byte[] bytes) {
    order.lock();
    try {
      LocalNode known = peer;
      for (Packet packet : PeerBatchCodec.decode(bytes, known == null ? null : known.node())) {
        if (!ended && !context.isClosed()) {
          receive(packet);
        }
      }
    } catch (IOException e) {
      String reason = InputBounds.text(e);
      context.warnings.warn("invalid message from a peer", name(), reason);
      abort(reason);
    } catch (RuntimeException | Error e) {
      failed(e);
    } finally {
      order.unlock();
    }
  }

  private void receive(Packet packet) throws IOException {
    if (packet instanceof Packet.Raft raft) {
      received(raft);
    } else if (packet instanceof Packet.NodeHello hello) {
      nodeHello(hello);
    } else if (packet instanceof Packet.Said said) {
      if (peer == null) {
        throw new IOException("received a group handshake message before the node's hello");
      }
      said(said);
    } else if (packet instanceof Packet.Word word) {
      if (peer == null || kind != ConnectionKind.CONTROL) {
        throw new IOException(
            "received a host message before the hello or outside the control stream");
      }
      told(word.bytes());
    } else if (packet instanceof Packet.Refused refused) {
      refused(refused);
    }
  }

  private void nodeHello(Packet.NodeHello hello) throws IOException {
    if (peer != null) {
      throw new IOException("duplicate hello");
    }
    String refusal = unproven(hello.node().node());
    refusal =
        refusal == null ? HelloValidator.refusal(context.local, kind, expected(), hello) : refusal;
    if (refusal != null) {
      context.warnings.warn("refused a peer", hello.node().node(), refusal);
      say(new Packet.Refused(null, refusal, false));
      end(refusal);
      return;
    }
    peer = hello.node();
    context.streams.add(this);
    opened(hello.node());
  }

  /**
   * Checks the claimed node ID against the certificate. Returns the reason for rejection, or null.
   */
  private @Nullable String unproven(NodeId claimed) {
    try {
      String proven = context.gate.node(connection());
      return proven == null || proven.equals(claimed.value())
          ? null
          : "the peer claims to be "
              + claimed
              + " but has the certificate of node '"
              + proven
              + "'";
    } catch (AccessControl.Refused refused) {
      return refused.getMessage();
    }
  }

  private void refused(Packet.Refused refused) {
    GroupId group = refused.group();
    if (group == null) {
      context.warnings.warn("refused by a peer", name(), refused.reason());
      end(refused.reason());
      return;
    }
    GroupStreamBinding link = links.get(group);
    if (link == null) {
      return;
    }
    if (!refused.notServed()) {
      context.warnings.warn("refused by a peer", name(), List.of(group), refused.reason());
    }
    groupRefused(link, refused.reason(), refused.notServed());
  }

  private void received(Packet.Raft raft) throws IOException {
    Message message = raft.message();
    boolean dialled = expected() == null;
    if (ConnectionKind.of(message) != kind || ConnectionKind.isReply(message) == dialled) {
      throw new IOException(message.getClass().getSimpleName() + " on the wrong connection");
    }
    String problem = message.problem();
    if (problem != null) {
      throw new IOException(message.getClass().getSimpleName() + " is inconsistent: " + problem);
    }
    GroupStreamBinding link = heard.get(raft.group());
    Peer from = link == null ? null : link.admitted();
    if (link != null && from != null) {
      context.handler.received(link.group(), from, message);
    }
  }

  /** Returns the group's binding, creating it if necessary. */
  final GroupStreamBinding link(GroupId group) {
    return links.computeIfAbsent(group, g -> new GroupStreamBinding(this, g, ++numbers));
  }

  /** Records the number that the remote side now uses for the group. */
  final void heard(int number, GroupStreamBinding link) {
    heard.remove(link.heardAs, link);
    link.heardAs = number;
    heard.put(number, link);
  }

  /** Delivers a handshake message to the handler. */
  final void tell(GroupStreamBinding link, GroupWord word) {
    link.isTold = true;
    context.handler.said(link, word);
  }

  /** Revokes the admission, and reports the refusal to the handler if it knows the binding. */
  final void tellRefused(GroupStreamBinding link, String reason) {
    link.part();
    if (link.isTold) {
      context.handler.refused(link, reason);
    }
  }

  /** Ends a binding and removes it from this stream. Returns false if it was already removed. */
  final boolean drop(GroupStreamBinding link) {
    link.end();
    heard.remove(link.heardAs, link);
    return links.remove(link.group(), link);
  }

  /** Reports a closed binding to the handler if it knows the binding. Requires the handler lock. */
  final void tellClosed(GroupStreamBinding link) {
    if (link.isTold) {
      link.isTold = false;
      context.handler.closed(link);
    }
  }

  /** Unbinds a group that this host has closed, and notifies the peer. Thread-safe. */
  public final void groupClosed(GroupId group) {
    GroupStreamBinding link = links.get(group);
    if (link != null && drop(link)) {
      String reason = context.local.node() + " does not serve group " + group + " any more";
      say(new Packet.Refused(group, reason, true));
      context.after(0, () -> inOrder(() -> tellClosed(link)));
    }
  }

  final void refuse(GroupStreamBinding link, String reason) {
    context.warnings.warn("refused a peer", name(), List.of(link.group()), reason);
    say(new Packet.Refused(link.group(), reason, false));
    refusedHere(link);
  }

  /**
   * Queues a handshake packet even if the normal queue limit is reached. Aborts the stream if the
   * extra space is full too.
   */
  final void say(Packet packet) {
    if (outbox.queuedBytes() > context.limits.queueBytes(kind) + MOST_SAID_BYTES) {
      context.warnings.warn(
          "a peer is not reading", name(), "closing the stream because its send queue is full");
      abort("the peer is not reading");
    } else {
      outbox.add(List.of(packet));
    }
  }

  /** Discards queued packets, sends the reason to the peer and closes the stream. Thread-safe. */
  final void reset(String reason) {
    if (ended) {
      return;
    }
    context.warnings.warn("refused a peer", name(), reason);
    outbox.drop();
    say(new Packet.Refused(null, reason, false));
    end(reason);
  }

  /** Closes the stream gracefully, after sending the queued packets. Thread-safe. */
  final void end(String reason) {
    leave();
    endCall(reason);
  }

  /** Closes the stream immediately, for example after a protocol error. Thread-safe. */
  final void abort(String reason) {
    leave();
    abortCall(reason);
  }

  /** Aborts this stream after an unexpected exception. Other streams are unaffected. */
  @Override
  public final void failed(Throwable why) {
    context.warnings.warn("a stream failed", name(), InputBounds.text(why.toString()));
    abort("failed: " + InputBounds.text(why.toString()));
  }

  /** Stops all traffic now, and notifies the handler later from the timer thread. */
  private void leave() {
    ended = true;
    links.values().forEach(GroupStreamBinding::end);
    context.after(0, this::gone);
  }

  /** Unregisters the closed stream and reports its bindings as closed. May be called repeatedly. */
  final void gone() {
    ended = true;
    boolean wasOpen = context.streams.remove(this);
    inOrder(
        () -> {
          if (!isGone) {
            isGone = true;
            List<GroupStreamBinding> last = new ArrayList<>(links.values());
            last.forEach(this::drop);
            last.forEach(this::tellClosed);
          }
        });
    if (wasOpen && expected() == null) {
      context.departures.hungUp(node().node());
    }
  }

  /**
   * Runs a task under the handler lock, unless the transport is closed. An exception aborts only
   * this stream.
   */
  final void inOrder(Runnable task) {
    order.lock();
    try {
      if (!context.isClosed()) {
        task.run();
      }
    } catch (RuntimeException | Error e) {
      failed(e);
    } finally {
      order.unlock();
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
