package io.bowline.raft.model;

/** The end of a request for a backup. */
public sealed interface BackupOutcome {
  /**
   * The sink has all of it, and was flushed.
   *
   * @param index of the last entry whose effect it holds
   * @param bytes that the sink was given
   */
  record Written(long index, long bytes) implements BackupOutcome {}

  /** There is none: a restore refuses the bytes that the sink has got. */
  record NotWritten(Reason reason, String detail) implements BackupOutcome {}

  /** Why there is none. */
  enum Reason {
    /** No snapshot was taken; the detail is the {@link SnapshotOutcome}. */
    NO_SNAPSHOT,
    /** The snapshot could not be read whole, or the node has ended. */
    UNREADABLE,
    /** The sink threw. */
    SINK_FAILED,
    /** The time was over; the sink may still be in its last call, and gets no other one. */
    TIMED_OUT
  }
}
