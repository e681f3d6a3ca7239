package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.NodeId;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// What a plan does with one group.
public sealed interface Decision {
  GroupId group();

  /// Returns the logs and databases that their hosts move aside. All others stay in place.
  List<Source> removed();

  /// The group keeps its bootstrap ID, because these voters can start, and reach `last`.
  record Leave(GroupId group, List<Source> removed, Set<NodeId> voters, EntryId last)
      implements Decision {}

  /// The plan does not decide the group's future.
  record Skip(GroupId group, List<Source> removed) implements Decision {}

  /// Nothing of the group can be used.
  record GiveUp(GroupId group, List<Source> removed) implements Decision {}

  /// A new group replaces the old one.
  ///
  /// @param term the term of the new group's first own entry
  /// @param initial the group's first settings, if the recipe is a database that lacks them
  /// @param oldVoters the nodes that could still form a majority of the old group
  /// @param kept the last old entry that the new group has. The recipe's later ones are dropped
  record Replace(
      GroupId group,
      List<Source> removed,
      FoundingId from,
      Recipe recipe,
      long term,
      @Nullable GroupSettings initial,
      Set<NodeId> oldVoters,
      EntryId kept)
      implements Decision {
    /// Returns the name of the file that receives the dropped entries, or null if there are none.
    public @Nullable String droppedFile() {
      return kept.equals(recipe.end().last())
          ? null
          : "dropped-" + from + "-" + (kept.index() + 1) + ".txt";
    }
  }
}
