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
public final class NodeGauges implements RaftMetrics, RaftMetrics.Sink {
  private final ProtocolChecks protocol;
  private final int slot;
  private final Life life;
  private final ForeignCode foreign;
  private long sessions;
  private long openSessions;
  private long cached;

  public NodeGauges(ProtocolChecks protocol, int slot, Life life, ForeignCode foreign) {
    this.foreign = foreign;
    this.protocol = protocol;
    this.slot = slot;
    this.life = life;
  }

  @Override
  public Sink node(GroupId group, NodeId node) {
    return group.equals(Names.GROUP) ? this : new Unheard();
  }

  /** The second group's sink, which injects faults but ignores the values. */
  private final class Unheard implements Sink {
    @Override
    public void set(String name, long value) {
      foreign.called(Seam.METRICS);
    }

    @Override
    public void set(String name, NodeId peer, long value) {
      foreign.called(Seam.METRICS);
    }

    @Override
    public void add(String name, long delta) {
      foreign.called(Seam.METRICS);
    }

    @Override
    public void time(String name, long nanos) {
      foreign.called(Seam.METRICS);
    }
  }

  @Override
  public void set(String name, long value) {
    if (life.isDead()) {
      return;
    }
    seen(name, value);
    foreign.called(Seam.METRICS); // May throw, so the checks get the value first.
  }

  private void seen(String name, long value) {
    if (name.equals("bowline.commit.index")) {
      protocol.committed(slot, value);
    } else if (name.equals("bowline.sessions.hash")) {
      sessions = value;
    } else if (name.equals("bowline.sessions.open")) {
      protocol.marks().hitIf(value < openSessions, NodeCoverage.SESSION_ENDED);
      openSessions = value;
    } else if (name.equals("bowline.log.cache.bytes")) {
      cached = value;
    } else if (name.equals("bowline.apply.index")) { // Reported last for each batch.
      protocol.applied(slot, value);
      protocol.sessions(slot, value, sessions);
      protocol.cached(slot, value, cached);
    }
  }

  @Override
  public void set(String name, NodeId peer, long value) {
    foreign.called(Seam.METRICS);
  }

  @Override
  public void add(String name, long delta) {
    boolean dropped = name.equals("bowline.messages.dropped.total");
    protocol.marks().hitIf(dropped, NodeCoverage.LIMIT_MAILBOX_BYTES);
    foreign.called(Seam.METRICS);
  }

  @Override
  public void time(String name, long nanos) {
    foreign.called(Seam.METRICS);
  }
}
