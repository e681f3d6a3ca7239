package io.bowline.raft.testkit.cluster.healed;

import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.SimulatedClient;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.cluster.settings.ClientSettings;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import java.util.List;
import java.util.Locale;

/// The time within which a healed cluster must serve calls and become idle (protocol.md rules 7,
/// 10). It is derived from the run's settings, because a generous fixed timeout would hide slow
/// recovery. It covers elections, pending calls, pauses, and catching up at one batch per round
/// trip.
///
/// @param electionNanos the largest election timeout
/// @param callNanos the largest call timeout
/// @param pauseNanos time until all paused processes and stopped clocks resume
/// @param bytes total size of all calls, or of the leaders' appends if that is larger
/// @param batchBytes the smallest batch size
/// @param roundTripNanos three fsyncs plus 10 ms per node
/// @param applyNanos the longest time to apply a batch
/// @param sessionNanos time until an abandoned session can be evicted, or 0 if clients cannot have
///   reached the session limit
public record LivenessBound(
    long electionNanos,
    long callNanos,
    long pauseNanos,
    long bytes,
    long batchBytes,
    long roundTripNanos,
    long applyNanos,
    long sessionNanos) {
  /// Time after which an abandoned client session can be evicted: one idle minute, plus 5% for
  /// clock drift.
  private static final long SESSION_EVICTION_NANOS = 63_000_000_000L;

  /// A client process opens one session, and a second if it loses the first.
  private static final int SESSIONS_PER_PROCESS = 2;

  private static final long LOCAL_CALL_TIMEOUT_NANOS = 5_000_000_000L;

  public static LivenessBound of(Cluster cluster, ClusterSettings settings) {
    long election = 0;
    long forces = 0;
    long batch = Long.MAX_VALUE;
    long now = cluster.simulation().now();
    long pause = 0;
    long apply = 0;
    for (SimulatedNode node : cluster.nodes()) {
      NodeSettings own = node.settings();
      election = Math.max(election, own.electionTimeoutNanos());
      forces = Math.max(forces, own.fsyncNanos());
      apply = Math.max(apply, 2 * own.applyNanos());
      batch = Math.min(batch, own.maxBatchBytes());
      pause = Math.max(pause, node.pauses().pausedUntil() - now);
      pause = Math.max(pause, node.clock().standsUntil() - now);
    }
    long calls = LOCAL_CALL_TIMEOUT_NANOS;
    for (ClientSettings client : settings.clients()) {
      calls = Math.max(calls, client.timeoutNanos());
    }
    int lives = cluster.clients().stream().mapToInt(SimulatedClient::startCount).sum();
    long sessions =
        cluster.protocol().members().minSetting(settings.group(), GroupSettings::maxSessions);
    boolean tight = sessions < SESSIONS_PER_PROCESS * (long) lives;
    long session = tight ? SESSION_EVICTION_NANOS : 0;
    long roundTrip = 3 * forces + 10_000_000L * settings.nodes().size();
    // Each retry of a command can take another entry.
    long bytes =
        Math.max(cluster.history().bytes(), cluster.protocol().resourceLimits().appendedBytes());
    return new LivenessBound(election, calls, pause, bytes, batch, roundTrip, apply, session);
  }

  public long nanos() {
    return 20 * 2 * electionNanos
        + callNanos
        + pauseNanos
        + sessionNanos
        + (bytes / batchBytes + 100) * (roundTripNanos + applyNanos);
  }

  /// Builds the failure message for a missed deadline, including each node's progress.
  public String failureMessage(String what, Cluster cluster, List<Integer> healed) {
    StringBuilder text = new StringBuilder();
    text.append("does not ").append(what).append(" within ").append(this).append("; healed nodes");
    for (int slot : healed) {
      text.append(' ').append(cluster.id(slot));
    }
    text.append(": ").append(cluster.history().pending()).append(" calls pending, ");
    text.append(cluster.history().successCount()).append(" completed, applied indexes");
    for (SimulatedNode node : cluster.nodes()) {
      text.append(' ').append(node.isUp() ? String.valueOf(node.lastApplied()) : "down");
    }
    return text.append(" of ").append(cluster.referenceLog().lastIndex()).toString();
  }

  @Override
  public String toString() {
    return String.format(
        Locale.ROOT,
        "%.1f s = 20 x 2 x %.2f s + %.2f s + %.2f s + %.0f s + (%d / %d + 100) x (%.3f s + %.3f s)",
        nanos() / 1e9,
        electionNanos / 1e9,
        callNanos / 1e9,
        pauseNanos / 1e9,
        sessionNanos / 1e9,
        bytes,
        batchBytes,
        roundTripNanos / 1e9,
        applyNanos / 1e9);
  }
}
