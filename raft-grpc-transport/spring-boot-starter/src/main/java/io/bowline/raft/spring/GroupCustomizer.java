package io.bowline.raft.spring;

import io.bowline.raft.GroupBuilder;

/// A bean that sets group options for which there is no property. It runs after the properties are
/// applied and before the group is opened.
@FunctionalInterface
public interface GroupCustomizer {
  /// Sets further options on the group's builder. Do not set a listener here, because the starter
  /// replaces it with its own, which tracks health. Declare a [io.bowline.raft.RaftListener] bean
  /// instead.
  ///
  /// @param group the builder of the group that is about to be opened
  void customize(GroupBuilder<?, ?> group);
}
