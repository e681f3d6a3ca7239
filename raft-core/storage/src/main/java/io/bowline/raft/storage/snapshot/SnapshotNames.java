package io.bowline.raft.storage.snapshot;

import io.bowline.raft.model.EntryId;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Formats snapshot file names from the index and term of the last entry, so that they sort by age.
///
/// Only a custom storage needs this class, through [SnapshotFiles].
public final class SnapshotNames {
  private static final String SUFFIX = ".snapshot";
  private static final int DIGITS = 20;
  private static final Pattern NAME = Pattern.compile("[0-9]{20}-[0-9]{20}\\" + SUFFIX);

  private SnapshotNames() {}

  /// Returns the file name of the snapshot that ends at `last`.
  public static String name(EntryId last) {
    return padded(last.index()) + "-" + padded(last.term()) + SUFFIX;
  }

  private static String padded(long number) {
    String digits = Long.toString(number);
    return "0".repeat(DIGITS - digits.length()) + digits;
  }

  /// Parses a file name; returns null if it is not that of a snapshot.
  static @Nullable EntryId idOf(String name) {
    if (!NAME.matcher(name).matches()) {
      return null;
    }
    try {
      long term = Long.parseLong(name, DIGITS + 1, 2 * DIGITS + 1, 10);
      return new EntryId(Long.parseLong(name, 0, DIGITS, 10), term);
    } catch (NumberFormatException _) {
      return null; // too large for a long, so not written by this library
    }
  }
}
