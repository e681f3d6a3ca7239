package io.bowline.raft.model;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Thrown for intact data that was written by a newer version. The data is not corrupt, so it is
/// never skipped, repaired or deleted, and the newer version can still use it.
public final class NewerFormatException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  /// Creates an exception for an unrecognized format version, type or flag, when the data does not
  /// say which feature level (version of the library's formats) can read it.
  public NewerFormatException(String what) {
    this(what, (Membership.FEATURE_LEVEL + 1) + " or higher");
  }

  /// Creates an exception for data that requires the given feature level.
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

  /// Returns whether the failure or any of its causes is a `NewerFormatException`.
  public static boolean caused(@Nullable Throwable failure) {
    // Track the exceptions already visited, because a chain of causes can contain a cycle.
    Set<Throwable> seen = new HashSet<>();
    for (Throwable cause = failure; cause != null && seen.add(cause); cause = cause.getCause()) {
      if (cause instanceof NewerFormatException) {
        return true;
      }
    }
    return false;
  }
}
