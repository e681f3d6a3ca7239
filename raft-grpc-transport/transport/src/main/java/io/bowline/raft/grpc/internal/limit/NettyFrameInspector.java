package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.internal.tls.AccessControl;
import io.bowline.raft.grpc.internal.tls.Certificates;
import io.bowline.raft.threads.DeferredWakeups;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2LocalFlowController;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/// Reports each HTTP/2 frame header to the [AcceptedConnection] before gRPC sees the frame. It sits
/// between TLS and gRPC and copies no payload. Buffers are split around frames that open a stream,
/// so that the connection knows the ID of the stream that gRPC is starting; gRPC does not expose
/// it.
///
/// Opening a stream is expensive for the few bytes that request it. After a connection has spent a
/// millisecond of its event loop on that, it is paused for twice as long so that other connections
/// are served.
///
/// Data for a closed stream is expensive too, because Netty answers each frame with an exception
/// and a reset. A correct caller has some in flight when a stream ends, so such frames only cause
/// short pauses, and do not close the connection.
@SuppressWarnings("FutureReturnValueIgnored")
public final class NettyFrameInspector extends ChannelDuplexHandler
    implements AcceptedConnection.SocketControl {
  private static final int PREFACE_BYTES = 24;
  static final int HEADER_BYTES = 9;
  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int LATE_FRAMES_PER_PAUSE = 32;

  /// Passes the inspector of a new connection to gRPC's `transportReady` callback, which runs on
  /// the same thread and has no other way to find it. Bound only while bytes are forwarded to gRPC,
  /// and only until that callback has run.
  private static final ScopedValue<NettyFrameInspector> INITIALIZING = ScopedValue.newInstance();

  private final Channel channel;
  private final AccessControl accessControl;
  private final AcceptedConnection connection;
  private final @Nullable SSLEngine engine;
  private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
  private int bytesToSkip = PREFACE_BYTES;
  private boolean opensStream;
  private boolean isReady;
  private boolean paused;
  private boolean throttled;

  /// The DATA frames for closed streams since they last caused a pause.
  private int lateFrames;

  /// Buffers that arrived while the connection was throttled. They are inspected when it resumes.
  private final ArrayDeque<ByteBuf> held = new ArrayDeque<>(0);

  /// When the current batch of socket reads first opened a stream, or null if it has opened none.
  /// Used to limit the time spent on opening streams.
  private @Nullable Long openingSince;

  NettyFrameInspector(
      Channel channel,
      AccessControl accessControl,
      StreamAdmission admission,
      AddressRateLimiter.Token token,
      @Nullable SSLEngine engine) {
    this.channel = channel;
    this.accessControl = accessControl;
    this.engine = engine;
    this.connection = new AcceptedConnection(admission, token, this);
  }

  /// Returns a filter that adds the [AcceptedConnection] and the TLS session to each call's
  /// attributes.
  public static ServerTransportFilter attributes() {
    return new ServerTransportFilter() {
      @Override
      public Attributes transportReady(Attributes others) {
        return INITIALIZING.get().ready(others);
      }
    };
  }

  private Attributes ready(Attributes others) {
    isReady = true;
    Attributes.Builder all = others.toBuilder().set(AcceptedConnection.KEY, connection);
    if (engine != null) {
      all.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, engine.getSession());
      X509Certificate certificate = Certificates.peerCertificate(engine.getSession());
      if (certificate != null) {
        connection.setCertificateExpiry(certificate.getNotAfter().toInstant());
      }
    }
    return all.build();
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    connection.startHelloTimeout();
    context.fireChannelActive();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    connection.onSocketClosed();
    held.forEach(ByteBuf::release);
    held.clear();
    context.fireChannelInactive();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (throttled) {
      held.add((ByteBuf) message);
    } else if (connection.isFromClient()) {
      DeferredWakeups.runClientRead(
          hashCode(), context.executor(), () -> scan(context, (ByteBuf) message));
    } else {
      DeferredWakeups.run(() -> scan(context, (ByteBuf) message));
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    openingSince = null;
    context.fireChannelReadComplete();
  }

  private void scan(ChannelHandlerContext context, ByteBuf in) {
    int at = in.readerIndex();
    while (at < in.writerIndex() && !connection.isClosed()) {
      if (bytesToSkip > 0) {
        int bytes = Math.min(bytesToSkip, in.writerIndex() - at);
        bytesToSkip -= bytes;
        at += bytes;
      } else if (header.position() == 0
          && openingSince != null
          && System.nanoTime() - openingSince > SLICE_NANOS) {
        throttle(context, in, at, 2 * (System.nanoTime() - openingSince));
        return;
      } else if (lateFrames == LATE_FRAMES_PER_PAUSE) {
        lateFrames = 0;
        throttle(context, in, at, MAX_PAUSE_NANOS);
        return;
      } else if (!header.put(in.getByte(at++)).hasRemaining()) {
        onFrameHeader(context, in, at - 1);
      }
    }
    if (connection.isClosed()) {
      in.release();
    } else {
      forward(context, in);
      connection.afterRead();
    }
  }

  /// Pauses the connection. The bytes before offset `at`, a frame boundary, go to gRPC now, and the
  /// rest after the pause.
  private void throttle(ChannelHandlerContext context, ByteBuf in, int at, long nanos) {
    ByteBuf before = in.readRetainedSlice(at - in.readerIndex());
    held.addFirst(in);
    throttled = true;
    setReading(!paused);
    schedule(Math.min(nanos, MAX_PAUSE_NANOS), () -> resume(context));
    forward(context, before);
  }

  /// Creates the handler that limits this connection's decryption time. Install it ahead of the TLS
  /// handler.
  NettyDecryptThrottle newDecryptThrottle() {
    return new NettyDecryptThrottle(connection::shouldThrottle, this::throttle, System::nanoTime);
  }

  private void throttle(long nanos) {
    ChannelHandlerContext context = channel.pipeline().context(this);
    if (!throttled && context != null) {
      throttled = true;
      setReading(!paused);
      schedule(nanos, () -> resume(context));
    }
  }

  private void resume(ChannelHandlerContext context) {
    throttled = false;
    openingSince = null;
    while (!throttled && !held.isEmpty()) {
      scan(context, held.remove());
    }
    channelReadComplete(context);
    setReading(!paused);
  }

  /// Handles a complete frame header, whose last byte is at `lastOfHeader`.
  private void onFrameHeader(ChannelHandlerContext context, ByteBuf in, int lastOfHeader) {
    int type = header.get(3);
    if (opensStream || type == FrameRateLimiter.HEADERS) {
      forward(context, in.readRetainedSlice(lastOfHeader - in.readerIndex()));
    }
    opensStream = type == FrameRateLimiter.HEADERS || type == FrameRateLimiter.CONTINUATION;
    if (opensStream && openingSince == null) {
      openingSince = System.nanoTime();
    }
    bytesToSkip = header.getInt(0) >>> 8;
    int stream = header.getInt(5) & Integer.MAX_VALUE;
    if (type == FrameRateLimiter.DATA && !connection.hasStream(stream)) {
      lateFrames++;
    }
    connection.onFrame(type, stream, bytesToSkip);
    header.clear();
  }

  private void forward(ChannelHandlerContext context, ByteBuf bytes) {
    if (isReady) {
      context.fireChannelRead(bytes);
    } else {
      ScopedValue.where(INITIALIZING, this).run(() -> context.fireChannelRead(bytes));
    }
  }

  /// Suppresses reads while paused. gRPC requests more data after each read even if auto-read is
  /// off.
  @Override
  public void read(ChannelHandlerContext context) {
    if (!paused && !throttled) {
      context.read();
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    connection.onWrite(message instanceof ByteBuf bytes ? bytes.readableBytes() : 0);
    context.write(message, promise);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof SslHandshakeCompletionEvent end
        && end.cause() != null
        && !connection.isClosed()) {
      connection.admission.warnings.warnUntrusted(
          "TLS handshake failed",
          connection.origin().name,
          accessControl.describeHandshakeFailure(end.cause()));
    }
    context.fireUserEventTriggered(event);
  }

  @Override
  public void execute(Runnable task) {
    try {
      channel.eventLoop().execute(task);
    } catch (RejectedExecutionException _) {
      // The task can be dropped, because the transport and this connection are closed.
    }
  }

  /// Closes the connection on its event loop, and logs the reason. Thread-safe.
  void closeLater(String reason) {
    execute(() -> connection.close(reason));
  }

  @Override
  public Runnable schedule(long nanos, Runnable task) {
    try {
      Future<?> scheduled = channel.eventLoop().schedule(task, nanos, TimeUnit.NANOSECONDS);
      return () -> scheduled.cancel(false);
    } catch (RejectedExecutionException _) {
      // The event loop has shut down.
      return () -> {};
    }
  }

  @Override
  public void setReading(boolean on) {
    paused = !on;
    channel.config().setAutoRead(on && !throttled);
  }

  @Override
  public void widenWindow(int streamId, int bytes) {
    // The caller may be inside gRPC's handling of a frame, which also updates the windows.
    execute(() -> {
      Http2ConnectionHandler grpc = channel.pipeline().get(Http2ConnectionHandler.class);
      Http2Stream stream = grpc == null ? null : grpc.connection().stream(streamId);
      if (grpc == null || stream == null) {
        return; // already closed
      }
      Http2LocalFlowController windows = grpc.decoder().flowController();
      try {
        for (Http2Stream one : List.of(grpc.connection().connectionStream(), stream)) {
          windows.incrementWindowSize(one, Math.max(0, bytes - windows.initialWindowSize(one)));
        }
        channel.flush();
      } catch (Http2Exception e) {
        connection.close("cannot widen the flow-control window: " + e.getMessage());
      }
    });
  }

  /// Closes the socket immediately. Bypasses gRPC, which would wait for its streams, and TLS, which
  /// would wait to flush close_notify.
  @Override
  public void close() {
    ChannelHandlerContext first = channel.pipeline().firstContext();
    if (first != null) {
      first.close();
    }
  }
}
