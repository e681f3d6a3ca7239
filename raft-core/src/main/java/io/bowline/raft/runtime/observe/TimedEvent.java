package io.bowline.raft.runtime.observe;

/** A JDK Flight Recorder event with a duration. It is recorded only if {@link #end} is called. */
public interface TimedEvent {
  /** The no-op event used when recording is off. */
  TimedEvent NONE = (position, amount) -> {};

  /** The event types. Each defines the arguments of {@link TimedEvent#end}. */
  enum Kind {
    /** The position is the term; the amount is 1 if this node won, otherwise 0. */
    ELECTION,
    /**
     * The position is the last index, or 0 for a term and vote; the amount is the bytes written.
     */
    FSYNC,
    /** The position is the last index; the amount is the number of entries. */
    APPLY,
    /** The position is the last index; the amount is the size in bytes. */
    SNAPSHOT
  }

  /** Ends and records the event. {@link Kind} defines the arguments. */
  void end(long position, long amount);
}
