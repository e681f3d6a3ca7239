package io.bowline.raft.cli.offline;

import io.bowline.raft.storage.common.MinTerm;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The option `--min-term` of the commands that create a new group from old files.
final class MinTermOption {
  @Option(
      names = "--min-term",
      paramLabel = "TERM",
      description =
          "Lead only in higher terms than this. Default: the seconds since 2026. The new group also skips a million terms.")
  @Nullable Long term;

  /// Returns the same value at each call. Throws [IllegalArgumentException] if the clock is wrong.
  long value() {
    if (term == null) {
      term = MinTerm.at(Instant.now());
    }
    return term;
  }
}
