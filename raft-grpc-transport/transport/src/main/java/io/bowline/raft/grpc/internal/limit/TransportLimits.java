package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import java.util.concurrent.TimeUnit;

/// The queue and resource limits of a transport.
///
/// @param controlQueueBytes limit on votes and heartbeats queued for one peer; the excess is
///   dropped
/// @param entriesQueueBytes limit on entries or snapshot chunks queued for one peer; the excess is
///   dropped
/// @param clientReplyBytes limit on replies queued for one client; above it, reading pauses
/// @param clientRequests limit on one client's unanswered requests; above it, reading pauses
/// @param budget limits for all connections together
/// @param helloTimeoutSeconds time that a caller has to identify itself with a hello, the first
///   message of a stream. For the first stream of a connection, it includes the TLS handshake
public record TransportLimits(
    long controlQueueBytes,
    long entriesQueueBytes,
    long clientReplyBytes,
    int clientRequests,
    TransportBudget budget,
    int helloTimeoutSeconds) {
  /// Queued messages are combined into one gRPC message of up to this size.
  public static final int BATCH_BYTES = 64 << 10;

  /// Time that a gracefully closing stream has to send its remaining messages.
  public static final long CLOSE_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  public static TransportLimits defaults() {
    return new TransportLimits(
        256 << 10, 16 << 20, 16 << 20, 16_384, TransportBudget.defaults(), 5);
  }

  public TransportLimits with(
      long controlBytes, long entriesBytes, TransportBudget totalBudget, int helloSeconds) {
    return new TransportLimits(
        controlBytes, entriesBytes, clientReplyBytes, clientRequests, totalBudget, helloSeconds);
  }

  public long queueBytes(ConnectionKind kind) {
    return kind == ConnectionKind.CONTROL ? controlQueueBytes : entriesQueueBytes;
  }
}
