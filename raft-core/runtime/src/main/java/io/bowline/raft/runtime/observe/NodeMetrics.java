package io.bowline.raft.runtime.observe;

import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.FailureTracker.Work;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Defines every metric of a node (docs/operations/metrics.md) and forwards its values to the
/// user's sink. Stages report once per batch, never per entry. If the sink throws, that value is
/// lost and the stage continues.
///
/// Thread-safe; every stage calls it. Its only mutable state is `commandCounts`, which is
/// synchronized.
public final class NodeMetrics {
  /// The runtime's view of the user's metrics sink.
  public interface Sink {
    /// Sets a gauge.
    void set(String name, long value);

    /// Sets a gauge that is tagged with a peer.
    void set(String name, NodeId peer, long value);

    /// Unregisters the gauges that are tagged with a peer.
    default void remove(NodeId peer) {}

    /// Increments a counter.
    void add(String name, long delta);

    /// Increments a tagged counter.
    default void add(String name, String tag, String value, long delta) {
      add(name, delta);
    }

    /// Records a duration.
    void time(String name, long nanos);

    /// Called once, after the node has stopped.
    default void close() {}
  }

  private static final String SOURCE = "the metrics sink";
  private static final String LEADING = "bowline.leading";
  private static final String LEADER_KNOWN = "bowline.leader.known";
  private static final String REPAIRS = "bowline.scrub.repairs.total";
  private static final String READ_ERRORS = "bowline.scrub.read.errors.total";
  private static final String READS = "bowline.reads.total";
  private static final String VERDICTS = "bowline.sessions.verdicts.total";

  private static final List<String> DATABASE_GAUGES =
      List.of(
          "bowline.database.bytes",
          "bowline.database.cache.bytes",
          "bowline.database.calls.oldest.seconds",
          "bowline.database.calls.pending",
          "bowline.database.handler.exceptions",
          "bowline.database.undeclared.tables",
          "bowline.database.pending.merge.bytes",
          "bowline.database.stalled");

  private static final Map<String, String> COMMAND_COUNTERS =
      Map.of(
          "succeeded",
          "bowline.commands.succeeded.total",
          "rejected",
          "bowline.commands.rejected.total",
          "failed",
          "bowline.commands.failed.total");

  /// The database's last count for each key of the form `OUTCOME/COMMAND`.
  private final Map<String, Long> commandCounts = Collections.synchronizedMap(new TreeMap<>());

  private final @Nullable Sink sink;
  private final UserCodeGuard guard;

  /// Creates the node's metrics. If `sink` is null, metric values are discarded and only JDK Flight
  /// Recorder events are emitted.
  public NodeMetrics(@Nullable Sink sink, UserCodeGuard guard) {
    this.sink = sink;
    this.guard = guard;
  }

  /// Publishes zeros at startup, because an alert cannot fire on a series that does not exist.
  public void initialize() {
    set(LEADER_KNOWN, 0);
    set(LEADING, 0);
    setServing(false);
    setHalted(false);
    setSnapshotBytes(0);
    countElections(0);
    countFollowerLosses(0);
    setCorruptFiles(0, null);
    setDivergedPeers(0);
    guard.failures().onCountChanged(count -> set("bowline.failing.work", count));
    add(REPAIRS, 0);
    add(READ_ERRORS, 0);
    for (String verdict : List.of("duplicate", "expired", "over_bounds")) {
      add(VERDICTS, "verdict", verdict, 0);
    }
  }

  /// Starts a flight recorder event.
  public TimedEvent begin(TimedEvent.Kind kind) {
    return FlightRecorderEvents.begin(kind, guard.logContext());
  }

  public void close() {
    if (sink != null) {
      guard.call(SOURCE, sink::close);
    }
  }

  /// Sets the gauges of a database, whose keys omit the first two parts of each name.
  public void setDatabaseGauges(Map<String, Long> values) {
    for (String name : DATABASE_GAUGES) {
      Long value = values.get(name.split("\\.", 3)[2]);
      if (value != null) {
        set(name, value);
      }
    }
    values.forEach(this::countCommands);
  }

  private void countCommands(String key, long total) {
    String[] parts = key.split("/", 2);
    String counter = COMMAND_COUNTERS.get(parts[0]);
    if (counter != null && parts.length == 2) {
      Long before = commandCounts.put(key, total);
      if (before == null || total > before) {
        add(counter, "command", parts[1], before == null ? total : total - before);
      }
    }
  }

  /// Both are gauges, because a loss at startup precedes the first scrape, and shows no increase.
  public void setDatabaseLosses(int count, long lastEpochSeconds) {
    set("bowline.database.losses", count);
    set("bowline.database.loss.timestamp", lastEpochSeconds);
  }

  // ---- group

  public void setBootstrapped(boolean complete) {
    set("bowline.founding.complete", complete ? 1 : 0);
  }

  void setServing(boolean serving) {
    set("bowline.serving", serving ? 1 : 0);
  }

  public void setHalted(boolean halted) {
    set("bowline.halted", halted ? 1 : 0);
  }

  public void setTerm(long term) {
    set("bowline.term", term);
  }

  void setMemberCount(int members) {
    set("bowline.members", members);
  }

  void setLeadership(boolean leading, boolean leaderKnown) {
    set(LEADING, leading ? 1 : 0);
    set(LEADER_KNOWN, leaderKnown ? 1 : 0);
  }

  public void countElections(int count) {
    add("bowline.elections.total", count);
  }

  public void countAutopilotActions(String action, int count) {
    add("bowline.autopilot.actions.total", "action", action, count);
  }

  public void setAutopilotBlocked(boolean blocked) {
    set("bowline.autopilot.blocked", blocked ? 1 : 0);
  }

  public void setArchivedUntil(long epochSeconds) {
    set("bowline.archive.timestamp.seconds", epochSeconds);
  }

  // ---- requests

  public void countAppendedProposals(int count) {
    add("bowline.proposals.appended.total", count);
  }

  public void countRefusedProposals(int count) {
    add("bowline.proposals.refused.total", count);
  }

  public void countReads(int linearizable, int lease, int anyMember, int atLeast, int atMostOld) {
    addIfNonZero(READS, "mode", "linearizable", linearizable);
    addIfNonZero(READS, "mode", "lease", lease);
    addIfNonZero(READS, "mode", "any_member", anyMember);
    addIfNonZero(READS, "mode", "at_least", atLeast);
    addIfNonZero(READS, "mode", "at_most_old", atMostOld);
  }

  public void countRefusals(String reason, long count) {
    add("bowline.refusals.total", "reason", reason, count);
  }

  public void setWaitingRequests(int proposals, int reads, long bytes) {
    set("bowline.waiting.proposals", proposals);
    set("bowline.waiting.reads", reads);
    set("bowline.waiting.bytes", bytes);
  }

  public void setWatches(int registrations) {
    set("bowline.watches", registrations);
  }

  // ---- replication and log

  public void countDroppedMessages(long count) {
    add("bowline.messages.dropped.total", count);
  }

  public void setCommitIndex(long index) {
    set("bowline.commit.index", index);
  }

  void recordCommitLatency(long nanos) {
    time("bowline.replication.seconds", nanos);
  }

  public void setPeerProgress(
      NodeId peer, long lagEntries, long lagBytes, long inflightBytes, long state) {
    set("bowline.peer.lag.entries", peer, lagEntries);
    set("bowline.peer.lag.bytes", peer, lagBytes);
    set("bowline.peer.inflight.bytes", peer, inflightBytes);
    set("bowline.peer.state", peer, state);
  }

  void setPeerJoining(NodeId peer, boolean joining) {
    set("bowline.peer.joining", peer, joining ? 1 : 0);
  }

  /// Unregisters all gauges of a former member.
  void removePeer(NodeId peer) {
    if (sink != null) {
      guard.call(SOURCE, () -> sink.remove(peer));
    }
  }

  void countFollowerLosses(int count) {
    add("bowline.replication.losses.total", count);
  }

  public void countWrittenBytes(long bytes) {
    add("bowline.log.written.bytes", bytes);
  }

  public void recordFsync(long nanos) {
    time("bowline.log.fsync.seconds", nanos);
  }

  public void setLogBytes(long bytes) {
    set("bowline.log.bytes", bytes);
  }

  public void setCacheBytes(long bytes) {
    set("bowline.log.cache.bytes", bytes);
  }

  // ---- apply and snapshots

  public void setApplyIndex(long index) {
    set("bowline.apply.index", index);
  }

  public void recordApply(long nanos) {
    time("bowline.apply.seconds", nanos);
  }

  /// Counts the commands that were applied, and those that were skipped because they were
  /// duplicates or their client session had expired or was over its limits.
  public void countCommands(long applied, int duplicates, int expired, int overBounds) {
    add("bowline.apply.commands.total", applied);
    addIfNonZero(VERDICTS, "verdict", "duplicate", duplicates);
    addIfNonZero(VERDICTS, "verdict", "expired", expired);
    addIfNonZero(VERDICTS, "verdict", "over_bounds", overBounds);
  }

  public void setSessions(int open, long hash) {
    set("bowline.sessions.open", open);
    // Keep only 52 bits of the hash, because metrics systems store gauges as doubles.
    set("bowline.sessions.hash", hash >>> 12);
  }

  public void setDivergedPeers(int peers) {
    set("bowline.diverged.peers", peers);
  }

  public void setSnapshotBytes(long bytes) {
    set("bowline.snapshot.bytes", bytes);
  }

  public void setSnapshotIndex(long index) {
    set("bowline.snapshot.index", index);
  }

  public void recordSnapshot(long nanos) {
    time("bowline.snapshot.seconds", nanos);
  }

  // ---- scrubber

  public void countScrubPass() {
    add("bowline.scrub.passes.total", 1);
  }

  public void countScrubbedBytes(long bytes) {
    add("bowline.scrub.verified.bytes", bytes);
  }

  public void countScrubReadError() {
    add(READ_ERRORS, 1);
  }

  /// Counts a repair that is blocked or slow as failing work; `obstacle` describes it.
  public void setCorruptFiles(int files, @Nullable String obstacle) {
    guard.failures().update(Work.REPAIR, obstacle);
    set("bowline.scrub.corrupt.files", files);
  }

  public void countRepairedFile() {
    add(REPAIRS, 1);
  }

  // ---- guarded calls of the sink

  private void set(String name, long value) {
    if (sink != null) {
      guard.call(SOURCE, () -> sink.set(name, value));
    }
  }

  private void set(String name, NodeId peer, long value) {
    if (sink != null) {
      guard.call(SOURCE, () -> sink.set(name, peer, value));
    }
  }

  private void add(String name, long delta) {
    if (sink != null) {
      guard.call(SOURCE, () -> sink.add(name, delta));
    }
  }

  private void add(String name, String tag, String value, long delta) {
    if (sink != null) {
      guard.call(SOURCE, () -> sink.add(name, tag, value, delta));
    }
  }

  private void addIfNonZero(String name, String tag, String value, long delta) {
    if (delta != 0) {
      add(name, tag, value, delta);
    }
  }

  private void time(String name, long nanos) {
    if (sink != null) {
      guard.call(SOURCE, () -> sink.time(name, nanos));
    }
  }
}
