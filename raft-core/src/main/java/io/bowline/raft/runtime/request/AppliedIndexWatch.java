package io.bowline.raft.runtime.request;

import io.bowline.raft.model.Reach;
import io.bowline.raft.model.ReadMode;

/**
 * A caller that waits until an index is applied on the voters. It is admitted and ended as a read
 * is; it asks no state machine, and is {@linkplain #run run} on the raft stage.
 */
public abstract class AppliedIndexWatch extends Query {
  final long index;
  final Reach reach;

  /** Given up at that time (the environment's clock). */
  protected AppliedIndexWatch(long index, Reach reach, long deadlineNanos) {
    super(ReadMode.linearizable(), 0, deadlineNanos, null);
    this.index = index;
    this.reach = reach;
  }
}
