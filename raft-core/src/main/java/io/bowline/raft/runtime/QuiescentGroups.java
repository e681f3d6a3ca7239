package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.core.Effect;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Peer;

/**
 * Monitors the peers of a host's quiescent groups with coalesced heartbeats (protocol 37).
 * Thread-safe.
 */
public interface QuiescentGroups {
  /** A group's registration for one period of quiescence. */
  interface Registration {
    /** The time at which the member last confirmed that it is quiescent too. */
    long lastContactNanos(Peer member);

    /** Ends the quiescence. The other members find out from the next coalesced heartbeat. */
    void unregister();
  }

  /**
   * Registers a group that has become quiescent.
   *
   * @param wake called on any thread if a member is no longer quiescent or stops responding
   */
  Registration register(GroupId group, Effect.Quiesced effect, CoreConfig config, Runnable wake);
}
