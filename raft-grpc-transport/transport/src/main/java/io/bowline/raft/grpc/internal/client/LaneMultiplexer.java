package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.net.SlowMessageTracer;
import io.bowline.raft.grpc.internal.peer.GrpcChannels;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.tls.CipherWarmup;
import io.bowline.raft.grpc.internal.wire.ClientReplyCodec;
import io.bowline.raft.grpc.internal.wire.EncodedBatch;
import io.bowline.raft.grpc.internal.wire.LaneCodec;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.OutgoingProtobuf;
import io.bowline.raft.grpc.internal.wire.RpcMethods;
import io.bowline.raft.grpc.proto.ClientBatch;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.grpc.proto.LaneControl;
import io.bowline.raft.grpc.proto.ServerHello;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Carries all clients of one channel on one gRPC stream, each in its own lane.
///
/// The first lane opens the stream with its hello and its token. Other lanes join after the node
/// has answered, because a refusal of that token ends the whole stream. A stream ends with its last
/// lane.
///
/// Thread-safe. This object's lock guards the assignment of lanes to streams. It is never held
/// during a call to gRPC or to a listener.
final class LaneMultiplexer {
  /// Receives the events of one lane.
  interface Listener {
    void onBatch(ClientReplyCodec.Received batch);

    void onReady();

    /// Called while a message of any lane is crossing the link slowly, in either direction.
    void onProgress();

    /// Called once, after the last batch.
    void onClose(Status status);
  }

  /// gRPC's limit on headers. A longer token gets its own stream, so that it fails alone.
  private static final int MAX_AUTHORIZATION_LENGTH = 8 << 10;

  private final Channel channel;
  private final boolean usesTls;

  /// The stream that new lanes join.
  private @Nullable OutboundStream current;

  LaneMultiplexer(Channel channel, boolean usesTls) {
    this.channel = channel;
    this.usesTls = usesTls;
  }

  private void countBytes(int bytes) {
    if (usesTls) {
      CipherWarmup.countClientBytes(bytes);
    }
  }

  Lane newLane(ClientHello hello, Listener listener) {
    return new Lane(hello, listener);
  }

  /// Adds the lane to the current stream or, unless `share` is set, to a stream of its own.
  private void assign(Lane lane, boolean share) {
    Runnable next;
    synchronized (this) {
      OutboundStream stream = current;
      if (lane.closed) {
        return;
      } else if (!share || stream == null) {
        OutboundStream created = new OutboundStream();
        created.add(lane);
        created.first = lane;
        current = share ? created : stream;
        next = () -> created.start(lane);
      } else if (stream.accepted) {
        stream.add(lane);
        stream.enqueue(
            lane,
            LaneControl.newBuilder().setOpen(lane.hello).setAuthorization(lane.authorization));
        next = stream.writer::drain;
      } else {
        stream.waiting.removeIf(other -> other.closed);
        stream.waiting.add(lane);
        return;
      }
    }
    next.run();
  }

  /// One client's part of a stream. Its first received batch holds the node's hello.
  final class Lane {
    private final ClientHello hello;
    private final Listener listener;
    private volatile String authorization = "";
    private volatile @Nullable OutboundStream stream;
    private volatile long id;
    private volatile boolean closed;

    /// Whether a batch is waiting for credit or has yet to be flushed.
    private volatile boolean sending;

    private final Runnable onFlushed = this::onFlushed;
    private final LaneWindow window = new LaneWindow();

    // The remaining fields and the window are guarded by this lane's lock.

    /// The batch that is waiting for credit.
    private @Nullable OutgoingMessage pending;

    private boolean delivering;

    /// Set if the lane closed while it was delivering a batch. Reported after that batch.
    private @Nullable Status deferredClose;

    private Lane(ClientHello hello, Listener listener) {
      this.hello = hello;
      this.listener = listener;
    }

    /// Opens the lane with the authorization in these headers, unless it is already cancelled.
    void start(Metadata headers) {
      authorization = Objects.toString(headers.get(AccessControl.AUTHORIZATION), "");
      assign(this, authorization.length() <= MAX_AUTHORIZATION_LENGTH);
    }

    boolean isReady() {
      return !closed && !sending;
    }

    /// Sends a batch. Call it only after the node's hello, and only if the lane is ready.
    void sendMessage(OutgoingMessage batch) {
      LaneWriter writer = Objects.requireNonNull(stream).writer;
      synchronized (this) {
        sending = true;
        pending = batch;
        enqueuePending(writer);
      }
      writer.drain();
    }

    private synchronized void onCredit(LaneWriter writer, int credit) {
      window.release(credit);
      enqueuePending(writer);
    }

    private void enqueuePending(LaneWriter writer) {
      if (pending != null && window.tryAcquire(pending.available())) {
        writer.enqueue(LaneCodec.batch(id, pending, onFlushed));
        pending = null;
      }
    }

    private void onFlushed() {
      sending = false;
      listener.onReady();
    }

    private void onBatch(ClientReplyCodec.Received batch) {
      synchronized (this) {
        if (closed) {
          return;
        }
        delivering = true;
      }
      try {
        listener.onBatch(batch);
      } catch (RuntimeException | Error e) {
        cancel("replies could not be delivered", e);
      }
      Status status;
      synchronized (this) {
        delivering = false;
        status = deferredClose;
      }
      if (status != null) {
        listener.onClose(status);
      }
    }

    /// Closes this lane. Its listener may be notified on the calling thread.
    void cancel(String reason, @Nullable Throwable cause) {
      close(Status.CANCELLED.withDescription(reason).withCause(cause));
    }

    private void close(Status status) {
      Runnable next;
      synchronized (LaneMultiplexer.this) {
        if (closed) {
          return;
        }
        closed = true;
        OutboundStream own = stream;
        next = own == null ? () -> {} : own.remove(this);
      }
      next.run();
      synchronized (this) {
        if (delivering) {
          deferredClose = status;
          return;
        }
      }
      listener.onClose(status);
    }
  }

  private final class OutboundStream extends ClientCall.Listener<byte[]>
      implements LaneCodec.Receiver {
    private final ClientCall<OutgoingMessage, byte[]> call =
        GrpcChannels.newStream(
            channel,
            RpcMethods.CLIENT,
            RpcMethods.REQUESTS,
            GrpcChannels.OPTIONS.withStreamTracerFactory(
                SlowMessageTracer.factory(this::onProgress)));
    private final LaneWriter writer =
        new LaneWriter(
            call::isReady,
            message -> {
              countBytes(message.available());
              call.sendMessage(message);
            },
            why -> call.cancel("requests could not be sent", why));
    private final Map<Long, Lane> lanes = new ConcurrentHashMap<>();

    /// Lanes that wait for the node's hello before they join this stream.
    private final List<Lane> waiting = new ArrayList<>();

    /// Lane 0 while it is open. Most streams have no other, and a lookup would cost cache misses.
    private volatile @Nullable Lane first;

    private long nextId;
    private volatile boolean started;

    /// Whether the node's hello has arrived. All later messages consist of frames.
    private volatile boolean accepted;

    void add(Lane lane) {
      lane.id = nextId++;
      lane.stream = this;
      lanes.put(lane.id, lane);
    }

    /// Removes a lane. Returns the action that tells the node, to be run without the lock.
    Runnable remove(Lane lane) {
      lanes.remove(lane.id);
      if (lane.id == 0) {
        first = null;
      }
      if (lanes.isEmpty()) {
        retire();
        return this::cancelIfUnused;
      }
      enqueue(lane, LaneControl.newBuilder().setClose(Status.Code.CANCELLED.value()));
      return writer::drain;
    }

    void enqueue(Lane lane, LaneControl.Builder control) {
      writer.enqueue(LaneCodec.control(lane.id, control, () -> {}));
    }

    private void retire() {
      if (current == this) {
        current = null;
      }
    }

    void start(Lane lane) {
      Metadata headers = new Metadata();
      if (!lane.authorization.isEmpty()) {
        headers.put(AccessControl.AUTHORIZATION, lane.authorization);
      }
      call.start(this, headers);
      call.request(1);
      call.sendMessage(
          new OutgoingProtobuf(
              ClientBatch.newBuilder().setHello(lane.hello.toBuilder().setShared(true)).build()));
      started = true;
      cancelIfUnused();
    }

    private void cancelIfUnused() {
      // gRPC forbids starting a cancelled call, or sending on it.
      if (started && lanes.isEmpty()) {
        call.cancel("closed by the client", null);
      }
    }

    @Override
    public void onMessage(byte[] bytes) {
      // Reading never pauses, because the node only replies to these clients' requests.
      call.request(1);
      countBytes(bytes.length);
      // The lanes may answer with new requests, which then leave as one message.
      writer.hold();
      try {
        if (accepted) {
          LaneCodec.decode(bytes, this);
        } else {
          onHello(ClientReplyCodec.decode(bytes));
        }
      } catch (IOException e) {
        call.cancel("invalid reply from the node: " + e.getMessage(), e);
      } finally {
        writer.release();
      }
    }

    private void onHello(ClientReplyCodec.Received batch) throws IOException {
      ServerHello hello = batch.hello();
      if (hello == null || !hello.getShared() || !hello.getReadFirstRequests()) {
        throw new IOException("it does not support shared streams: upgrade the node");
      }
      synchronized (LaneMultiplexer.this) {
        accepted = true;
      }
      takeWaiting().forEach(lane -> assign(lane, true));
      Lane lane = first;
      if (lane != null) {
        lane.onBatch(batch);
      }
    }

    private List<Lane> takeWaiting() {
      synchronized (LaneMultiplexer.this) {
        List<Lane> taken = List.copyOf(waiting);
        waiting.clear();
        return taken;
      }
    }

    private void onProgress() {
      lanes.values().forEach(lane -> lane.listener.onProgress());
    }

    @Override
    public void onBatch(long id, EncodedBatch batch) throws IOException {
      Lane lane = id == 0 ? first : lanes.get(id);
      if (lane != null) {
        lane.onBatch(ClientReplyCodec.decode(batch));
      }
    }

    @Override
    public void onControl(long id, LaneControl control) throws IOException {
      Lane lane = lanes.get(id);
      if (control.hasCredit() && control.getCredit() == 0) {
        onProgress();
      } else if (lane != null && control.hasCredit()) {
        lane.onCredit(writer, NetworkInputChecks.nonNegativeInt("credit", control.getCredit()));
      } else if (lane != null && control.hasClose()) {
        lane.close(Status.fromCodeValue(control.getClose()).withDescription(control.getReason()));
      }
    }

    @Override
    public void onReady() {
      writer.onReady();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      synchronized (LaneMultiplexer.this) {
        retire();
      }
      writer.close();
      lanes.values().forEach(lane -> lane.close(status));
      for (Lane lane : takeWaiting()) {
        if (status.getCode() == Status.Code.UNAVAILABLE) {
          lane.close(status);
        } else {
          // The failure may concern only the first lane. After a refusal, the others try in
          // parallel on streams of their own, because taking turns could exceed their timeouts.
          assign(lane, status.getCode() == Status.Code.CANCELLED);
        }
      }
    }
  }
}
