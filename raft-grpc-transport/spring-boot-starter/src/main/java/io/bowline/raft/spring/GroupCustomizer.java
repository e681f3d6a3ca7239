package io.bowline.raft.spring;

import io.bowline.raft.GroupBuilder;

/**
 * A bean that sets what no property does, before the group is opened; the properties come first.
 */
@FunctionalInterface
public interface GroupCustomizer {
  /**
   * Changes the builder. Its listener is taken, for health: declare a {@link
   * io.bowline.raft.RaftListener} as a bean instead.
   *
   * @param group not opened yet
   */
  void customize(GroupBuilder<?, ?> group);
}
