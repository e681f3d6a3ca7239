package io.bowline.raft.storage.snapshot;

import io.bowline.raft.protocol.BootId;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A replica's statement that it has never applied the entry at an index, nor a later one. It
/// proves that a recovery may drop those entries. It is stored as the name of an empty file.
///
/// A replica stores a marker when it halts inside a command, or closes without a leader and with
/// uncommitted entries. The marker covers only entries that arrived after the group opened, or that
/// the preceding start's marker covered. It is durably deleted before such an entry is applied
/// (identity.md rule 19).
///
/// @param fromIndex the first index that the replica has not applied. A former leader's log can end
///   well before it
/// @param boot the start that made the statement. It says nothing about later starts, which may
///   have run a release that ignores the marker
public record UnappliedMarker(long fromIndex, BootId boot) {
  private static final Pattern NAME =
      Pattern.compile("unapplied-([1-8]?[0-9]{1,18})-([0-9]{1,18})-([0-9a-f]{16})");

  /// Returns null for the name of any other file.
  static @Nullable UnappliedMarker ofFileName(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      return null;
    }
    BootId boot =
        new BootId(Long.parseLong(parts.group(2)), Long.parseUnsignedLong(parts.group(3), 16));
    UnappliedMarker marker = new UnappliedMarker(Long.parseLong(parts.group(1)), boot);
    return marker.fileName().equals(name) ? marker : null;
  }

  String fileName() {
    return String.format(
        Locale.ROOT, "unapplied-%d-%d-%016x", fromIndex, boot.counter(), boot.nonce());
  }
}
