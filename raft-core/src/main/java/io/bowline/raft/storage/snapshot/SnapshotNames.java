package io.bowline.raft.storage.snapshot;

import io.bowline.raft.model.EntryId;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Formats snapshot file names from the index and term of the last entry, so that they sort by age.
 */
public final class SnapshotNames {
  private static final String SUFFIX = ".snapshot";
  private static final int DIGITS = 20;

  private SnapshotNames() {}

  /** Returns the file name of the snapshot that ends at {@code last}. */
  public static String name(EntryId last) {
    return String.format(Locale.ROOT, "%020d-%020d%s", last.index(), last.term(), SUFFIX);
  }

  /** Parses a file name; returns null if it is not that of a snapshot. */
  static @Nullable EntryId idOf(String name) {
    if (!name.matches("[0-9]{20}-[0-9]{20}\\" + SUFFIX)) {
      return null;
    }
    try {
      long term = Long.parseLong(name, DIGITS + 1, 2 * DIGITS + 1, 10);
      return new EntryId(Long.parseLong(name, 0, DIGITS, 10), term);
    } catch (NumberFormatException e) {
      return null; // too large for a long, so not written by this library
    }
  }
}
