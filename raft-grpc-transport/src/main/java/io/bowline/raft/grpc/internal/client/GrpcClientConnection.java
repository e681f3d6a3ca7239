package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.InputBounds;
import io.bowline.raft.grpc.internal.net.Scheduler;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.peer.GrpcChannels;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.ClientReplyCodec;
import io.bowline.raft.grpc.internal.wire.ClientRequestCodec;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.OutgoingProtobuf;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.grpc.proto.ServerHello;
import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.Refusal;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * One client's stream to one node. Many requests can be in flight, and replies are matched by
 * request ID and may arrive in any order, so a slow command does not delay others. Thread-safe.
 */
public final class GrpcClientConnection extends ClientCall.Listener<byte[]>
    implements ClientTransport.Connection, StreamSendBuffer.Exit<ClientRequest> {

  private static final long HELLO_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Minimum wait without a response before a closing stream treats its channel as dead. */
  private static final long SILENT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * A message up to this size fits in one HTTP/2 frame, so it is not counted as a large message.
   */
  private static final int SMALL_BYTES = 16 << 10;

  /** The collaborators and limits that all connections of one client transport share. */
  public record Context(
      ClientChannelPool channels,
      AccessControl gate,
      Scheduler timer,
      int maxReplyBytes,
      long queueBytes,
      Consumer<GrpcClientConnection> onClosed) {}

  private final Context context;
  private final String address;
  private final ClientTransport.Listener listener;
  private final ClientChannelPool.Line line;

  private final ClientCall<OutgoingMessage, byte[]> call;
  private final StreamSendBuffer<ClientRequest> outbox;
  private final AtomicBoolean over = new AtomicBoolean();
  private final AtomicBoolean hasTurn = new AtomicBoolean();
  private final AtomicLong unsent = new AtomicLong();
  private final Runnable drain;
  private boolean dialled;
  private boolean abandoned;
  private volatile boolean open;
  private volatile int maxRequestBytes;

  /** Time of this stream's first send since the channel last received anything. */
  private volatile long askedNanos = System.nanoTime();

  public GrpcClientConnection(
      Context context,
      String address,
      ClientTransport.Listener listener,
      ClientChannelPool.Line line) {
    this.context = context;
    this.address = address;
    this.listener = listener;
    this.line = line;
    this.call =
        line.channel.newCall(
            RpcMethods.dialed(RpcMethods.CLIENT, RpcMethods.REQUESTS), GrpcChannels.OPTIONS);
    this.outbox =
        new StreamSendBuffer<>(
            context.queueBytes(),
            TransportLimits.BATCH_BYTES,
            ClientRequestCodec::byteLength,
            this);
    this.drain = outbox::drain;
  }

  public void dial(Metadata headers) {
    if (context.channels().takeTurn(line, () -> dialLater(headers))) {
      start(headers);
    }
  }

  private void dialLater(Metadata headers) {
    if (context.channels().isRetired(line)) {
      abandon("the shared connection was abandoned");
    }
    start(headers);
  }

  private void passTurn() {
    Runnable next = hasTurn.getAndSet(false) ? context.channels().passTurn(line) : null;
    if (next != null) {
      context.timer().after(0, next); // Avoids recursion if each stream fails immediately.
    }
  }

  private void start(Metadata headers) {
    hasTurn.set(true);
    boolean starts;
    synchronized (call) {
      starts = !abandoned;
      dialled = starts;
      if (starts) {
        call.start(this, headers);
      }
    }
    if (!starts) {
      passTurn();
      return;
    }
    call.request(Integer.MAX_VALUE); // Replies are bounded by the requests sent.
    call.sendMessage(
        new OutgoingProtobuf(
            ClientBatch.newBuilder()
                .setHello(
                    ClientHello.newBuilder()
                        .setProtocol(HelloValidator.PROTOCOL)
                        .setMaxReplyBytes(context.maxReplyBytes()))
                .build()));
    context.timer().after(HELLO_NANOS, this::requireHello);
  }

  private void requireHello() {
    if (!open) {
      retireIfSilent();
      call.cancel("no hello within 2 s", null);
    }
  }

  /**
   * Retires the channel if nothing has arrived on any of its streams since this stream began
   * waiting. A TCP connection can die silently, and new streams should not reuse it.
   */
  private void retireIfSilent() {
    long asked = askedNanos;
    if (line.isSilentSince(asked) && System.nanoTime() - asked >= SILENT_NANOS) {
      context.channels().retire(line);
    }
  }

  @Override
  public void onMessage(byte[] bytes) {
    line.heard();
    try {
      ClientReplyCodec.Received received = ClientReplyCodec.decode(bytes);
      ServerHello hello = received.hello();
      if (hello != null && !open) {
        maxRequestBytes = hello.getMaxRequestBytes();
        open = true;
        context.channels().reached(line);
        passTurn();
        listener.opened();
      }
      if (!received.replies().isEmpty()) {
        outbox.hold(); // Batch the requests that these replies trigger.
        try {
          listener.replies(received.replies());
        } finally {
          outbox.release();
        }
      }
    } catch (IOException e) {
      call.cancel("invalid reply from the node: " + e.getMessage(), e);
    }
  }

  @Override
  public boolean send(List<ClientRequest> batch) {
    if (!open) {
      return false;
    }
    for (ClientRequest request : batch) {
      if (ClientRequestCodec.byteLength(request) > maxRequestBytes) {
        return sendWithin(batch);
      }
    }
    return outbox.offerAll(batch);
  }

  /**
   * Refuses oversized requests locally and sends the rest. An oversized message would make the node
   * close the whole stream.
   */
  private boolean sendWithin(List<ClientRequest> batch) {
    List<ClientRequest> small = new ArrayList<>(batch.size());
    List<ClientReply> refused = new ArrayList<>(1);
    for (ClientRequest request : batch) {
      long bytes = ClientRequestCodec.byteLength(request);
      if (bytes > maxRequestBytes) {
        String detail =
            "a request of "
                + bytes
                + " bytes is over the limit of "
                + maxRequestBytes
                + " of the node at "
                + address;
        refused.add(new ClientReply.Refused(request.id(), new Refusal.Invalid(detail), null, null));
      } else {
        small.add(request);
      }
    }
    if (!small.isEmpty() && !outbox.offerAll(small)) {
      return false;
    }
    context.timer().after(0, () -> listener.replies(refused));
    return true;
  }

  @Override
  public void room() {
    listener.writable();
  }

  @Override
  public boolean isReady() {
    return open && call.isReady() && (outbox.queuedBytes() <= SMALL_BYTES || line.hasRoom(drain));
  }

  @Override
  public void transmit(List<ClientRequest> batch) {
    if (!line.isSilentSince(askedNanos)) {
      askedNanos = System.nanoTime();
    }
    OutgoingMessage message = ClientRequestCodec.encode(batch);
    unsent(message.available() > SMALL_BYTES ? message.available() : 0);
    call.sendMessage(message);
    if (!open) {
      unsent(0);
    } // The stream closed concurrently, so release its bytes.
  }

  /**
   * Records how many of this stream's bytes gRPC is buffering, and resumes any unblocked streams.
   */
  private void unsent(long bytes) {
    if (bytes != 0 || unsent.get() != 0) {
      line.unsent(bytes - unsent.getAndSet(bytes)).forEach(next -> context.timer().after(0, next));
    }
  }

  /** Cancels this stream after an unexpected exception. Other streams are unaffected. */
  @Override
  public void failed(Throwable why) {
    call.cancel("requests could not be sent: " + InputBounds.text(why.toString()), why);
  }

  @Override
  public void onReady() {
    unsent(0);
    outbox.drain();
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    String reason = context.gate().describe(status, open);
    boolean isUnreached =
        status.getCode() == Status.Code.UNAVAILABLE
            || status.getCode() == Status.Code.UNAUTHENTICATED;
    if (isUnreached && !open) { // A new connection will use the latest certificate.

      context.channels().unreachable(line, reason);
    } else if (status.getCode() == Status.Code.UNAVAILABLE) {
      context.channels().retire(line);
    }
    closed(reason);
  }

  @Override
  public void close() {
    retireIfSilent();
    abandon("closed by the client");
  }

  private void abandon(String reason) {
    boolean started;
    synchronized (call) { // gRPC forbids cancelling a call before it has started.
      abandoned = true;
      started = dialled;
    }
    if (started) {
      call.cancel(reason, null);
    } else {
      closed(reason + " before the stream started");
    }
  }

  private void closed(String reason) {
    open = false;
    outbox.close();
    context.onClosed().accept(this);
    unsent(0);
    passTurn();
    if (over.compareAndSet(false, true)) {
      context.channels().leave(line);
      listener.closed("the connection to " + address + " is closed: " + reason);
    }
  }
}
