package io.bowline.raft.model;

/** The result of a backup request. */
public sealed interface BackupOutcome {
  /**
   * The complete backup was written to the sink and flushed.
   *
   * @param index the last log index that the backup includes
   * @param bytes the number of bytes written
   */
  record Written(long index, long bytes) implements BackupOutcome {}

  /** The backup failed. A restore rejects the partial output in the sink. */
  record NotWritten(Reason reason, String detail) implements BackupOutcome {}

  /** Why a backup failed. */
  enum Reason {
    /** No snapshot was taken; the detail is the {@link SnapshotOutcome}. */
    NO_SNAPSHOT,
    /** The snapshot could not be read intact, or the node has stopped. */
    UNREADABLE,
    /** The sink threw. */
    SINK_FAILED,
    /**
     * The backup timed out. A call to the sink may still be running, but no further call is made.
     */
    TIMED_OUT
  }
}
