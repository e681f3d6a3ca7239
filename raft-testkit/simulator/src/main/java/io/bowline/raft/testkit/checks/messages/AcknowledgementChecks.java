package io.bowline.raft.testkit.checks.messages;

import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;

/// Checks that a follower acknowledges no index beyond the messages that it has received on the
/// same replication stream. Later entries in its log may come from a deposed leader (Raft paper,
/// section 5.3), although a run rarely shows that harm.
public final class AcknowledgementChecks implements SimulatedNetwork.Observer {
  /// The newest replication stream from one leader to one follower.
  private static final class Stream {
    final long term;
    final int id;
    long highestIndex;

    Stream(long term, int id) {
      this.term = term;
      this.id = id;
    }
  }

  private final Simulation simulation;

  /// Indexed by leader, then follower. Null until a message arrives.
  private final Stream[][] streams;

  public AcknowledgementChecks(Simulation simulation, int nodes) {
    this.simulation = simulation;
    this.streams = new Stream[nodes][nodes];
  }

  @Override
  public void received(int from, int to, boolean senderDead, Message message) {
    if (message instanceof Message.AppendEntries append) {
      long last = append.prev().index() + append.entries().count();
      extend(from, to, append.term(), append.replication(), last);
    } else if (message instanceof Message.SnapshotChunk chunk) {
      extend(from, to, chunk.term(), chunk.replication(), chunk.last().index());
    }
  }

  private void extend(int leader, int follower, long term, int id, long index) {
    Stream stream = streams[leader][follower];
    if (stream == null || term > stream.term || (term == stream.term && id > stream.id)) {
      stream = new Stream(term, id);
      streams[leader][follower] = stream;
    }
    if (term == stream.term && id == stream.id) {
      stream.highestIndex = Math.max(stream.highestIndex, index);
    }
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (message instanceof Message.AppendReply reply && reply.matched()) {
      Stream stream = streams[to][from];
      if (stream != null
          && reply.term() == stream.term
          && reply.replication() == stream.id
          && reply.matchIndex() > stream.highestIndex) {
        throw simulation.failure(
            "ACKNOWLEDGED_WAS_SENT",
            Names.id(from)
                + " sent "
                + reply
                + ", but that stream has delivered only indexes up to "
                + stream.highestIndex);
      }
    }
  }
}
