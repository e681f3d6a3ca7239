package io.bowline.raft.testkit.cluster.settings;

import io.bowline.raft.testkit.checks.model.ConfiguredNodeLimits;
import io.bowline.raft.testkit.engine.Prng;
import java.time.Duration;

/// The simulated hardware and Raft configuration of one node.
///
/// @param heartbeatNanos heartbeat interval
/// @param electionTimeoutNanos base election timeout t; the node draws from `[t, 2t)`
/// @param maxBatchBytes maximum size of the entries in one message
/// @param maxInflightBytes maximum unacknowledged bytes per peer
/// @param maxInflightMessages maximum unacknowledged messages per peer
/// @param segmentBytes size of a log segment
/// @param blockAlignment alignment of log blocks, in bytes
/// @param tailCacheBytes size of the in-memory entry cache
/// @param atomicPages whether the disk writes 4096-byte pages atomically
/// @param clockPartsPerMillion clock drift; positive is fast
/// @param fsyncNanos mean fsync time
/// @param stageNanos mean scheduling delay of a delayed task
/// @param applyNanos mean time to apply a batch
/// @param localCallIntervalNanos mean interval between direct calls to this node, or 0 for none
/// @param maxUncommittedBytes maximum size of accepted calls not yet applied or answered
/// @param maxPendingProposals maximum number of accepted proposals not yet applied
/// @param maxMailboxItems maximum number of proposals and reads queued for the Raft stage
/// @param maxWaitingReads maximum number of reads awaiting leadership confirmation
/// @param snapshotLogBytes log growth between snapshots
public record NodeSettings(
    long heartbeatNanos,
    long electionTimeoutNanos,
    long maxBatchBytes,
    long maxInflightBytes,
    int maxInflightMessages,
    long segmentBytes,
    int blockAlignment,
    long tailCacheBytes,
    boolean atomicPages,
    long clockPartsPerMillion,
    long fsyncNanos,
    long stageNanos,
    long applyNanos,
    long localCallIntervalNanos,
    long maxUncommittedBytes,
    int maxPendingProposals,
    int maxMailboxItems,
    int maxWaitingReads,
    long snapshotLogBytes) {
  /// The timeout of direct calls to a node.
  public static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);

  private static final long MILLI = 1_000_000;
  private static final long MIN_BATCH_BYTES =
      4 << 10; // Small enough that even a short catch-up needs several messages.
  private static final long MIN_SEGMENT_BYTES = 64 << 10;
  // Small enough that most runs take a snapshot and compact the log.
  private static final long MIN_LOG_BYTES = 4 << 10;
  private static final long MAX_LOG_BYTES = 256 << 10;
  private static final long LARGE_BYTE_LIMIT = 64 << 20;
  private static final int LARGE_COUNT_LIMIT = 1 << 16;

  public static NodeSettings faultFree() {
    return generous(256 << 10, MILLI / 10, LARGE_BYTE_LIMIT);
  }

  /// Draws default timeouts and generous limits, with segments that a full disk soon exhausts.
  static NodeSettings drawGenerous(Prng random, long snapshotLogBytes) {
    return generous(
        MIN_SEGMENT_BYTES,
        random.logUniform(MILLI / 10, 5 * MILLI),
        snapshotLogBytes > 0 ? snapshotLogBytes : random.logUniform(32 << 10, 1 << 20));
  }

  private static NodeSettings generous(long segmentBytes, long fsyncNanos, long snapshotLogBytes) {
    return new NodeSettings(
        100 * MILLI,
        1_000 * MILLI,
        1 << 20,
        8 << 20,
        64,
        segmentBytes,
        512,
        1 << 20,
        false,
        0,
        fsyncNanos,
        0,
        0,
        0,
        LARGE_BYTE_LIMIT,
        LARGE_COUNT_LIMIT,
        LARGE_COUNT_LIMIT,
        LARGE_COUNT_LIMIT,
        snapshotLogBytes);
  }

  public NodeSettings withBlockAlignment(int bytes) {
    return with(bytes, tailCacheBytes);
  }

  public NodeSettings withTailCacheBytes(long bytes) {
    return with(blockAlignment, bytes);
  }

  private NodeSettings with(int alignment, long tail) {
    return new NodeSettings(
        heartbeatNanos,
        electionTimeoutNanos,
        maxBatchBytes,
        maxInflightBytes,
        maxInflightMessages,
        segmentBytes,
        alignment,
        tail,
        atomicPages,
        clockPartsPerMillion,
        fsyncNanos,
        stageNanos,
        applyNanos,
        localCallIntervalNanos,
        maxUncommittedBytes,
        maxPendingProposals,
        maxMailboxItems,
        maxWaitingReads,
        snapshotLogBytes);
  }

  /// Returns how many bytes of incoming entries the node buffers. It drops any excess, which the
  /// leader resends.
  public long maxReceivedBytes() {
    return Math.max(maxUncommittedBytes, 2 * maxInflightBytes);
  }

  /// Returns the limits that the checks enforce for this node.
  public ConfiguredNodeLimits bounds() {
    return new ConfiguredNodeLimits(
        heartbeatNanos,
        electionTimeoutNanos,
        stageNanos,
        maxInflightBytes,
        maxInflightMessages,
        segmentBytes,
        tailCacheBytes,
        maxUncommittedBytes);
  }

  /// Draws random settings.
  ///
  /// @param commandBytes the size of the largest command, which every node must accept
  static NodeSettings draw(Prng random, int commandBytes) {
    long heartbeat = random.nextLong(50, 150) * MILLI;
    long electionTimeout = Math.max(5 * heartbeat, random.nextLong(500, 1_500) * MILLI);
    long batch =
        random.nextInt(3) == 0 ? MIN_BATCH_BYTES : random.logUniform(MIN_BATCH_BYTES, 1 << 20);
    return new NodeSettings(
        heartbeat,
        electionTimeout,
        batch,
        random.nextInt(3) == 0 ? batch : Math.max(batch, random.logUniform(4 << 10, 8 << 20)),
        (int) random.logUniform(1, 64),
        random.nextInt(3) == 0 ? MIN_SEGMENT_BYTES : random.logUniform(MIN_SEGMENT_BYTES, 1 << 20),
        random.nextBoolean() ? 512 : 4096,
        random.nextInt(4) == 0 ? 0 : random.logUniform(1 << 10, 1 << 20),
        random.nextInt(10) == 0,
        random.nextLong(-200, 201),
        random.logUniform(MILLI / 10, 20 * MILLI),
        random.nextBoolean() ? 0 : random.logUniform(MILLI / 100, MILLI),
        random.nextInt(3) > 0 ? 0 : random.logUniform(MILLI, 50 * MILLI),
        random.nextBoolean() ? 0 : random.logUniform(30 * MILLI, 1_000 * MILLI),
        drawByteLimit(random.split("uncommitted " + batch), commandBytes),
        drawCountLimit(random.split("proposals " + batch)),
        drawCountLimit(random.split("mailbox " + batch)),
        drawCountLimit(random.split("reads " + batch)),
        random.split("snapshots " + batch).logUniform(MIN_LOG_BYTES, MAX_LOG_BYTES));
  }

  /// Chooses a random limit on a number of requests. On one node in four, it is low enough that
  /// some requests are refused as overloaded.
  private static int drawCountLimit(Prng random) {
    return random.nextInt(4) == 0 ? (int) random.logUniform(1, 32) : LARGE_COUNT_LIMIT;
  }

  /// Chooses a random limit on the size of pending requests. On one node in four, it is low enough
  /// that some requests are refused as overloaded.
  private static long drawByteLimit(Prng random, int commandBytes) {
    return random.nextInt(4) == 0
        ? Math.max(commandBytes, random.logUniform(1 << 10, 32 << 10))
        : LARGE_BYTE_LIMIT;
  }
}
