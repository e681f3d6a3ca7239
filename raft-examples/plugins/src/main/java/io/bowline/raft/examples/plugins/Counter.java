package io.bowline.raft.examples.plugins;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateMachine;
import io.bowline.raft.StateSnapshot;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/// A number in memory. A command adds to it, and a query returns it.
final class Counter implements StateMachine<Long, Long>, Snapshottable {
  private long total;

  @Override
  public void apply(CommittedBatch<Long, Long> batch) {
    while (batch.next()) {
      total += batch.command();
      batch.reply(total);
    }
  }

  @Override
  public Long query(Long unused) {
    return total;
  }

  @Override
  public StateSnapshot snapshot() {
    return out -> new DataOutputStream(out).writeLong(total);
  }

  @Override
  public void restore(InputStream in) throws IOException {
    total = new DataInputStream(in).readLong();
  }
}
