package io.bowline.raft.testkit.checks;

import io.bowline.raft.model.Incarnation;
import io.bowline.raft.storage.Identity;
import org.jspecify.annotations.Nullable;

/**
 * The starts of one machine's directory, counted by the world (identity 11): each one that was read
 * to its end has its own number, and one that was cut short may have taken one.
 */
public final class BootCounterChecks {
  private @Nullable Incarnation directory;
  private long counter;
  private long replaced;

  /** Processes that tried since a directory was last opened. */
  private int tried;

  /** A process begins to start. */
  public void begins() {
    tried++;
  }

  /**
   * A process has read that identity.
   *
   * @param replacements how often the machine was given another disk: of an older copy and of its
   *     starts nothing is known
   * @return what is wrong with it, or {@code null}
   */
  @Nullable String opened(Identity found, long replacements) {
    long before = found.incarnation().equals(directory) ? counter : 0;
    boolean isKnown = replacements == replaced;
    replaced = replacements;
    long most = before + Math.max(1, tried);
    String wrong = null;
    if (isKnown && (found.startCounter() <= before || found.startCounter() > most)) {
      wrong =
          "is start "
              + found.startCounter()
              + " of a directory that had "
              + before
              + ", and "
              + tried
              + " processes tried since";
    }
    directory = found.incarnation();
    counter = found.startCounter();
    tried = 0;
    return wrong;
  }
}
