package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Reach;
import io.bowline.raft.model.ReadMode;

/// A request that waits until voters have applied an index. It is admitted and completed like a
/// read, but does not query the state machine and is [run][#run] on the Raft stage.
public abstract class AppliedIndexWatch extends Query {
  final long index;
  final Reach reach;

  /// Creates a watch that expires at the deadline, on the environment's clock.
  protected AppliedIndexWatch(long index, Reach reach, long deadlineNanos) {
    super(ReadMode.linearizable(), 0, deadlineNanos, null);
    this.index = index;
    this.reach = reach;
  }
}
