package io.bowline.raft.grpc.internal.limit;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Limits a connection that holds many undelivered bytes to an eighth of its event loop's time.
 * Decryption is expensive, and the request limits do not cover bytes that never complete a message.
 * This handler precedes TLS in the pipeline.
 */
final class NettyDecryptThrottle extends ChannelInboundHandlerAdapter {
  private static final long SLICE_NANOS = TimeUnit.MICROSECONDS.toNanos(250);
  private static final int PAUSE_TO_WORK_RATIO = 7;

  /** Caps the pause, so that a GC pause is not charged to the connection as work. */
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final BooleanSupplier shouldThrottle;
  private final LongConsumer pauseReads;
  private final LongSupplier clock;
  private long workedNanos;

  /** The second callback pauses reads on the connection for the given number of nanoseconds. */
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
