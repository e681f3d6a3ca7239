package io.bowline.raft.grpc.internal.limit;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Before TLS on a connection that was accepted. To decrypt is dear, and what never becomes a
 * message is bounded by no share of requests: a connection that hoards gets an eighth of its
 * thread's time.
 */
final class NettyDecryptThrottle extends ChannelInboundHandlerAdapter {
  private static final long SLICE_NANOS = TimeUnit.MICROSECONDS.toNanos(250);
  private static final int RESTS_TIMES = 7;

  /** A pause of the collector is nobody's work. */
  private static final long LONGEST_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final BooleanSupplier hoards;
  private final LongConsumer rest;
  private final LongSupplier clock;
  private long workedNanos;

  /** {@code rest} has the connection not read for so many nanoseconds. */
  NettyDecryptThrottle(BooleanSupplier hoards, LongConsumer rest, LongSupplier clock) {
    this.hoards = hoards;
    this.rest = rest;
    this.clock = clock;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (!hoards.getAsBoolean()) {
      context.fireChannelRead(message);
      return;
    }
    long began = clock.getAsLong();
    context.fireChannelRead(message);
    workedNanos += clock.getAsLong() - began;
    if (workedNanos >= SLICE_NANOS) {
      rest.accept(Math.min(RESTS_TIMES * workedNanos, LONGEST_REST_NANOS));
      workedNanos = 0;
    }
  }
}
