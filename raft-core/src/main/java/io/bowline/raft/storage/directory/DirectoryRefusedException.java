package io.bowline.raft.storage.directory;

import java.io.IOException;

/**
 * {@link Renewal}, {@link Recovery} or {@link Restoration} does not do what was asked for, and has
 * changed nothing.
 */
public final class DirectoryRefusedException extends IOException {
  private static final long serialVersionUID = 1L;

  /** Why; the message says the way out. */
  public enum Reason {
    /** There is no identity. */
    NO_DIRECTORY,
    /** A backup is restored into an empty directory only. */
    NOT_EMPTY,
    /** A living process has it open. */
    RUNNING,
    /** It was never complete under a founding: there is no group to recover from it. */
    NOT_FOUNDED,
    /** Its log is not whole, and the range that is lost was not given up. */
    DAMAGED,
    /** A range was given up, and nothing is lost. */
    NOT_DAMAGED,
    /** It is the only voter of its group: nobody could add it again. */
    ONLY_VOTER,
    /** A recovery of it was begun and has not ended. */
    RECOVERY_BEGUN,
    /** The state machine's own store holds more than the log can keep. */
    STATE_AHEAD,
    /** Another survivor has a later last entry. */
    BETTER_SURVIVOR,
    /** A directory that was shown as another survivor is not of this founding. */
    NO_SURVIVOR
  }

  private final Reason reason;

  DirectoryRefusedException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  /** Why it was refused. */
  public Reason reason() {
    return reason;
  }
}
