package io.bowline.raft.grpc.internal.client;

import io.bowline.raft.grpc.internal.limit.AcceptedStream;
import io.bowline.raft.grpc.internal.net.NetworkInputChecks;
import io.bowline.raft.grpc.internal.peer.TransportContext;
import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.wire.EncodedBatch;
import io.bowline.raft.grpc.internal.wire.LaneCodec;
import io.bowline.raft.grpc.internal.wire.OutgoingMessage;
import io.bowline.raft.grpc.internal.wire.OutgoingProtobuf;
import io.bowline.raft.grpc.proto.ClientHello;
import io.bowline.raft.grpc.proto.LaneControl;
import io.bowline.raft.grpc.proto.ReplyBatch;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves the lanes of a shared client stream. Each lane is admitted like a stream and has its own
/// [ClientService]. The batches of a paused lane wait here, within its [LaneWindow], unless the
/// host is short of memory.
///
/// Confined to the connection's event loop, except that lanes send and close from any thread.
/// Replies that are queued before the event loop gets to them leave as one message.
final class LaneDemultiplexer implements LaneCodec.Receiver {
  /// With more unsent control frames, the client is not reading, so reading from it pauses too.
  private static final int MAX_UNSENT_CONTROLS = 16;

  /// Estimated heap size of an unsent control frame.
  private static final int CONTROL_BYTES = 512;

  /// The requests in a hello need no credit, so they must be small.
  private static final int MAX_FIRST_REQUEST_BYTES = 1 << 10;

  private final TransportContext context;
  private final ServerCall<byte[], OutgoingMessage> call;
  private final AcceptedStream stream;
  private final ReplyBatch serverHello;
  private final Consumer<Throwable> fail;
  private final LaneWriter writer;
  private final Map<Long, Lane> lanes = new HashMap<>();
  private final AtomicBoolean drainScheduled = new AtomicBoolean();
  private final Runnable drain = this::drain;

  /// The lane that opened the stream, until it is released. Most streams have no other, and a
  /// lookup would cost cache misses.
  private @Nullable Lane first;

  private int unsentControls;
  private boolean paused;
  private boolean stopped;

  LaneDemultiplexer(
      TransportContext context,
      ServerCall<byte[], OutgoingMessage> call,
      AcceptedStream stream,
      ReplyBatch serverHello,
      Consumer<Throwable> fail) {
    this.context = context;
    this.call = call;
    this.stream = stream;
    this.serverHello = serverHello;
    this.fail = fail;
    this.writer = new LaneWriter(call::isReady, call::sendMessage, fail);
  }

  /// Opens lane 0 for the client that opened the stream, and starts reading.
  void start(ClientHello hello) throws IOException {
    Lane lane = new Lane(0, stream.openFirstLane(), hello);
    lanes.put(0L, lane);
    first = lane;
    lane.deliverFirstRequests(hello);
    stream.setSlowMessageHandler(this::reportProgress);
    readNext();
  }

  /// Tells all lanes that a message is arriving, with a credit of 0.
  private void reportProgress() {
    if (unsentControls == 0) {
      sendControl(0, LaneControl.newBuilder().setCredit(0));
    }
  }

  void onMessage(byte[] bytes) throws IOException {
    LaneCodec.decode(bytes, this);
    if (isReading()) {
      readNext();
    }
  }

  private boolean isReading() {
    return !stopped && !stream.connection.isClosed();
  }

  @Override
  public void onBatch(long id, EncodedBatch batch) throws IOException {
    Lane lane = id == 0 && first != null ? first : lanes.get(id);
    if (lane != null && isReading()) {
      lane.onBatch(batch);
    }
  }

  @Override
  public void onControl(long id, LaneControl control) throws IOException {
    if (!isReading()) {
      return;
    }
    Lane lane = lanes.get(id);
    if (control.hasOpen()) {
      open(id, control);
    } else if (lane != null && control.hasClose()) {
      lane.end();
    }
  }

  private void readNext() {
    paused = unsentControls > MAX_UNSENT_CONTROLS;
    stream.setRetainedBytes(paused ? (long) unsentControls * CONTROL_BYTES : 0);
    if (!paused) {
      call.request(1);
    }
  }

  private void open(long id, LaneControl control) throws IOException {
    if (lanes.containsKey(id)) {
      throw new IOException("lane " + id + " is already open");
    }
    Metadata headers = new Metadata();
    if (!control.getAuthorization().isEmpty()) {
      headers.put(AccessControl.AUTHORIZATION, control.getAuthorization());
    }
    try {
      Lane lane = new Lane(id, context.admission.admitLane(call, headers), control.getOpen());
      lanes.put(id, lane);
      lane.sendMessage(new OutgoingProtobuf(serverHello));
      lane.deliverFirstRequests(control.getOpen());
    } catch (StatusException refused) {
      sendClose(id, refused.getStatus());
    }
  }

  private void sendClose(long id, Status status) {
    String reason = NetworkInputChecks.sanitize(Objects.toString(status.getDescription(), ""));
    sendControl(id, LaneControl.newBuilder().setClose(status.getCode().value()).setReason(reason));
  }

  private void sendControl(long id, LaneControl.Builder control) {
    unsentControls++;
    send(LaneCodec.control(id, control, () -> unsentControls--));
  }

  private void send(LaneCodec.Outgoing frame) {
    writer.enqueue(frame);
    if (drainScheduled.compareAndSet(false, true)) {
      stream.connection.socket.execute(drain);
    }
  }

  private void drain() {
    drainScheduled.set(false);
    writer.drain();
  }

  void onReady() {
    writer.onReady();
    if (paused) {
      readNext();
    }
  }

  /// Stops delivering requests and sending replies, because the stream is about to close.
  void stop() {
    stopped = true;
    writer.close();
    List.copyOf(lanes.values()).forEach(Lane::end);
  }

  void onClosed() {
    stop();
    List.copyOf(lanes.values()).forEach(Lane::release);
  }

  private final class Lane implements ClientService.Call {
    private final long id;
    private final AcceptedStream inbound;
    private final ClientService service;
    private final LaneWindow window = new LaneWindow();
    private final LaneCredit credits = new LaneCredit(context.nanoTime());
    private final Queue<EncodedBatch> waiting = new ArrayDeque<>(1);
    private final Runnable onFlushed = this::onFlushed;

    /// The cost of the batches that were delivered since the last credit.
    private int deliveredBytes;

    private boolean requested = true;
    private boolean delivering;

    // Set under this lane's lock, so that no batch is queued after the lane has ended.
    private volatile boolean sending;
    private volatile boolean ended;

    Lane(long id, AcceptedStream inbound, ClientHello hello) {
      this.id = id;
      this.inbound = inbound;
      this.service = new ClientService(context, this, inbound, hello);
    }

    void deliverFirstRequests(ClientHello hello) throws IOException {
      int bytes = hello.getFirstRequests().size();
      NetworkInputChecks.atMost("bytes of first_requests", bytes, MAX_FIRST_REQUEST_BYTES);
      if (bytes > 0) {
        requested = false;
        service.onBatch(EncodedBatch.of(hello.getFirstRequests().toByteArray()));
      }
    }

    void onBatch(EncodedBatch batch) throws IOException {
      if (!window.tryAcquire(batch.length())) {
        throw new IOException("lane " + id + " exceeded its flow-control window");
      } else if (!ended) {
        credits.onReceived(context.nanoTime());
        waiting.add(batch);
        inbound.addReceived(LaneWindow.cost(batch.length()));
        deliverWaiting();
        // A refusal costs as much as a reply. A lone lane waits instead: if memory runs out, the
        // pool can pause its connection without stopping another lane.
        if (lanes.size() > 1) {
          service.shedWaitingRequests();
        }
      }
    }

    @Override
    public void requestNext() {
      if (deliveredBytes >= LaneWindow.CREDIT_BYTES) {
        long share = context.admission.clients.windowShare();
        int credit = credits.onDelivered(deliveredBytes, share, context.nanoTime());
        window.release(credit);
        sendControl(id, LaneControl.newBuilder().setCredit(credit));
        stream.widenWindow(2 * LaneCredit.MAX_WINDOW_BYTES);
        deliveredBytes = 0;
      }
      requested = true;
      if (!delivering) {
        deliverWaiting();
      }
    }

    private void deliverWaiting() {
      delivering = true;
      try {
        while (requested && !ended && !waiting.isEmpty()) {
          EncodedBatch batch = waiting.remove();
          int cost = LaneWindow.cost(batch.length());
          requested = false;
          deliveredBytes += cost;
          inbound.addReceived(-cost);
          service.onBatch(batch);
        }
      } catch (IOException | RuntimeException | Error e) {
        fail.accept(e);
      } finally {
        delivering = false;
      }
    }

    @Override
    public boolean isReady() {
      return !sending && !ended;
    }

    @Override
    public synchronized void sendMessage(OutgoingMessage batch) {
      if (!ended) {
        sending = true;
        send(LaneCodec.batch(id, batch, onFlushed));
      }
    }

    private void onFlushed() {
      sending = false;
      if (ended) {
        release();
      } else {
        service.onReady();
      }
    }

    @Override
    public void close(Status status) {
      if (!ended) {
        stream.connection.socket.execute(() -> {
          end();
          sendClose(id, status);
        });
      }
    }

    /// Ends the lane. It counts against the budgets until its last batch is flushed.
    void end() {
      synchronized (this) {
        ended = true;
      }
      waiting.clear();
      service.end(Status.CANCELLED, "the lane is closed");
      if (!sending) {
        release();
      }
    }

    void release() {
      if (lanes.remove(id, this)) {
        if (id == 0) {
          first = null;
        }
        inbound.closeLane();
        service.onClosed();
      }
    }
  }
}
