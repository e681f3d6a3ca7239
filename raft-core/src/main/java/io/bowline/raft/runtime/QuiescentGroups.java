package io.bowline.raft.runtime;

import io.bowline.raft.core.CoreConfig;
import io.bowline.raft.core.Effect;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Peer;

/** The host's watch over its groups that rest (protocol 37). Safe from any thread. */
public interface QuiescentGroups {
  /** One rest of one group. */
  interface Stay {
    /** When that member was last known to rest with it. */
    long heardNanos(Peer member);

    /** It is over; the members hear so with their next roll call. */
    void leave();
  }

  /**
   * That group rests from now on.
   *
   * @param stir runs, on any thread, if a member does not rest with it or has fallen silent
   */
  Stay enter(GroupId group, Effect.Rests rest, CoreConfig config, Runnable stir);
}
