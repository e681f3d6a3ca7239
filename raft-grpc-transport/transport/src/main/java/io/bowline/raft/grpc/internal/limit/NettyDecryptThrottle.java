package io.bowline.raft.grpc.internal.limit;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Slows down a connection that has many bytes received but not yet delivered to the host, so that
/// it uses at most an eighth of its event loop's time. Otherwise a caller could keep the thread
/// busy decrypting messages that it never completes, which no limit on requests would catch. This
/// handler precedes TLS in the pipeline.
final class NettyDecryptThrottle extends ChannelInboundHandlerAdapter {
  private static final long SLICE_NANOS = TimeUnit.MICROSECONDS.toNanos(250);
  private static final int PAUSE_TO_WORK_RATIO = 7;

  /// Longest time for which reads are paused. The pause grows with the measured processing time,
  /// which a garbage collection can inflate.
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final BooleanSupplier shouldThrottle;
  private final LongConsumer pauseReads;
  private final LongSupplier clock;
  private long workedNanos;

  /// Creates a throttle for one connection. It calls the second callback with a number of
  /// nanoseconds to pause reads for that long.
  NettyDecryptThrottle(
      BooleanSupplier shouldThrottle, LongConsumer pauseReads, LongSupplier clock) {
    this.shouldThrottle = shouldThrottle;
    this.pauseReads = pauseReads;
    this.clock = clock;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (!shouldThrottle.getAsBoolean()) {
      context.fireChannelRead(message);
      return;
    }
    long began = clock.getAsLong();
    context.fireChannelRead(message);
    workedNanos += clock.getAsLong() - began;
    if (workedNanos >= SLICE_NANOS) {
      pauseReads.accept(Math.min(PAUSE_TO_WORK_RATIO * workedNanos, MAX_PAUSE_NANOS));
      workedNanos = 0;
    }
  }
}
