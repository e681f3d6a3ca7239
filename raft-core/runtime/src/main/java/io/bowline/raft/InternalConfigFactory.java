package io.bowline.raft;

import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.runtime.exec.RuntimeConfig;
import io.bowline.raft.storage.Identity;

/// Converts the public [RaftConfig] into the internal configurations of the core and the runtime.
final class InternalConfigFactory {
  private static final long IDLE_NANOS = 100_000_000L;
  private static final int MAX_MAILBOX_MESSAGES = 1 << 14;

  private InternalConfigFactory() {}

  static CoreConfig toCoreConfig(
      RaftConfig config,
      Identity identity,
      long quiesceAfterNanos,
      boolean sendsFreshSnapshots,
      int oldestApplicationLevel) {
    return new CoreConfig(
        identity.node(),
        identity.incarnation(),
        config.heartbeatInterval().toNanos(),
        config.electionTimeout().toNanos(),
        config.maxInflightBytes(),
        config.maxInflightMessages(),
        config.maxBatchBytes(),
        config.maxUncommittedBytes(),
        config.maxWaitingReads(),
        config.preVote(),
        config.checkQuorum(),
        quiesceAfterNanos,
        sendsFreshSnapshots,
        oldestApplicationLevel);
  }

  static RuntimeConfig toRuntimeConfig(RaftConfig config, SnapshotConfig snapshots) {
    return new RuntimeConfig(
        config.maxMailboxItems(),
        MAX_MAILBOX_MESSAGES,
        Math.max(config.maxUncommittedBytes(), 2 * config.maxInflightBytes()),
        config.maxPendingProposals(),
        config.maxUncommittedBytes(),
        config.maxWaitingReads(),
        config.proposalTimeout().toNanos(),
        config.tailCacheBytes(),
        config.maxBatchBytes(),
        snapshots.everyLogBytes(),
        snapshots.bytesPerSecond(),
        snapshots.maxPinnedLogBytes(),
        snapshots.absentLogPercent(),
        snapshots.compression(),
        IDLE_NANOS);
  }
}
