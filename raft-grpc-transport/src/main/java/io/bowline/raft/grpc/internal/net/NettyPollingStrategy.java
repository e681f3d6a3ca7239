package io.bowline.raft.grpc.internal.net;

import io.bowline.raft.threads.IdlePoller;
import io.grpc.netty.shaded.io.netty.channel.SelectStrategy;
import io.grpc.netty.shaded.io.netty.util.IntSupplier;

/**
 * Makes an event loop poll its sockets and tasks before it blocks, for as long as its {@link
 * IdlePoller} allows. Netty calls it once for each iteration, on the loop's thread.
 */
record NettyPollingStrategy(IdlePoller poller) implements SelectStrategy {
  @Override
  public int calculateStrategy(IntSupplier selectNow, boolean hasTasks) throws Exception {
    if (!hasTasks && !poller.tryYield()) {
      return SELECT;
    }
    int readySockets = selectNow.get();
    if (!hasTasks && readySockets == 0) {
      // Netty 4.1 would take many results of 0 for a broken selector, and rebuild it.
      return CONTINUE;
    }
    poller.onWork();
    return readySockets;
  }
}
