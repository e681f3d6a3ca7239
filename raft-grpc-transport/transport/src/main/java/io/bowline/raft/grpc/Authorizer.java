package io.bowline.raft.grpc;

import io.bowline.raft.model.GroupId;

/// Decides which groups a client may use, and which groups an operator may inspect and change.
@FunctionalInterface
public interface Authorizer {
  /// Allows every authenticated caller to use every group.
  Authorizer ALL_GROUPS = (_, _) -> true;

  /// Returns whether the caller may use the group. Called on a transport thread when a stream first
  /// uses the group, so it must be thread-safe and must not block. If it throws, access is denied.
  ///
  /// A name from a DNS label is spelled as in the certificate, so compare it in any case.
  boolean allows(Caller caller, GroupId group);
}
