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
 * One stream between two nodes, the same from either end: packets are read in the order in which
 * they came, and handed over at once. Its {@code order} is held while the handler is called, and by
 * nobody who holds another lock; what the handler calls back never takes it.
 */
public abstract class PeerStream implements StreamSendBuffer.Exit<Packet> {
  /** Of handshakes, as the outbox counts them: a word for each of 32,768 groups. */
  private static final long MOST_SAID_BYTES = 32L << 20;

  final TransportContext context;
  final ConnectionKind kind;
  public final StreamSendBuffer<Packet> outbox;
  final ReentrantLock order = new ReentrantLock();
  final Map<GroupId, GroupStreamBinding> links = new ConcurrentHashMap<>();

  /** By the other side's numbers. */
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

  /** The node that this side expects there; {@code null} if it was dialled. */
  abstract @Nullable NodeId expected();

  /** Both nodes said hello. */
  abstract void opened(LocalNode node);

  /** The other side said a word about a group. */
  abstract void said(Packet.Said said) throws IOException;

  /** The other side said a word of its host. */
  abstract void told(Payload word);

  /** The other side refused a group, or takes leave of it. */
  abstract void groupRefused(GroupStreamBinding link, String reason, boolean notServed);

  /** This side refused a group. */
  abstract void refusedHere(GroupStreamBinding link);

  /** What gRPC knows of the connection, once something has come on it. */
  abstract Attributes connection();

  /** A name for the other side as long as it has not said its own. */
  abstract String remote();

  /** Ends the call when what waits was sent, and soon in any case. */
  abstract void endCall(String reason);

  /** Ends the call at once. */
  abstract void abortCall(String reason);

  /** The node at the other end; {@code null} before its hello was accepted. */
  final @Nullable LocalNode peer() {
    return peer;
  }

  final LocalNode node() {
    LocalNode known = peer;
    if (known == null) {
      throw new IllegalStateException("nobody has said hello on this stream");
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
      context.warnings.warn("a peer's message was not understood", name(), reason);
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
        throw new IOException("a group's word came before the node's hello");
      }
      said(said);
    } else if (packet instanceof Packet.Word word) {
      if (peer == null || kind != ConnectionKind.CONTROL) {
        throw new IOException("a host's word out of place");
      }
      told(word.bytes());
    } else if (packet instanceof Packet.Refused refused) {
      refused(refused);
    }
  }

  private void nodeHello(Packet.NodeHello hello) throws IOException {
    if (peer != null) {
      throw new IOException("a second hello");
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

  /** Why the other side may not call itself so; null if it may. */
  private @Nullable String unproven(NodeId claimed) {
    try {
      String proven = context.gate.node(connection());
      return proven == null || proven.equals(claimed.value())
          ? null
          : "it calls itself " + claimed + ", and has the certificate of node '" + proven + "'";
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
      throw new IOException(message.getClass().getSimpleName() + " cannot be meant: " + problem);
    }
    GroupStreamBinding link = heard.get(raft.group());
    Peer from = link == null ? null : link.admitted();
    if (link != null && from != null) {
      context.handler.received(link.group(), from, message);
    }
  }

  /** The link of that group, made if there is none. */
  final GroupStreamBinding link(GroupId group) {
    return links.computeIfAbsent(group, g -> new GroupStreamBinding(this, g, ++numbers));
  }

  /** From now on the other side calls it so. */
  final void heard(int number, GroupStreamBinding link) {
    heard.remove(link.heardAs, link);
    link.heardAs = number;
    heard.put(number, link);
  }

  /** Tells the host a word. */
  final void tell(GroupStreamBinding link, GroupWord word) {
    link.isTold = true;
    context.handler.said(link, word);
  }

  /** Tells the host that it is refused, if it has asked. */
  final void tellRefused(GroupStreamBinding link, String reason) {
    link.part();
    if (link.isTold) {
      context.handler.refused(link, reason);
    }
  }

  /** The stream carries that group no more, as far as the other side knows it by now. */
  final boolean drop(GroupStreamBinding link) {
    link.end();
    heard.remove(link.heardAs, link);
    return links.remove(link.group(), link);
  }

  /** Tells the host that the link is gone, if it knows of it; in order. */
  final void tellClosed(GroupStreamBinding link) {
    if (link.isTold) {
      link.isTold = false;
      context.handler.closed(link);
    }
  }

  /** The host serves that group no more. Any thread. */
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
   * Says what belongs to the handshake, whatever waits; but not for ever to one who does not read.
   */
  final void say(Packet packet) {
    if (outbox.queuedBytes() > context.limits.queueBytes(kind) + MOST_SAID_BYTES) {
      context.warnings.warn("a peer does not read", name(), "its stream is ended");
      abort("it does not read");
    } else {
      outbox.add(List.of(packet));
    }
  }

  /** Ends the stream: what waits is dropped, the other side is told why. Any thread. */
  final void reset(String reason) {
    if (ended) {
      return;
    }
    context.warnings.warn("refused a peer", name(), reason);
    outbox.drop();
    say(new Packet.Refused(null, reason, false));
    end(reason);
  }

  /** Ends the stream in order, when what waits was sent. Any thread. */
  final void end(String reason) {
    leave();
    endCall(reason);
  }

  /** Ends the stream at once: what came makes no sense. Any thread. */
  final void abort(String reason) {
    leave();
    abortCall(reason);
  }

  /** Whatever was thrown on this stream ends this stream, and nothing else. */
  @Override
  public final void failed(Throwable why) {
    context.warnings.warn("a stream failed", name(), InputBounds.text(why.toString()));
    abort("failed: " + InputBounds.text(why.toString()));
  }

  /** Nothing passes any more; the host hears of it soon, from another thread. */
  private void leave() {
    ended = true;
    links.values().forEach(GroupStreamBinding::end);
    context.after(0, this::gone);
  }

  /** The stream is no more. */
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

  /** Calls the handler; what it throws is its own. */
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
