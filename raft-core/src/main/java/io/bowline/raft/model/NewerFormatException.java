package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/**
 * Bytes that agree with their checksum and were written by a newer version. That is no damage: they
 * are neither skipped nor repaired nor removed, and the newer version goes on with them.
 */
public final class NewerFormatException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  /** Of a version, type or flag that is not known here: some higher level has brought it. */
  public NewerFormatException(String what) {
    this(what, (Membership.FEATURE_LEVEL + 1) + " or higher");
  }

  /** Of something that names its level itself. */
  public NewerFormatException(String what, int level) {
    this(what, Integer.toString(level));
  }

  private NewerFormatException(String what, String level) {
    super(
        what
            + " needs feature level "
            + level
            + ", and this version of Bowline has level "
            + Membership.FEATURE_LEVEL
            + ": start a newer version; see docs/operations/upgrade.md");
  }

  /** Whether that failure is one of these, or was caused by one. */
  public static boolean caused(@Nullable Throwable failure) {
    return failure != null
        && (failure instanceof NewerFormatException || caused(failure.getCause()));
  }
}
