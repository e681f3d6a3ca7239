package io.bowline.raft.runtime;

import io.bowline.raft.model.Incarnation;
import org.jspecify.annotations.Nullable;

/**
 * The facts of a node that its stages leave for an operator to read. Each has one writer; read from
 * any thread.
 */
public final class Vitals {
  /** The sum of so many times from an append to its commit. */
  public record CommitTimes(long count, long nanos) {}

  private final NodeSetup setup;
  private final EventFeed events;
  volatile int sessions;
  volatile long rest;
  volatile Health.@Nullable Trouble trouble = Health.Trouble.NO_LEADER;
  private volatile CommitTimes commitTimes = new CommitTimes(0, 0);

  Vitals(NodeSetup setup) {
    this.setup = setup;
    this.events = new EventFeed(setup.world());
  }

  /** Where its events are followed. */
  public EventFeed events() {
    return events;
  }

  /** The number of the rest that lasts now, from 1; 0 while the node is awake. */
  public long rest() {
    return rest;
  }

  /** How many are open, as far as the log is applied. */
  public int sessions() {
    return sessions;
  }

  /** Why the node does not serve; null while it does. */
  public @Nullable String trouble() {
    Health.Trouble now = trouble;
    return now == null ? null : now.meaning();
  }

  /** Of one batch in each round trip, whenever this node has led. */
  public CommitTimes commitTimes() {
    return commitTimes;
  }

  void committed(long tookNanos) {
    CommitTimes before = commitTimes;
    commitTimes = new CommitTimes(before.count() + 1, before.nanos() + tookNanos);
  }

  /** Asks the file system; {@link Long#MAX_VALUE} if nobody knows. */
  public long usableBytes() {
    return setup.storage().usableBytes();
  }

  /** Of its directory. */
  public Incarnation incarnation() {
    return setup.storage().identity().incarnation();
  }

  /** The highest one that this process knows. */
  public int applicationLevel() {
    return setup.applicationLevel();
  }
}
