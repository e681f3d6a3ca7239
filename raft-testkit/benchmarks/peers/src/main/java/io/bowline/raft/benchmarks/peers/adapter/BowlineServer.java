package io.bowline.raft.benchmarks.peers.adapter;

import io.bowline.raft.RaftNode;
import io.bowline.raft.benchmarks.measure.Sleeper;

/// A server of a Bowline store. Suspending the store ends its leader's term, so the first server
/// takes the leadership back afterwards. The JIT compiler has compiled the leader's code only
/// there.
public record BowlineServer(int number, RaftNode<?, ?> node, Runnable stop)
    implements AutoCloseable {
  private static final double POLL_SECONDS = 0.02;

  /// Waits until this server knows a leader. If it leads, it hands over to the first server.
  public void restoreLeader() {
    while (node.leader() == null || (number > 0 && node.isLeader())) {
      if (node.isLeader() && number > 0) {
        node.admin().transfer(BowlineCounter.node(0)).join();
      }
      Sleeper.seconds(POLL_SECONDS);
    }
  }

  @Override
  public void close() {
    stop.run();
  }
}
