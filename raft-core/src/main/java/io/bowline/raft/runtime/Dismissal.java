package io.bowline.raft.runtime;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.Membership;
import io.bowline.raft.transport.DirectoryState;
import io.bowline.raft.transport.GroupWord;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The word for a dialler that a committed membership leaves no place for. It could not learn that
 * from the log: one that was removed is sent none, and one that is too old cannot read what it is
 * sent.
 */
final class Dismissal {
  private Dismissal() {}

  /** Null if there is a place for it. */
  static @Nullable GroupWord of(
      Membership committed, DirectoryState theirs, GroupId group, long number) {
    OptionalLong removedAt = committed.removedAt(theirs.incarnation());
    if (removedAt.isPresent()) { // identity 17
      return new GroupWord.Removed(group, number, theirs.incarnation(), removedAt.getAsLong());
    }
    GroupSettings levels = committed.settings();
    boolean isTooOld =
        theirs.featureLevel() < levels.featureLevel()
            || theirs.applicationLevel() < levels.applicationLevel();
    return isTooOld
            && committed.members().stream()
                .anyMatch(m -> theirs.incarnation().equals(m.incarnation()))
        ? new GroupWord.TooOld(group, number, levels.featureLevel(), levels.applicationLevel())
        : null;
  }
}
