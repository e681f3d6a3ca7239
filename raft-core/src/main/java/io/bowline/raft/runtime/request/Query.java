package io.bowline.raft.runtime.request;

import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import org.jspecify.annotations.Nullable;

/** One read on its way. */
public abstract non-sealed class Query extends PendingRequest {
  private static final int OBJECT_BYTES = 64;

  /**
   * The state machine's answer to a query, or the reason that there is none.
   *
   * @param tell tells the caller, where callers are told
   * @param bytes what it holds, as far as that is known
   */
  public record Answer(Runnable tell, int bytes) {}

  public final ReadMode mode;
  private final int queryBytes;

  /**
   * Given up at that time (the environment's clock); {@code replies} as for a proposal, {@code
   * queryBytes} 0 where nobody knows.
   */
  protected Query(
      ReadMode mode, int queryBytes, long deadlineNanos, @Nullable ReplyBuffer replies) {
    super(deadlineNanos, replies);
    this.mode = mode;
    this.queryBytes = queryBytes;
  }

  @Override
  public final long heldBytes() {
    return (long) queryBytes + OBJECT_BYTES;
  }

  /**
   * Asks the state machine, on the apply stage, where everything up to {@code lastApplied} has had
   * its effect. Throws nothing but what ends the process: a lack of memory.
   */
  protected abstract Answer run(long lastApplied);

  /** Its time is over, for that reason unless it is an index of its own that it has waited for. */
  final Refusal late(String why, long lastApplied) {
    return mode instanceof ReadMode.AtLeast least && least.index() > lastApplied
        ? new Refusal.NotYet(least.index(), lastApplied)
        : new Refusal.TimedOut(why);
  }

  /** Not read. */
  protected abstract void refused(Refusal refusal);
}
