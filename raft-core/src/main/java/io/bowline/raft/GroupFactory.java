package io.bowline.raft;

import io.bowline.raft.model.GroupId;

/** Describes the groups of a {@link HostDirectory}: at each start, and when one is made. */
@FunctionalInterface
public interface GroupFactory {
  /**
   * Called on threads of the host, for several groups at once.
   *
   * @param host that will serve it
   * @param group its id, which says what it is for
   * @return {@link RaftHost#group} with a new state machine and its codecs, and without a directory
   *     or a storage; what is thrown keeps this one group from being opened
   */
  GroupBuilder<?, ?> describe(RaftHost host, GroupId group);
}
