package io.bowline.raft.grpc;

import io.bowline.raft.model.GroupId;

/** Decides which client may use which group, and which operator may see and change it. */
@FunctionalInterface
public interface Authorizer {
  /** Each one whose certificate or token was taken may use each group. */
  Authorizer ALL_GROUPS = (caller, group) -> true;

  /**
   * Asked when a stream first uses that group, on a thread of the transport: it must not block.
   * What it throws refuses the client.
   */
  boolean allows(Caller caller, GroupId group);
}
