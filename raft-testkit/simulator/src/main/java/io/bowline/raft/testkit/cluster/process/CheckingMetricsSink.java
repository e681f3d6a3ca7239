package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.RaftMetrics;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.coverage.NodeCoverage;
import io.bowline.raft.testkit.checks.safety.ProtocolChecks;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.workload.ForeignCode;

/// Forwards a node's metrics to the protocol checks as soon as they are reported.
public final class CheckingMetricsSink implements RaftMetrics, RaftMetrics.Sink {
  private final ProtocolChecks protocol;
  private final int slot;
  private final ProcessLifetime life;
  private final ForeignCode userCode;
  private final Runnable onMessageDropped;
  private long sessionsHash;
  private long openSessions;
  private long cachedBytes;

  public CheckingMetricsSink(
      ProtocolChecks protocol,
      int slot,
      ProcessLifetime life,
      ForeignCode userCode,
      Runnable onMessageDropped) {
    this.onMessageDropped = onMessageDropped;
    this.userCode = userCode;
    this.protocol = protocol;
    this.slot = slot;
    this.life = life;
  }

  @Override
  public Sink node(GroupId group, NodeId node) {
    return group.equals(Names.GROUP) ? this : new UncheckedSink();
  }

  /// The metrics sink of the additional Raft group that some runs put on each host. It simulates
  /// failures of a user's metrics code, but does not check the reported values.
  private final class UncheckedSink implements Sink {
    @Override
    public void set(String name, long value) {
      requireNoDivergence(name, value);
      userCode.called(Seam.METRICS);
    }

    @Override
    public void set(String name, NodeId peer, long value) {
      userCode.called(Seam.METRICS);
    }

    @Override
    public void add(String name, long delta) {
      userCode.called(Seam.METRICS);
    }

    @Override
    public void time(String name, long nanos) {
      userCode.called(Seam.METRICS);
    }
  }

  @Override
  public void set(String name, long value) {
    if (life.isDead()) {
      return;
    }
    requireNoDivergence(name, value);
    forwardToChecks(name, value);
    // This call may throw to simulate a faulty metrics sink. It comes last, so that the checks
    // always receive the value.
    userCode.called(Seam.METRICS);
  }

  /// The reference log fails a run as soon as replies differ, so any later report is false.
  private void requireNoDivergence(String name, long value) {
    if (name.equals("bowline.diverged.peers")
        && value > 0
        && !life.isDead()
        && !protocol.expectsDivergence()) {
      throw FailureKind.SERVICE.mark(
          protocol.fail(
              "DIVERGENCE_IS_REAL",
              slot,
              "reported a diverged replica, although all replies were equal. Check that the reply codec"
                  + " encodes equal replies alike"));
    }
  }

  private void forwardToChecks(String name, long value) {
    if (name.equals("bowline.commit.index")) {
      protocol.committed(slot, value);
    } else if (name.equals("bowline.leading")) {
      protocol.node(slot).unstored().setLeading(value == 1);
    } else if (name.equals("bowline.sessions.hash")) {
      sessionsHash = value;
    } else if (name.equals("bowline.sessions.open")) {
      protocol.marks().hitIf(value < openSessions, NodeCoverage.SESSION_ENDED);
      openSessions = value;
    } else if (name.equals("bowline.log.cache.bytes")) {
      cachedBytes = value;
      protocol.node(slot).recordCacheSize(value);
      // After applying a batch, the node reports the applied index last, so the metrics already
      // received belong to this index.
    } else if (name.equals("bowline.apply.index")) {
      protocol.applied(slot, value);
      protocol.sessions(slot, value, sessionsHash);
      protocol.cached(slot, value, cachedBytes);
    }
  }

  @Override
  public void set(String name, NodeId peer, long value) {
    userCode.called(Seam.METRICS);
  }

  @Override
  public void add(String name, long delta) {
    if (name.equals("bowline.replication.losses.total") && delta > 0 && !life.isDead()) {
      protocol.onLossReported(slot);
    }
    if (name.equals("bowline.messages.dropped.total")) {
      protocol.marks().hit(NodeCoverage.LIMIT_MAILBOX_BYTES);
      onMessageDropped.run();
    }
    userCode.called(Seam.METRICS);
  }

  @Override
  public void time(String name, long nanos) {
    userCode.called(Seam.METRICS);
  }
}
