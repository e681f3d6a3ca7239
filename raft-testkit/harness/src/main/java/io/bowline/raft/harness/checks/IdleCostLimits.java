package io.bowline.raft.harness.checks;

import io.bowline.raft.testkit.engine.Spent;
import org.jspecify.annotations.Nullable;

/// Checks that an idle node uses no more messages, loop iterations and disk operations than
/// heartbeats and reconnects require.
///
/// @param nanos length of the observation
/// @param peers number of other nodes
/// @param groups number of groups on the node
/// @param heartbeatNanos the node's heartbeat interval
/// @param electionTimeoutNanos the node's election timeout
/// @param quiesces whether idle groups quiesce, so that the host probes its peers
/// @param nonMembers number of running nodes outside the group, whose handshakes need answers
/// @param announces whether the host announces its address, so that its peers can rebuild
public record IdleCostLimits(
    long nanos,
    int peers,
    int groups,
    long heartbeatNanos,
    long electionTimeoutNanos,
    boolean quiesces,
    int nonMembers,
    boolean announces) {
  /// Upper bound on the size of a heartbeat (57 bytes) or its reply (41 bytes) together with the
  /// group name.
  private static final int MAX_HEARTBEAT_BYTES = 128;

  /// Replacing a file atomically takes one fsync for the file and one for its directory.
  private static final int FSYNCS_PER_FILE = 2;

  private static final int HANDSHAKE_MESSAGES_PER_PEER = 20;

  private static final long ANNOUNCE_INTERVAL_NANOS = 1_000_000_000L;

  private long maxAnnouncements() {
    return announces ? nanos / ANNOUNCE_INTERVAL_NANOS + 1 : 0;
  }

  /// Returns how many probes the host may send: one series per peer, whatever the number of groups.
  private long maxProbes() {
    long interval = Math.min(heartbeatNanos, electionTimeoutNanos / 10);
    return quiesces ? peers * (nanos / interval + 2) : 0;
  }

  /// Returns how many rounds of heartbeats a leader may send while it is measured, counting a
  /// partial interval at each end.
  private long heartbeats() {
    return groups * (nanos / heartbeatNanos + 2);
  }

  /// Returns how often timers may wake an idle node. This allows for the election timer, and for a
  /// ten-second snapshot timer that runs after a snapshot was in progress.
  private long maxTimerWakeUps() {
    return groups * (2 * nanos / electionTimeoutNanos + 4);
  }

  /// Returns how many handshake messages are allowed, assuming that every connection is
  /// re-established once. Each of two peers opens two connections, and each connection counts as
  /// one connect event plus four handshake messages.
  private long maxHandshakeMessages() {
    return (long) HANDSHAKE_MESSAGES_PER_PEER * (peers + nonMembers) * groups;
  }

  /// Describes the first exceeded limit, or returns `null` if none is exceeded.
  public @Nullable String excess(Spent spent) {
    return excess(spent, false);
  }

  /// Describes the first exceeded limit, or returns `null` if none is exceeded. Pass true for
  /// `leads` if the node is known to be the leader. Otherwise leadership is inferred from the
  /// requests sent, which fails for a leader that can reach no peer.
  public @Nullable String excess(Spent spent, boolean leads) {
    boolean mayLead = leads || spent.asked() > 0 || peers == 0;
    long wakeUps =
        maxTimerWakeUps()
            + maxProbes()
            + maxAnnouncements()
            + (mayLead ? heartbeats() : 0)
            + maxHandshakeWakeUps(spent);
    String found = above("requests", spent.asked(), peers * heartbeats());
    // Allow replies to requests that arrived just before the measurement began.
    long late = (long) peers * groups;
    found = found != null ? found : above("answers", spent.answered(), spent.received() + late);
    found = found != null ? found : above("bytes", spent.bytes(), maxBytes(spent));
    found =
        found != null ? found : above("handshake messages", spent.words(), maxHandshakeMessages());
    found = found != null ? found : above("wake-ups", spent.wakeUps(), wakeUps);
    // Allow two event loop iterations per event: one on the executor that handles the event, and
    // one on an executor to which it passes work.
    long received = spent.received() + spent.words();
    long causes = 2 * (received + spent.wakeUps() + spent.readBacks()) + groups * 4L;
    found = found != null ? found : above("loop iterations", spent.turns(), causes);
    found = found != null ? found : above("fsyncs", spent.forces(), maxBootIdFsyncs(spent));
    return found != null ? found : above("read-backs", spent.readBacks(), 0);
  }

  /// Returns how often handshake timers may wake the node: once for each of the two connections to
  /// a peer that may be re-established.
  private long maxHandshakeWakeUps(Spent spent) {
    return spent.words() == 0 ? 0 : 2L * (peers + nonMembers) * groups;
  }

  /// Returns the number of fsyncs allowed while idle. A peer that reconnects may have restarted,
  /// and the node must then persist the ID of that new start (its boot ID).
  private long maxBootIdFsyncs(Spent spent) {
    return spent.words() == 0 ? 0 : (long) FSYNCS_PER_FILE * peers * groups;
  }

  private long maxBytes(Spent spent) {
    return MAX_HEARTBEAT_BYTES * (spent.asked() + spent.answered());
  }

  private static @Nullable String above(String what, long spent, long allowed) {
    return spent <= allowed ? null : spent + " " + what + ", above the limit of " + allowed;
  }
}
