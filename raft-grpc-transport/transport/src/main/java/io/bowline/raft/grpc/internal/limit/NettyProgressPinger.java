package io.bowline.raft.grpc.internal.limit;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import java.util.concurrent.TimeUnit;

/// Keeps an accepted connection open for as long as it delivers data in either direction.
///
/// gRPC closes a connection on which it receives nothing, and window updates do not count. Its own
/// ping cannot save a sender on a slow link, because the ping waits behind all the queued data.
/// This handler therefore adds pings, which every HTTP/2 caller answers:
///
/// - Pings are spread through the outgoing data, so the answers arrive as the data does.
/// - Incoming data causes a ping, which shows the caller that this node is alive.
///
/// Only moving data causes pings or answers, so gRPC still detects a dead connection. The handler
/// sits directly ahead of gRPC, and is confined to the connection's event loop.
@SuppressWarnings("FutureReturnValueIgnored")
final class NettyProgressPinger extends ChannelDuplexHandler {
  /// With gRPC's keepalive of 15 s in all, this suits links from about 6 kB/s.
  private static final int BYTES_PER_PING = 64 << 10;

  private static final long MIN_READ_PING_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// The payload of grpc-java's keepalive pings. It logs a warning for an answer to any other.
  private static final long PAYLOAD = 0xDEAD;

  /// The unwritten bytes of the current outgoing frame. A ping may be inserted only at 0.
  private long frameBytesLeft;

  private long writtenSincePing;
  private long readSincePing;
  private long readPingNanos = System.nanoTime();

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf bytes && bytes.isReadable()) {
      if (frameBytesLeft == 0) {
        // Netty starts a buffer with each frame's header: 3 bytes of length, and then the type.
        int header = bytes.getInt(bytes.readerIndex());
        frameBytesLeft = (long) NettyFrameInspector.HEADER_BYTES + (header >>> 8);
        // No frame may come between HEADERS and CONTINUATION, but any may precede DATA.
        if ((header & 0xFF) == FrameRateLimiter.DATA && writtenSincePing >= BYTES_PER_PING) {
          writtenSincePing = 0;
          context.write(ping(context));
        }
      }
      frameBytesLeft -= bytes.readableBytes();
      writtenSincePing += bytes.readableBytes();
    }
    context.write(message, promise);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    readSincePing += ((ByteBuf) message).readableBytes();
    context.fireChannelRead(message);
    // Netty writes whole frames in one call, so none is half written here.
    if (readSincePing >= BYTES_PER_PING
        && context.channel().isWritable()
        && System.nanoTime() - readPingNanos >= MIN_READ_PING_NANOS) {
      readSincePing = 0;
      readPingNanos = System.nanoTime();
      context.writeAndFlush(ping(context));
    }
  }

  private static ByteBuf ping(ChannelHandlerContext context) {
    return context
        .alloc()
        .buffer(NettyFrameInspector.HEADER_BYTES + Long.BYTES)
        .writeMedium(Long.BYTES)
        .writeByte(FrameRateLimiter.PING)
        .writeByte(0) // flags
        .writeInt(0) // stream ID
        .writeLong(PAYLOAD);
  }
}
