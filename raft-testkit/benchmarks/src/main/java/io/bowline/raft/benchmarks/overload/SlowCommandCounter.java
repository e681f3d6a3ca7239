package io.bowline.raft.benchmarks.overload;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.StateMachine;
import java.util.concurrent.locks.LockSupport;

/// A state machine that counts commands and sleeps for a fixed time on each.
final class SlowCommandCounter implements StateMachine<byte[], Long> {
  private final long nanosEach;
  private long count;

  SlowCommandCounter(long nanosEach) {
    this.nanosEach = nanosEach;
  }

  @Override
  public void apply(CommittedBatch<byte[], Long> batch) {
    while (batch.next()) {
      if (nanosEach > 0) {
        LockSupport.parkNanos(nanosEach);
      }
      batch.reply(++count);
    }
  }

  @Override
  public Long query(byte[] query) {
    return count;
  }
}
