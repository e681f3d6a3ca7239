package io.bowline.raft.storage.directory.disaster;

import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.GroupSettings;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.storage.common.MinTerm;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The decisions that no file can make.
///
/// @param groups the groups to plan for; empty for all
/// @param lost the nodes whose files are gone for good
/// @param acceptedLosses the groups that may continue without a source that may be ahead
/// @param bootstrapIds the history to use, for each group that has several
/// @param minTerm the new groups lead only in higher terms than this
/// @param levels the levels of the bootstrap, for groups of which no file records them
/// @param from the node whose files alone the new groups continue, or null to take the best
/// @param stopBefore the first entry to drop, because it halts every replica, or null
public record Choices(
    Set<GroupId> groups,
    Set<NodeId> lost,
    Set<GroupId> acceptedLosses,
    Set<FoundingId> bootstrapIds,
    long minTerm,
    List<Levels> levels,
    @Nullable NodeId from,
    @Nullable EntryId stopBefore) {

  /// The levels of one group, or of all other groups if `group` is null.
  public record Levels(@Nullable GroupId group, int feature, int application) {
    /// Parses `[GROUP=]FEATURE,APPLICATION`.
    public static Levels parse(String text) {
      if (!text.matches("([^=]+=)?\\d{1,9},\\d{1,9}")) {
        throw new IllegalArgumentException(
            "--levels '" + text + "' is invalid: give [GROUP=]FEATURE,APPLICATION, such as 3,1");
      }
      int equals = text.indexOf('=');
      int comma = text.lastIndexOf(',');
      return new Levels(
          equals < 0 ? null : GroupId.of(text.substring(0, equals)),
          Integer.parseInt(text.substring(equals + 1, comma)),
          Integer.parseInt(text.substring(comma + 1)));
    }

    GroupSettings settings() {
      return GroupSettings.defaults().withLevels(feature, application);
    }

    @Override
    public String toString() {
      return (group == null ? "" : group + "=") + feature + "," + application;
    }
  }

  /// Throws [IllegalArgumentException] if the term, a level or the entry is out of range.
  public Choices {
    Problems problems = new Problems("the plan");
    problems.unless(MinTerm.isValid(minTerm), "%s", MinTerm.describeInvalid(minTerm));
    levels.forEach(one -> problems.check(one.settings()));
    problems.unless(
        stopBefore == null || (stopBefore.index() > 0 && stopBefore.term() > 0),
        "--stop-before %s is invalid: give an index and a term of 1 or more",
        String.valueOf(stopBefore));
    problems.throwIfAny();
  }

  /// Returns whether the selected groups are replaced even if they have a quorum.
  boolean forcesReplacement() {
    return from != null || stopBefore != null;
  }

  boolean selects(GroupId group) {
    return groups.isEmpty() || groups.contains(group);
  }

  @Nullable GroupSettings initialSettings(GroupId group) {
    return levels.stream()
        .filter(one -> one.group() == null || one.group().equals(group))
        .min(Comparator.comparing(one -> one.group() == null))
        .map(Levels::settings)
        .orElse(null);
  }
}
