package io.bowline.raft.testkit.checks.messages;

import io.bowline.raft.protocol.EntryBatch;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import org.jspecify.annotations.Nullable;

/// Checks that entries are not modified after being passed to the transport, which may write them
/// later. Each batch is hashed when sent and again 64 batches later. Enabled in one run out of
/// sixteen.
public final class SentBufferChecks implements SimulatedNetwork.Observer {
  static final int RETAINED_BATCHES = 64;

  private final Simulation simulation;
  private final @Nullable EntryBatch[] held = new EntryBatch[RETAINED_BATCHES];
  private final long[] hashes = new long[RETAINED_BATCHES];
  private int next;

  public SentBufferChecks(Simulation simulation) {
    this.simulation = simulation;
  }

  /// Whether this check is enabled for the run.
  public static boolean isEnabledIn(Simulation simulation) {
    return simulation.random("sent buffers").nextInt(16) == 0;
  }

  @Override
  public void sent(int from, int to, Message message) {
    if (!(message instanceof Message.AppendEntries append) || append.entries().isEmpty()) {
      return;
    }
    check(next);
    held[next] = append.entries();
    hashes[next] = hash(append.entries());
    next = (next + 1) % RETAINED_BATCHES;
  }

  private void check(int at) {
    EntryBatch before = held[at];
    if (before != null && hash(before) != hashes[at]) {
      throw simulation.failure("BUFFERS_STAY", before + " was changed after it was sent");
    }
  }

  private long hash(EntryBatch batch) {
    long hash = 1;
    for (int i = 0; i < batch.sliceCount(); i++) {
      hash = hash * 31 + simulation.checksum(batch.slice(i));
    }
    return hash;
  }
}
