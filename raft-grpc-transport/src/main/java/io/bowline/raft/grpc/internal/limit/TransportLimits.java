package io.bowline.raft.grpc.internal.limit;

import io.bowline.raft.grpc.TransportBudget;
import io.bowline.raft.grpc.internal.wire.ConnectionKind;
import java.util.concurrent.TimeUnit;

/**
 * The bounds on what waits in a transport, in bytes.
 *
 * @param controlQueueBytes votes and heartbeats that wait for one peer; more are dropped
 * @param entriesQueueBytes entries, or parts of snapshots, that wait for one peer; more are dropped
 * @param clientReplyBytes answers that wait for one client; above it its requests are not read
 * @param budget of all connections together
 * @param clientRequests requests of one client that may be unanswered; more are not read
 */
public record TransportLimits(
    long controlQueueBytes,
    long entriesQueueBytes,
    long clientReplyBytes,
    int clientRequests,
    TransportBudget budget) {
  /** Small messages that wait for a stream leave together, up to so many bytes. */
  public static final int BATCH_BYTES = 64 << 10;

  /** Time that a gracefully closing stream has to send its remaining messages. */
  public static final long CLOSE_GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  public static TransportLimits defaults() {
    return new TransportLimits(256 << 10, 16 << 20, 16 << 20, 16_384, TransportBudget.defaults());
  }

  public TransportLimits with(long controlBytes, long entriesBytes, TransportBudget ofAll) {
    return new TransportLimits(controlBytes, entriesBytes, clientReplyBytes, clientRequests, ofAll);
  }

  public long queueBytes(ConnectionKind kind) {
    return kind == ConnectionKind.CONTROL ? controlQueueBytes : entriesQueueBytes;
  }
}
