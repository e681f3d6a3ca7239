package io.bowline.raft.core;

import io.bowline.raft.model.Peer;
import org.jspecify.annotations.Nullable;

/// The leader's replication state for one follower: match index, next index, in-flight messages and
/// liveness (§5.3).
///
/// The leader first probes for the last index at which the logs match, then pipelines entries up to
/// a window. Each election or reconnection starts a replication stream with a new ID.
/// Acknowledgements from an older stream are ignored, because the follower may have lost data since
/// (protocol.md rule 6).
///
/// Times are in nanoseconds on the leader's monotonic clock. Owned by the Raft stage, and discarded
/// when the leadership ends.
final class FollowerProgress {
  /// How the leader replicates to the follower.
  enum State {
    /// Sends one batch at a time until the follower accepts one.
    PROBE,
    /// Searches for the index where the logs match by sending empty AppendEntries messages. Used
    /// when entries would probably be rejected or lost, so that sending them would be wasteful.
    PROBE_WITHOUT_ENTRIES,
    /// The logs match, so the leader sends batches without waiting for replies, up to the limit on
    /// unacknowledged data.
    REPLICATE,
    /// Sends a snapshot, because the follower's next entry is compacted or below its minimum
    /// snapshot index.
    SNAPSHOT;

    /// Returns the name used in status reports, which do not distinguish the two probe states.
    @Override
    public String toString() {
      return switch (this) {
        case PROBE, PROBE_WITHOUT_ENTRIES -> "probe";
        case REPLICATE -> "replicate";
        case SNAPSHOT -> "snapshot";
      };
    }
  }

  /// A large batch that is sent more often than this is being lost, not delayed.
  private static final int MAX_LARGE_BATCH_SENDS = 2;

  /// A shorter pause between batches would cost more in timers than it saves.
  private static final long MIN_PACING_NANOS = 250_000;

  /// How long the status shows that a follower has lost entries: one day.
  private static final long LOSS_REPORT_NANOS = 86_400_000_000_000L;

  /// The follower that this progress describes.
  private final Peer peer;

  /// The ID of the current replication stream, which replies echo. Invariant: it only grows.
  private int streamId;

  /// Whether the follower has accepted or rejected an append on the current stream. Until then,
  /// [#matchIndex] comes from an earlier stream and may fall. Afterwards it only grows.
  private boolean hasReplied;

  /// How the leader replicates to the follower. An accepted append leads to `REPLICATE`; a
  /// rejection, a lost batch or a new stream leads back to probing.
  private State state = State.PROBE;

  /// Index of the next entry to send. In `REPLICATE` it advances with each send, so the entries
  /// between [#matchIndex] and it are in flight. While probing, it is a guess that each rejection
  /// lowers.
  private long nextIndex;

  /// Highest index known to be durable on the follower. Invariant: `matchIndex < nextIndex`.
  private long matchIndex;

  /// The highest index that the follower acknowledged in this term before the current stream began,
  /// or 0 after its loss was reported.
  private long acknowledgedEarlier;

  /// The acknowledged index at the follower's latest loss of entries, or 0.
  private long lostUpTo;

  /// When the leader detected that loss. Meaningless while [#lostUpTo] is 0.
  private long lostAt;

  /// Batches sent but not yet acknowledged.
  private final UnackedBatches inflight = new UnackedBatches();

  /// The congestion limit on the entry or snapshot bytes in flight. Each stream starts with a new
  /// one.
  private SendWindow window = new SendWindow();

  /// When the retransmission timer last restarted: at a send with nothing in flight, at the
  /// acknowledgement of a batch, or at a probe for stalled batches.
  private long windowMovedAt;

  /// When the oldest in-flight batch became the oldest. Probes do not restart this time.
  private long oldestInflightSince;

  /// Whether [#takeSlowEntryBytes] has reported an entry in this term.
  private boolean reportedSlowEntry;

  /// How often a large batch was sent first in an empty window since the match index last rose.
  private int largeBatchSends;

  /// The retransmission backoff. It grows each time in-flight batches time out, and resets when the
  /// follower accepts an append.
  private final RetransmitBackoff backoff = new RetransmitBackoff();

  /// The first index of the entries that the runtime was asked to send ([Effect.SendEntries]) and
  /// has not yet reported on, or 0 if there are none.
  private long requestedIndex;

  /// The earliest time for the next pipelined batch. See [#pace].
  private long pacedUntil = Long.MIN_VALUE;

  /// The earliest time for the next append after a failed send, or `Long.MIN_VALUE` if no send has
  /// failed on the current stream.
  private long retryAt = Long.MIN_VALUE;

  /// The progress of a snapshot transfer. A follower can request one in any [#state].
  private final SnapshotSendState snapshot = new SnapshotSendState();

  /// The minimum snapshot index, or 0. Up to it, a new learner must get a snapshot instead of
  /// entries (protocol.md rule 43). It never rises once it is set, because a moving target might
  /// never be reached.
  private long minSnapshotIndex;

  /// Whether the minimum snapshot index was set in this term, even if it has been dropped since.
  private boolean wasMinSnapshotIndexSet;

  /// The leader's last index when the current replication stream started.
  private long streamStartIndex;

  /// The sequence number of the latest heartbeat that the follower has acknowledged since
  /// replication to it last restarted.
  private long round;

  /// When the leader sent the latest heartbeat that the follower has acknowledged, even if it was
  /// sent before a reconnection.
  private long lastContact;

  /// When the latest heartbeat reply arrived or the current stream started, whichever is later. The
  /// leader resets a connection that stays silent for too long.
  private long silentSince;

  /// When the follower was last known to be alive. Unlike [#lastContact], unset until it replies.
  private long lastSeenAt = Long.MIN_VALUE;

  /// The applied index in the follower's latest heartbeat reply, or 0 before the first. It can
  /// fall, because a restarted follower applies its log again.
  private long applied;

  /// Whether the follower's latest heartbeat reply reported a full disk.
  private boolean isDiskFull;

  /// The match index when the follower's latest heartbeat reply arrived.
  private long matchIndexAtReport;

  /// Whether the follower's latest heartbeat reply asked not to be chosen as a successor. See
  /// [LeadershipWillingness].
  private boolean declinesLeadership;

  /// The entry bytes sent to the follower in this term, including retransmissions.
  private long sentBytes;

  /// How long the follower has been able to serve, which decides whether it may take over.
  private final ServingHistory serving;

  FollowerProgress(Peer peer, int streamId, long nextIndex, long now) {
    this.peer = peer;
    this.streamId = streamId;
    this.nextIndex = nextIndex;
    this.lastContact = now;
    this.serving = new ServingHistory(now);
    this.streamStartIndex = nextIndex - 1;
    this.silentSince = now;
  }

  /// Restarts replication under a new stream ID, after an election or reconnection. The first reply
  /// sets the match index, even to a lower value, because the follower may have lost data
  /// (durability.md rule P2).
  void startStream(int number, long leaderNextIndex, long now) {
    Invariant.REPLICATION_NUMBERS_GROW.require(number > streamId, number, streamId);
    streamId = number;
    acknowledgedEarlier = Math.max(acknowledgedEarlier, matchIndex);
    hasReplied = false;
    backoff.reset();
    round = 0;
    serving.onStreamStarted(now);
    streamStartIndex = leaderNextIndex - 1;
    window = new SendWindow();
    silentSince = now;
    requestedIndex = 0;
    snapshot.onReconnected(now);
    probeFrom(matchIndex == 0 ? leaderNextIndex : matchIndex + 1, State.PROBE);
    retryAt = Long.MIN_VALUE;
  }

  Peer peer() {
    return peer;
  }

  int streamId() {
    return streamId;
  }

  State state() {
    return state;
  }

  long nextIndex() {
    return nextIndex;
  }

  long matchIndex() {
    return matchIndex;
  }

  // ---- the minimum snapshot index

  /// Returns the minimum snapshot index if the follower's next entry is at or below it, and
  /// otherwise 0.
  long minSnapshotIndex() {
    return nextIndex <= minSnapshotIndex ? minSnapshotIndex : 0;
  }

  /// Sets the minimum snapshot index, unless that has happened before.
  void setMinSnapshotIndexOnce(long index) {
    minSnapshotIndex = wasMinSnapshotIndexSet ? minSnapshotIndex : index;
    wasMinSnapshotIndexSet = true;
  }

  void lowerMinSnapshotIndexTo(long index) {
    minSnapshotIndex = Math.min(minSnapshotIndex, index);
  }

  // ---- sending

  /// Returns whether flow control allows another AppendEntries message now.
  boolean maySend(long lastIndex, CoreConfig config, long now) {
    if (requestedIndex != 0 || now < retryAt || state == State.SNAPSHOT) {
      return false;
    }
    return state == State.REPLICATE
        ? nextIndex <= lastIndex
            && now >= pacedUntil
            && inflight.bytes() < window.bytes()
            && inflight.size() < config.maxInflightMessages()
            && inflight.bytes() < config.maxInflightBytes()
        : inflight.isEmpty();
  }

  long pacedUntil() {
    return pacedUntil;
  }

  /// Delays the next batch once small batches have used half of `maxInflightMessages`, so that the
  /// other half lasts for a round trip. Otherwise a steady stream of writes would use up the limit
  /// early in each round trip, and the later writes would wait for the next one. Batches that are
  /// at least half full are not delayed, because they could hardly grow.
  ///
  /// The pause is at most a heartbeat interval, because the round trip may be far too long: the
  /// first replies of a follower that was suspended measure the suspension, not the link.
  void pace(long now, CoreConfig config) {
    int limit = config.maxInflightMessages();
    long pause = Math.min(window.roundTripNanos() / limit * 2, config.heartbeatNanos());
    boolean isScarce = 2 * inflight.size() > limit;
    boolean areSmall = 2 * inflight.bytes() < inflight.size() * config.maxBatchBytes();
    pacedUntil = isScarce && areSmall && pause >= MIN_PACING_NANOS ? now + pause : Long.MIN_VALUE;
  }

  /// Returns the byte limit for the next message.
  long nextBatchLimit(CoreConfig config) {
    long allowed = Math.min(config.maxBatchBytes(), config.maxInflightBytes() - inflight.bytes());
    return Math.min(allowed, window.nextBatchLimit(inflight.bytes()));
  }

  SendWindow window() {
    return window;
  }

  long inflightBytes() {
    return inflight.bytes();
  }

  /// Returns whether no batch or snapshot chunk has been in flight since the given time.
  boolean isIdleSince(long time) {
    return inflight.isEmpty() && windowMovedAt <= time && snapshot.isIdleSince(time);
  }

  /// Returns whether the oldest in-flight batch may need over an election timeout to arrive.
  boolean awaitsLargeBatch() {
    return inflight.oldestBytes() > SendWindow.MIN_BYTES;
  }

  /// Returns whether a large batch may still be crossing a slow link. It gets an election timeout
  /// for each [SendWindow#MIN_BYTES], unless it keeps being lost.
  boolean mayBeReceiving(long now, CoreConfig config) {
    return awaitsLargeBatch()
        && largeBatchSends <= MAX_LARGE_BATCH_SENDS
        && (now - oldestInflightSince) / config.electionTimeoutNanos()
            <= inflight.oldestBytes() / SendWindow.MIN_BYTES;
  }

  /// Returns whether a large batch has been in flight for long enough to show a slow link.
  boolean isLargeBatchSlow(long now, CoreConfig config) {
    return awaitsLargeBatch() && now - oldestInflightSince > config.electionTimeoutNanos() / 2;
  }

  /// Records that the runtime was asked to send entries starting at the next index.
  void onSendRequested() {
    Invariant.ONE_RANGE_ASKED.require(requestedIndex == 0, nextIndex, requestedIndex);
    requestedIndex = nextIndex;
  }

  /// Suspends log replication until the follower has a snapshot, because its next entry is
  /// compacted or below its minimum snapshot index.
  void becomeSnapshot() {
    state = State.SNAPSHOT;
    inflight.clear();
  }

  /// Returns whether the follower needs a snapshot, because it lags too far or has lost its state.
  boolean needsSnapshot(long now) {
    return state == State.SNAPSHOT || snapshot.isRequestedByFollower(now);
  }

  SnapshotSendState snapshot() {
    return snapshot;
  }

  void onProbeSent(long now) {
    addInflight(nextIndex - 1, 0, now);
  }

  void onSent(long lastIndex, long bytes, long now) {
    // Since the send was requested, an acknowledgement may have raised nextIndex, or a rejection
    // may have lowered it.
    boolean isCurrent =
        state == State.REPLICATE ? nextIndex >= requestedIndex : nextIndex == requestedIndex;
    requestedIndex = 0;
    sentBytes += bytes;
    if (isCurrent) {
      addInflight(lastIndex, bytes, now);
      if (state == State.REPLICATE) {
        nextIndex = Math.max(nextIndex, lastIndex + 1);
      }
    }
  }

  private void addInflight(long lastIndex, long bytes, long now) {
    if (inflight.isEmpty()) {
      windowMovedAt = now;
      oldestInflightSince = now;
      largeBatchSends += bytes > SendWindow.MIN_BYTES ? 1 : 0;
    }
    inflight.add(lastIndex, bytes);
  }

  /// Handles a failed send by pausing and then probing without entries, so that an unreachable
  /// follower causes no log reads.
  void onSendFailed(long retryAtNanos) {
    requestedIndex = 0;
    retryAt = retryAtNanos;
    becomeProbe();
    state = State.PROBE_WITHOUT_ENTRIES;
  }

  /// Treats all in-flight batches as lost and returns to probing.
  void becomeProbe() {
    if (state == State.REPLICATE) {
      probeFrom(matchIndex + 1, State.PROBE);
    } else {
      probeFrom(nextIndex, state);
    }
  }

  /// Returns whether in-flight batches have gone unacknowledged for the retransmission timeout.
  boolean isStalled(long now, long baseTimeout) {
    return !inflight.isEmpty() && backoff.hasExpired(now - windowMovedAt, baseTimeout);
  }

  /// Records that an empty AppendEntries message was sent to find out whether the unacknowledged
  /// batches were lost. Restarts the retransmission timer with twice the timeout.
  void onStallProbeSent(long now) {
    backoff.onTimeout();
    windowMovedAt = now;
  }

  /// Returns the size of a batch that exceeds the send window and has been in flight since the
  /// given time, or 0. Such a batch is normally one entry. At most one is reported per term.
  long takeSlowEntryBytes(long since) {
    if (reportedSlowEntry
        || inflight.oldestBytes() <= Math.max(window.bytes(), SendWindow.MIN_BYTES)
        || oldestInflightSince > since) {
      return 0;
    }
    reportedSlowEntry = true;
    return inflight.oldestBytes();
  }

  void onWindowLost() {
    backoff.onTimeout();
    becomeProbe();
  }

  // ---- replies

  void onMatched(long index, long now) {
    largeBatchSends = index > matchIndex ? 0 : largeBatchSends;
    matchIndex = hasReplied ? Math.max(matchIndex, index) : index;
    lastSeenAt = now;
    hasReplied = true;
    backoff.reset();
    if (inflight.acknowledgeUpTo(index)) {
      windowMovedAt = now;
      oldestInflightSince = now;
    }
    if (state != State.REPLICATE) {
      inflight.clear();
      state = State.REPLICATE;
      nextIndex = matchIndex + 1;
    }
    nextIndex = Math.max(nextIndex, matchIndex + 1);
    Invariant.NEXT_ABOVE_MATCH.require(nextIndex > matchIndex, nextIndex, matchIndex);
  }

  /// Returns whether the leader should act on the follower's rejection of `prevIndex`; false means
  /// that it answers an outdated message. If this is the first reply since replication restarted,
  /// also resets the match index, because the follower may have lost entries.
  boolean acceptRejection(long prevIndex) {
    if (!hasReplied) {
      hasReplied = true;
      matchIndex = 0;
    }
    return prevIndex > matchIndex && (state == State.REPLICATE || prevIndex == nextIndex - 1);
  }

  /// Returns the index that the follower had acknowledged if a rejection on the current stream
  /// proves that it has lost that entry, and otherwise 0. Each loss is returned once.
  ///
  /// Only acknowledgements from earlier streams count. The leader received those before it sent the
  /// rejected message, so the follower had the entries before it rejected. Within one stream, a
  /// rejection may be older than an acknowledgement that overtook it.
  long takeProvenLoss(long rejectedIndex, long followerLastIndex, long now) {
    long acknowledged = acknowledgedEarlier;
    if (acknowledged == 0 || (rejectedIndex > acknowledged && followerLastIndex >= acknowledged)) {
      return 0;
    }
    acknowledgedEarlier = 0;
    lostUpTo = acknowledged;
    lostAt = now;
    return acknowledged;
  }

  /// Starts probing at `index`, or just after the match index if that is higher.
  void probeFrom(long index, State probe) {
    state = probe;
    nextIndex = Math.max(index, matchIndex + 1);
    inflight.clear();
  }

  long streamStartIndex() {
    return streamStartIndex;
  }

  /// Returns the highest index that the follower has both stored and applied. Applying counts
  /// because a new leader with an apply backlog could not serve requests (protocol.md rule 24).
  long caughtUpIndex() {
    return Math.min(matchIndex, applied);
  }

  /// Returns the entry and snapshot bytes that this leader has sent to the follower.
  long sentBytes() {
    return sentBytes + snapshot.storedBytes();
  }

  /// Records the applied index and disk state from a heartbeat reply.
  void updateCondition(long appliedIndex, boolean full) {
    applied = appliedIndex;
    isDiskFull = full;
    matchIndexAtReport = matchIndex;
  }

  long matchIndexAtReport() {
    return matchIndexAtReport;
  }

  long applied() {
    return applied;
  }

  boolean isDiskFull() {
    return isDiskFull;
  }

  void setDeclinesLeadership(boolean declines) {
    declinesLeadership = declines;
  }

  boolean declinesLeadership() {
    return declinesLeadership;
  }

  ServingHistory serving() {
    return serving;
  }

  /// Returns whether the follower was known to be alive in the last `within` nanoseconds.
  boolean isAlive(long now, long within) {
    return lastSeenAt > now - within;
  }

  CoreStatus.@Nullable Condition condition(long now) {
    return lastSeenAt == Long.MIN_VALUE
        ? null
        : new CoreStatus.Condition(
            lastSeenAt,
            applied,
            isDiskFull,
            snapshot.isRequestedByFollower(now),
            now - lostAt < LOSS_REPORT_NANOS ? lostUpTo : 0);
  }

  // ---- heartbeat rounds

  /// Records a heartbeat reply. If the heartbeat was sent before the last reconnection, the reply
  /// shows that the follower is alive, but does not count toward confirming leadership for reads.
  void onHeartbeatReply(long number, int replyStreamId, long sentAt, long now) {
    lastContact = Math.max(lastContact, sentAt);
    lastSeenAt = Math.max(lastSeenAt, sentAt);
    silentSince = now;
    if (replyStreamId == streamId) {
      round = Math.max(round, number);
    }
  }

  long round() {
    return round;
  }

  /// Returns the time of last contact, which the leader uses to decide whether it has lost its
  /// quorum. This is when the last acknowledged heartbeat was sent, not when the reply arrived: a
  /// delayed reply does not show that the follower still accepts this leader (thesis §6.2).
  long lastContact() {
    return lastContact;
  }

  /// Returns the time of the last heartbeat reply or reconnection, whichever is later.
  long silentSince() {
    return silentSince;
  }
}
