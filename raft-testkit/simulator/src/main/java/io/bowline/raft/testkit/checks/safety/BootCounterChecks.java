package io.bowline.raft.testkit.checks.safety;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.storage.Identity;
import org.jspecify.annotations.Nullable;

/// Checks that a replica's boot counter, the number of starts recorded in its data directory, grows
/// with every completed start (identity.md rule 11). A start that was interrupted may also have
/// incremented the counter.
public final class BootCounterChecks {
  private @Nullable Incarnation directory;
  private long counter;
  private long replaced;

  /// Start attempts since the data directory was last opened.
  private int startAttempts;

  /// Records that a process has begun to start.
  public void onStartAttempt() {
    startAttempts++;
  }

  /// Checks the boot counter that a starting process has read.
  ///
  /// @param replacements how often the disk has been replaced; the first start on a replacement is
  ///   not checked because its earlier counter is unknown
  /// @return the violation, or `null` if there is none
  @Nullable String checkOnOpen(Identity found, long replacements) {
    long before = found.incarnation().equals(directory) ? counter : 0;
    boolean isKnown = replacements == replaced;
    replaced = replacements;
    long maxCounter = before + Math.max(1, startAttempts);
    String violation = null;
    if (isKnown && (found.startCounter() <= before || found.startCounter() > maxCounter)) {
      violation =
          "boot counter went from "
              + before
              + " to "
              + found.startCounter()
              + " after "
              + startAttempts
              + " start attempts";
    }
    directory = found.incarnation();
    counter = found.startCounter();
    startAttempts = 0;
    return violation;
  }
}
