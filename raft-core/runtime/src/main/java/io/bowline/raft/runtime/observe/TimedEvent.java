package io.bowline.raft.runtime.observe;

/// A JDK Flight Recorder event with a duration. It is recorded only if [#end] is called.
public interface TimedEvent {
  /// The no-op event used when recording is off.
  TimedEvent NONE = (_, _) -> {};

  /// The event types. Each defines the arguments of [TimedEvent#end].
  enum Kind {
    /// An election. [TimedEvent#end] takes the term, and 1 if this node won or 0 otherwise.
    ELECTION,
    /// A write to the log and its fsync. The arguments of [TimedEvent#end] are the last index
    /// written (0 if only the term and vote were written) and the number of bytes.
    FSYNC,
    /// A state machine batch. [TimedEvent#end] takes the last index and the number of entries.
    APPLY,
    /// A snapshot write. [TimedEvent#end] takes the last index and the size in bytes.
    SNAPSHOT
  }

  /// Ends and records the event. [Kind] defines the arguments.
  void end(long position, long amount);
}
