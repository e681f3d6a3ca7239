package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.core.Effect;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Peer;

/// Checks that the peers of quiescent groups (idle groups that send no heartbeats) are still alive,
/// using one shared heartbeat per pair of hosts (protocol.md rule 37). Thread-safe.
public interface QuiescentGroups {
  /// A handle that a group holds from when it becomes idle until it becomes active again. The host
  /// monitors the group's peers during that time.
  interface Registration {
    /// The time at which the member last confirmed that it is quiescent too.
    long lastContactNanos(Peer member);

    /// Stops the monitoring because the group is no longer idle. The other members find out from
    /// the next heartbeat between their hosts.
    void unregister();
  }

  /// Registers a group that has become quiescent.
  ///
  /// @param wake called on any thread if a member is no longer quiescent or stops responding
  Registration register(GroupId group, Effect.Quiesced effect, CoreConfig config, Runnable wake);
}
