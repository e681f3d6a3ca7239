package io.bowline.raft.grpc.internal.client;

import com.google.protobuf.ByteString;
import io.bowline.raft.client.ClientTransport;
import io.bowline.raft.grpc.internal.limit.TransportLimits;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.Scheduler;
import io.bowline.raft.grpc.internal.net.StreamSendBuffer;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.tls.ConnectionFailures;
import io.bowline.raft.grpc.internal.wire.ClientReplyCodec;
import io.bowline.raft.grpc.internal.wire.ClientRequestCodec;
import io.bowline.raft.grpc.internal.wire.HelloValidator;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.grpc.proto.ServerHello;
import io.bowline.raft.logging.BuildVersion;
import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// One client's logical stream to one node, carried by a [LaneMultiplexer]. Many requests can be in
/// flight, and replies are matched by request ID and may arrive in any order, so a slow command
/// does not delay others. Thread-safe.
public final class GrpcClientConnection
    implements LaneMultiplexer.Listener,
        ClientTransport.Connection,
        StreamSendBuffer.Sink<ClientRequest> {

  /// If a stream closes after waiting at least this long, and nothing arrived on its shared channel
  /// in that time, the channel is presumed dead and is not reused.
  private static final long MIN_SILENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /// A message up to this size fits in one HTTP/2 frame, so it does not count towards the channel's
  /// limit on unsent bytes.
  private static final int SMALL_MESSAGE_BYTES = 16 << 10;

  /// The collaborators and limits that all connections of one client transport share.
  public record Context(
      ClientChannelPool channels,
      AccessControl accessControl,
      Scheduler timer,
      int maxReplyBytes,
      long queueBytes,
      Consumer<GrpcClientConnection> onClosed) {}

  private final Context context;
  private final String address;
  private final ClientTransport.Listener listener;
  private final ClientChannelPool.SharedChannel sharedChannel;
  private final LaneMultiplexer.Lane lane;
  private final StreamSendBuffer<ClientRequest> sendBuffer;
  private volatile boolean closed;
  private final AtomicBoolean holdsHandshakeSlot = new AtomicBoolean();
  private final AtomicLong unsent = new AtomicLong();
  private final Runnable drain;
  private final CommandBatcher.Gate gate;
  private volatile boolean open;
  private volatile int maxRequestBytes;

  /// When this stream began waiting for a response: the time of its first send after the shared
  /// channel last received a message. Used to detect a dead connection.
  private volatile long waitingSinceNanos = System.nanoTime();

  public GrpcClientConnection(
      Context context,
      String address,
      ClientTransport.Listener listener,
      ClientChannelPool.SharedChannel sharedChannel) {
    this.context = context;
    this.address = address;
    this.listener = listener;
    this.sharedChannel = sharedChannel;
    this.lane =
        sharedChannel.lanes.newLane(
            ClientHello.newBuilder()
                .setProtocol(HelloValidator.PROTOCOL)
                .setRelease(BuildVersion.NUMBER)
                .setMaxReplyBytes(context.maxReplyBytes())
                .setFirstRequests(encode(listener.takeFirstRequests()))
                .build(),
            this);
    this.sendBuffer =
        new StreamSendBuffer<>(
            context.queueBytes(),
            TransportLimits.BATCH_BYTES,
            ClientRequestCodec::byteLength,
            this);
    this.drain = sendBuffer::drain;
    this.gate = sharedChannel.batcher.newGate(drain);
  }

  private static ByteString encode(List<ClientRequest> requests) {
    try {
      return ByteString.readFrom(ClientRequestCodec.encode(requests));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public void dial(Metadata headers) {
    if (context.channels().tryAcquireHandshakeSlot(sharedChannel, () -> startQueued(headers))) {
      start(headers);
    }
  }

  private void startQueued(Metadata headers) {
    if (context.channels().isRetired(sharedChannel)) {
      lane.cancel("the shared connection was abandoned", null);
    }
    start(headers);
  }

  private void releaseHandshakeSlot() {
    Runnable next =
        holdsHandshakeSlot.getAndSet(false)
            ? context.channels().releaseHandshakeSlot(sharedChannel)
            : null;
    if (next != null) {
      // Start the next waiting stream on the timer thread. A direct call would recurse if each
      // stream failed immediately.
      context.timer().after(0, next);
    }
  }

  private void start(Metadata headers) {
    holdsHandshakeSlot.set(true);
    if (closed) {
      releaseHandshakeSlot();
      return;
    }
    lane.start(headers);
    int seconds = context.channels().timeoutSeconds(address);
    context.timer().after(TimeUnit.SECONDS.toNanos(seconds), () -> checkHelloTimeout(seconds));
  }

  private void checkHelloTimeout(int seconds) {
    if (!open && !closed) {
      String reason = "the handshake timed out: the node sent no hello within " + seconds + " s";
      if (sharedChannel.isSilentSince(waitingSinceNanos)) {
        context.channels().markUnreachable(sharedChannel, reason, true);
      }
      lane.cancel(reason, null);
    }
  }

  /// Stops new streams from using the shared channel if it has received nothing since this stream
  /// began waiting for a response. Its TCP connection may have died without any error.
  private void retireIfSilent() {
    long asked = waitingSinceNanos;
    if (sharedChannel.isSilentSince(asked) && System.nanoTime() - asked >= MIN_SILENCE_NANOS) {
      context.channels().retire(sharedChannel);
    }
  }

  @Override
  public void onBatch(ClientReplyCodec.Received received) {
    sharedChannel.recordReceived();
    ServerHello hello = received.hello();
    if (hello != null && !open) {
      ClusterId expected = listener.expectedCluster();
      if (expected != null && !expected.value().equals(hello.getCluster())) {
        rejectCluster(hello.getCluster(), expected);
        return;
      }
      maxRequestBytes = hello.getMaxRequestBytes();
      open = true;
      context.channels().markReachable(sharedChannel);
      releaseHandshakeSlot();
      listener.opened();
    }
    if (!received.replies().isEmpty()) {
      // The listener may submit new requests. Delay them so that they are sent as one batch.
      sendBuffer.hold();
      gate.onReplies(received.replies());
      try {
        listener.replies(received.replies());
      } finally {
        sendBuffer.release();
      }
    }
  }

  private void rejectCluster(String actual, ClusterId expected) {
    String reason =
        address
            + " belongs to cluster "
            + NetworkInputChecks.sanitize(actual)
            + ", not "
            + expected.value()
            + ": correct the address";
    retire(); // The next connection resolves the name again.
    listener.credentialsRejected(reason);
    lane.cancel(reason, null);
  }

  @Override
  public void onProgress() {
    sharedChannel.recordReceived();
    if (open) {
      listener.progressed();
    }
  }

  @Override
  public boolean send(List<ClientRequest> batch) {
    if (!open) {
      return false;
    }
    for (int i = 0; i < batch.size(); i++) {
      if (ClientRequestCodec.byteLength(batch.get(i)) > maxRequestBytes) {
        return sendExceptOversized(batch);
      }
    }
    return enqueue(batch);
  }

  private boolean enqueue(List<ClientRequest> batch) {
    boolean accepted = sendBuffer.offerAll(batch);
    if (!accepted || !hasOnlyCommands(batch)) {
      // Stop holding commands back, because other requests must not wait for them.
      gate.open();
      sendBuffer.drain();
    }
    return accepted;
  }

  private static boolean hasOnlyCommands(List<ClientRequest> batch) {
    for (int i = 0; i < batch.size(); i++) {
      if (!(batch.get(i) instanceof ClientRequest.Command)) {
        return false;
      }
    }
    return true;
  }

  /// Refuses oversized requests locally and sends the rest. An oversized message would make the
  /// node close the whole stream.
  private boolean sendExceptOversized(List<ClientRequest> batch) {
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
    if (!small.isEmpty() && !enqueue(small)) {
      return false;
    }
    context.timer().after(0, () -> listener.replies(refused));
    return true;
  }

  @Override
  public void onWritable() {
    listener.writable();
  }

  @Override
  public boolean isReady() {
    return open
        && (sendBuffer.queuedBytes() >= TransportLimits.BATCH_BYTES || !gate.tryHold())
        && lane.isReady()
        && (sendBuffer.queuedBytes() <= SMALL_MESSAGE_BYTES || sharedChannel.hasCapacity(drain));
  }

  @Override
  public void transmit(List<ClientRequest> batch) {
    if (!sharedChannel.isSilentSince(waitingSinceNanos)) {
      waitingSinceNanos = System.nanoTime();
    }
    if (hasOnlyCommands(batch)) {
      gate.onSending(batch.getLast().id());
    }
    if (!open || sendBuffer.queuedBytes() > 0) {
      // A closed stream awaits no reply, and the rest of a backlog has waited already.
      gate.open();
    }
    OutgoingMessage message = ClientRequestCodec.encode(batch);
    setUnsentBytes(message.available() > SMALL_MESSAGE_BYTES ? message.available() : 0);
    lane.sendMessage(message);
    if (!open) {
      // The stream closed during the send, so release the bytes that were counted above.
      setUnsentBytes(0);
    }
  }

  /// Records how many of this stream's bytes gRPC is buffering, and resumes any unblocked streams.
  private void setUnsentBytes(long bytes) {
    if (bytes != 0 || unsent.get() != 0) {
      sharedChannel
          .addUnsentBytes(bytes - unsent.getAndSet(bytes))
          .forEach(next -> context.timer().after(0, next));
    }
  }

  /// Cancels this stream after an unexpected exception. Other streams are unaffected.
  @Override
  public void onFailure(Throwable why) {
    lane.cancel("requests could not be sent: " + NetworkInputChecks.sanitize(why.toString()), why);
  }

  @Override
  public void onReady() {
    setUnsentBytes(0);
    sendBuffer.drain();
  }

  @Override
  public void onClose(Status status) {
    String reason = context.accessControl().describe(status, open);
    boolean isUnreached =
        status.getCode() == Status.Code.UNAVAILABLE
            || status.getCode() == Status.Code.UNAUTHENTICATED;
    if (isUnreached && !open) {
      // Drop the channel, so that a retry uses the latest certificate.
      context.channels().markUnreachable(sharedChannel, reason, false);
    } else if (status.getCode() == Status.Code.UNAVAILABLE) {
      context.channels().retire(sharedChannel);
    }
    if (status.getCode() == Status.Code.UNAUTHENTICATED && !open) {
      listener.credentialsRejected(
          address
              + " rejected this client ("
              + reason
              + "): check the client's certificate and token");
    } else if (!open && ConnectionFailures.isCertificateRejection(status)) {
      listener.credentialsRejected("the TLS handshake with " + address + " failed: " + reason);
    }
    handleClosed(reason);
  }

  @Override
  public void retire() {
    context.channels().retire(sharedChannel);
  }

  @Override
  public void close() {
    retireIfSilent();
    lane.cancel("closed by the client", null);
  }

  private void handleClosed(String reason) {
    closed = true;
    open = false;
    sendBuffer.close();
    gate.open();
    context.onClosed().accept(this);
    setUnsentBytes(0);
    releaseHandshakeSlot();
    context.channels().release(sharedChannel);
    listener.closed("the connection to " + address + " is closed: " + reason);
  }
}
