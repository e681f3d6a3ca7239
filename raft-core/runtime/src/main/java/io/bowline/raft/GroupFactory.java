package io.bowline.raft;

import io.bowline.raft.model.GroupId;

/// Supplies the state machine, codecs and settings for each group in a [HostDirectory]. The host
/// calls it whenever it creates or reopens a replica.
@FunctionalInterface
public interface GroupFactory {
  /// Configures one group. Called on host threads, possibly for several groups concurrently. An
  /// exception prevents only this group from opening. Autopilot calls it again after a failed open,
  /// so first close any earlier state machine of the group that you created yourself.
  ///
  /// @param host the host that will run the replica
  /// @param group the group ID
  /// @return a builder from [RaftHost#group], with a new state machine and its codecs but with no
  ///   storage. It needs a directory only for a [StateMachineFactory]
  GroupBuilder<?, ?> describe(RaftHost host, GroupId group);

  /// Deletes the application's own data for a replica that [GroupAdmin#destroy] has erased from
  /// this host. State that is left behind prevents a later replica with the same group ID from
  /// opening.
  ///
  /// The default empties the `database` directory of a [StateMachineFactory], such as a service. It
  /// follows no symbolic link, and fails if that directory is one. It calls [#describe] to find the
  /// directory if the replica has not opened since the host started, or if an earlier call failed.
  /// Override the method to archive the data, or if you open a [DurableState] yourself.
  ///
  /// The replica is closed and erased before the call. The host repeats the call until it has
  /// returned normally, also across crashes, so it must be idempotent and its effect must be
  /// durable when it returns. Until then the host directory does not create another replica of the
  /// group.
  ///
  /// Called on a thread of the host, for several groups at once, or after a restart by the thread
  /// that opens the host directory. It may block.
  ///
  /// @param host the host that held the replica
  /// @param group the replica's group
  /// @throws Exception is reported as the problem of the request. The call is repeated when the
  ///   group is next destroyed or created here, or when the host directory is next opened
  default void destroyed(RaftHost host, GroupId group) throws Exception {
    host.nodes.databases.empty(group, () -> describe(host, group));
  }
}
