package io.bowline.raft.grpc.internal.net;

import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutorChooserFactory.EventExecutorChooser;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/// Assigns connections to event loops in rounds. Each round uses every loop once, in a new random
/// order. Thread-safe.
///
/// Netty's fixed order is even only over all connections. If each client dials a follower and then
/// the leader, it puts all connections to the leader on one of two loops.
final class NettyLoopChooser implements EventExecutorChooser {
  private final List<EventExecutor> loops;
  private int position;

  NettyLoopChooser(EventExecutor[] loops) {
    this.loops = Arrays.asList(loops.clone());
  }

  @Override
  public synchronized EventExecutor next() {
    if (position == 0) {
      Collections.shuffle(loops);
    }
    EventExecutor loop = loops.get(position);
    position = (position + 1) % loops.size();
    return loop;
  }
}
