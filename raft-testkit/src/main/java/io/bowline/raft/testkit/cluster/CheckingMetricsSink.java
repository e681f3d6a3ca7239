package io.bowline.raft.testkit.cluster;

import io.bowline.raft.RaftMetrics;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.testkit.checks.ProtocolChecks;
import io.bowline.raft.testkit.service.ForeignCode;
import io.bowline.raft.testkit.service.Seam;
import io.bowline.raft.testkit.simulation.Life;
import io.bowline.raft.testkit.simulation.Names;

/** Forwards a node's metrics to the protocol checks as soon as they are reported. */
public final class CheckingMetricsSink implements RaftMetrics, RaftMetrics.Sink {
  private final ProtocolChecks protocol;
  private final int slot;
  private final Life life;
  private final ForeignCode userCode;
  private long sessionsHash;
  private long openSessions;
  private long cachedBytes;

  public CheckingMetricsSink(ProtocolChecks protocol, int slot, Life life, ForeignCode userCode) {
    this.userCode = userCode;
    this.protocol = protocol;
    this.slot = slot;
    this.life = life;
  }

  @Override
  public Sink node(GroupId group, NodeId node) {
    return group.equals(Names.GROUP) ? this : new UncheckedSink();
  }

  /** The second group's sink, which injects faults but ignores the values. */
  private final class UncheckedSink implements Sink {
    @Override
    public void set(String name, long value) {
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
    forwardToChecks(name, value);
    // Inject the metrics fault last, so that the checks get the value even if this throws.
    userCode.called(Seam.METRICS);
  }

  private void forwardToChecks(String name, long value) {
    if (name.equals("bowline.commit.index")) {
      protocol.committed(slot, value);
    } else if (name.equals("bowline.sessions.hash")) {
      sessionsHash = value;
    } else if (name.equals("bowline.sessions.open")) {
      protocol.marks().hitIf(value < openSessions, NodeCoverage.SESSION_ENDED);
      openSessions = value;
    } else if (name.equals("bowline.log.cache.bytes")) {
      cachedBytes = value;
      // The node reports this gauge last for each batch, so the other values are current.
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
    boolean dropped = name.equals("bowline.messages.dropped.total");
    protocol.marks().hitIf(dropped, NodeCoverage.LIMIT_MAILBOX_BYTES);
    userCode.called(Seam.METRICS);
  }

  @Override
  public void time(String name, long nanos) {
    userCode.called(Seam.METRICS);
  }
}
