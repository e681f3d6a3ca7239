package io.bowline.raft.model;

import java.util.List;

/// The progress and findings of a host's scrubber, which verifies stored files in the background.
/// Counts start when the host opens.
///
/// @param passes the number of completed passes over all files
/// @param verifiedBytes the number of bytes found intact
/// @param repairedFiles the number of corrupt files that were rewritten or discarded
/// @param readErrors the number of times that a file could not be read
/// @param problems describes up to 16 files that are now corrupt or unreadable. Avoid restarting
///   the host while there are any, because a repair needs the state in its memory
public record ScrubStatus(
    long passes, long verifiedBytes, long repairedFiles, long readErrors, List<String> problems) {
  /// Copies the list.
  public ScrubStatus {
    problems = List.copyOf(problems);
  }
}
