package io.bowline.raft;

import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.protocol.Frame;
import java.time.Duration;

/// The timeouts and limits of one node. None of them affects the replicated state, so members may
/// use different values.
///
/// @param heartbeatInterval the time between a leader's heartbeats (thesis §3.4); 1 ms to 1 min
/// @param electionTimeout the base election timeout t; 3 heartbeat intervals to 1 h. A follower
///   without leader contact starts an election after a random time in `[t, 2t)`. In a group that
///   can quiesce, repeated elections back off up to 16t (protocol.md rule 40)
/// @param proposalTimeout the total time allowed for a proposal or read; 1 ms to 1 h
/// @param maxCommandBytes the largest encoded command; 1 byte to 64 MiB minus the 64 bytes reserved
///   for a session header
/// @param maxUncommittedBytes the total size of accepted requests that are not yet applied or
///   answered, including those waiting for a disk or the state machine. Further requests are
///   refused as overloaded. 1 KiB to 16 GiB, and at least `maxCommandBytes`
/// @param maxPendingProposals the number of accepted proposals whose outcome has not been
///   delivered; 1 to 16,777,216
/// @param maxWaitingReads the number of accepted reads that have not been answered; 1 to 16,777,216
/// @param maxMailboxItems the number of requests queued for the Raft stage; 1 to 16,777,216
/// @param maxBatchBytes the size of the entries in one message; 4 KiB to 64 MiB
/// @param maxInflightBytes the size of the unacknowledged entries sent to one peer; `maxBatchBytes`
///   to 16 GiB
/// @param maxInflightMessages the number of unacknowledged append messages sent to one peer; 1 to
///   65,536
/// @param tailCacheBytes the memory for caching the newest entries for replication and apply; 0 to
///   16 GiB
/// @param preVote whether a node checks that it could win before it starts an election (thesis
///   §9.6)
/// @param checkQuorum whether a leader steps down after an election timeout without responses from
///   a quorum (thesis §6.2)
public record RaftConfig(
    Duration heartbeatInterval,
    Duration electionTimeout,
    Duration proposalTimeout,
    int maxCommandBytes,
    long maxUncommittedBytes,
    int maxPendingProposals,
    int maxWaitingReads,
    int maxMailboxItems,
    long maxBatchBytes,
    long maxInflightBytes,
    int maxInflightMessages,
    long tailCacheBytes,
    boolean preVote,
    boolean checkQuorum) {
  private static final Duration MILLI = Duration.ofMillis(1);
  private static final Duration HOUR = Duration.ofHours(1);
  private static final int DEFAULT_MAX_PENDING_PROPOSALS = 1 << 16;

  /// Bytes reserved in each log entry for the header that identifies the command's client session
  /// and sequence number.
  private static final int SESSION_BYTES = 64;

  /// Validates all settings.
  ///
  /// @param heartbeatInterval see the record
  /// @param electionTimeout see the record
  /// @param proposalTimeout see the record
  /// @param maxCommandBytes see the record
  /// @param maxUncommittedBytes see the record
  /// @param maxPendingProposals see the record
  /// @param maxWaitingReads see the record
  /// @param maxMailboxItems see the record
  /// @param maxBatchBytes see the record
  /// @param maxInflightBytes see the record
  /// @param maxInflightMessages see the record
  /// @param tailCacheBytes see the record
  /// @param preVote see the record
  /// @param checkQuorum see the record
  /// @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
  ///   problem
  public RaftConfig {
    Problems problems = new Problems("RaftConfig");
    boolean heartbeatValid =
        problems.within("heartbeatInterval", heartbeatInterval, MILLI, Duration.ofMinutes(1));
    if (problems.within("electionTimeout", electionTimeout, MILLI, HOUR) && heartbeatValid) {
      problems.unless(
          electionTimeout.compareTo(heartbeatInterval.multipliedBy(3)) >= 0,
          "electionTimeout=%s is less than 3 heartbeat intervals of %s, so one lost"
              + " packet could"
              + " start an election. Use at least %s",
          electionTimeout,
          heartbeatInterval,
          heartbeatInterval.multipliedBy(3));
    }
    problems.within("proposalTimeout", proposalTimeout, MILLI, HOUR);
    problems.within("maxCommandBytes", maxCommandBytes, 1, Frame.MAX_PAYLOAD_BYTES - SESSION_BYTES);
    problems.within("maxUncommittedBytes", maxUncommittedBytes, 1 << 10, 1L << 34);
    problems.unless(
        maxUncommittedBytes >= maxCommandBytes,
        "maxUncommittedBytes=%d is less than maxCommandBytes=%d, so the largest "
            + "command would never fit",
        maxUncommittedBytes,
        maxCommandBytes);
    problems.within("maxPendingProposals", maxPendingProposals, 1, 1 << 24);
    problems.within("maxWaitingReads", maxWaitingReads, 1, 1 << 24);
    problems.within("maxMailboxItems", maxMailboxItems, 1, 1 << 24);
    problems.within("maxBatchBytes", maxBatchBytes, 4 << 10, 64 << 20);
    problems.within("maxInflightBytes", maxInflightBytes, 4 << 10, 1L << 34);
    problems.unless(
        maxInflightBytes >= maxBatchBytes,
        "maxInflightBytes=%d is less than maxBatchBytes=%d, so a full batch could "
            + "never be sent",
        maxInflightBytes,
        maxBatchBytes);
    problems.within("maxInflightMessages", maxInflightMessages, 1, 1 << 16);
    problems.within("tailCacheBytes", tailCacheBytes, 0, 1L << 34);
    problems.throwIfAny();
  }

  /// Returns the default configuration.
  ///
  /// @return a 100 ms heartbeat interval, a 1 s election timeout, and the other defaults listed in
  ///   [Builder]
  public static RaftConfig defaults() {
    return builder().build();
  }

  /// Returns a builder that starts with the default values.
  ///
  /// @return a new builder
  public static Builder builder() {
    return new Builder();
  }

  /// Builds a [RaftConfig], starting from the defaults. Not thread-safe.
  public static final class Builder {
    private Duration heartbeatInterval = Duration.ofMillis(100);
    private Duration electionTimeout = Duration.ofSeconds(1);
    private Duration proposalTimeout = Duration.ofSeconds(10);
    private int maxCommandBytes = 4 << 20;
    private long maxUncommittedBytes = 64 << 20;
    private int maxPendingProposals = DEFAULT_MAX_PENDING_PROPOSALS;
    private int maxWaitingReads = 1 << 16;
    private int maxMailboxItems = 1 << 16;
    private long maxBatchBytes = 256 << 10;
    private long maxInflightBytes = 16 << 20;
    private int maxInflightMessages = 64;
    private long tailCacheBytes = 32 << 20;
    private boolean preVote = true;
    private boolean checkQuorum = true;

    private Builder() {}

    /// Sets the time between a leader's heartbeats. Default 100 ms.
    ///
    /// @param value see [RaftConfig#heartbeatInterval()]
    /// @return this builder
    public Builder heartbeatInterval(Duration value) {
      heartbeatInterval = value;
      return this;
    }

    /// Sets the base election timeout. Default 1 s.
    ///
    /// @param value see [RaftConfig#electionTimeout()]
    /// @return this builder
    public Builder electionTimeout(Duration value) {
      electionTimeout = value;
      return this;
    }

    /// Sets the time allowed for a proposal or read. Default 10 s.
    ///
    /// @param value see [RaftConfig#proposalTimeout()]
    /// @return this builder
    public Builder proposalTimeout(Duration value) {
      proposalTimeout = value;
      return this;
    }

    /// Limits the size of an encoded command. Default 4 MiB.
    ///
    /// @param value see [RaftConfig#maxCommandBytes()]
    /// @return this builder
    public Builder maxCommandBytes(int value) {
      maxCommandBytes = value;
      return this;
    }

    /// Limits the total size of unfinished requests. Default 64 MiB.
    ///
    /// @param value see [RaftConfig#maxUncommittedBytes()]
    /// @return this builder
    public Builder maxUncommittedBytes(long value) {
      maxUncommittedBytes = value;
      return this;
    }

    /// Limits the number of unfinished proposals. Default 65,536.
    ///
    /// @param value see [RaftConfig#maxPendingProposals()]
    /// @return this builder
    public Builder maxPendingProposals(int value) {
      maxPendingProposals = value;
      return this;
    }

    /// Limits the number of unanswered reads. Default 65,536.
    ///
    /// @param value see [RaftConfig#maxWaitingReads()]
    /// @return this builder
    public Builder maxWaitingReads(int value) {
      maxWaitingReads = value;
      return this;
    }

    /// Limits the number of requests that are queued for the node's Raft event loop. Default
    /// 65,536.
    ///
    /// @param value see [RaftConfig#maxMailboxItems()]
    /// @return this builder
    public Builder maxMailboxItems(int value) {
      maxMailboxItems = value;
      return this;
    }

    /// Limits the size of the entries in one message. Default 256 KiB.
    ///
    /// @param value see [RaftConfig#maxBatchBytes()]
    /// @return this builder
    public Builder maxBatchBytes(long value) {
      maxBatchBytes = value;
      return this;
    }

    /// Limits the unacknowledged bytes sent to one peer. Default 16 MiB.
    ///
    /// @param value see [RaftConfig#maxInflightBytes()]
    /// @return this builder
    public Builder maxInflightBytes(long value) {
      maxInflightBytes = value;
      return this;
    }

    /// Limits the unacknowledged append messages sent to one peer. Default 64.
    ///
    /// @param value see [RaftConfig#maxInflightMessages()]
    /// @return this builder
    public Builder maxInflightMessages(int value) {
      maxInflightMessages = value;
      return this;
    }

    /// Sets the size of the cache of recent entries. Default 32 MiB.
    ///
    /// @param value see [RaftConfig#tailCacheBytes()]
    /// @return this builder
    public Builder tailCacheBytes(long value) {
      tailCacheBytes = value;
      return this;
    }

    /// Enables or disables the pre-vote phase of elections. Default true.
    ///
    /// @param value see [RaftConfig#preVote()]
    /// @return this builder
    public Builder preVote(boolean value) {
      preVote = value;
      return this;
    }

    /// Sets whether a leader steps down when it loses its quorum. Default true.
    ///
    /// @param value see [RaftConfig#checkQuorum()]
    /// @return this builder
    public Builder checkQuorum(boolean value) {
      checkQuorum = value;
      return this;
    }

    /// Validates the settings and builds the configuration.
    ///
    /// @return the configuration
    /// @throws io.bowline.raft.model.ConfigException if the settings are invalid; it lists every
    ///   problem
    public RaftConfig build() {
      return new RaftConfig(
          heartbeatInterval,
          electionTimeout,
          proposalTimeout,
          maxCommandBytes,
          maxUncommittedBytes,
          maxPendingProposals,
          maxWaitingReads,
          maxMailboxItems,
          maxBatchBytes,
          maxInflightBytes,
          maxInflightMessages,
          tailCacheBytes,
          preVote,
          checkQuorum);
    }
  }
}
