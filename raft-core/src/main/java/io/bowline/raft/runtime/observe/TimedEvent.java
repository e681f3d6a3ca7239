package io.bowline.raft.runtime.observe;

/**
 * Something that takes time, for the JDK's flight recorder. One that is never ended is not shown.
 */
public interface TimedEvent {
  /** Nobody records. */
  TimedEvent NONE = (position, amount) -> {};

  /** The kinds, each with the meaning of the numbers at its end. */
  enum Kind {
    /** The term; 1 if this node has won, else 0. */
    ELECTION,
    /** The last index, or 0 for a ballot; bytes. */
    FSYNC,
    /** The last index; entries. */
    APPLY,
    /** The last index; bytes. */
    SNAPSHOT
  }

  /** It is over; see {@link Kind}. */
  void end(long position, long amount);
}
