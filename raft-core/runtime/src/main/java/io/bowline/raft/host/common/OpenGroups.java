package io.bowline.raft.host.common;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.request.ReplyBuffer;
import io.bowline.raft.transport.ClientHandshakes;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A live, thread-safe view of the groups that are open on a host.
public interface OpenGroups {
  /// A replica that is running on this host. If its group is closed and reopened, the new record
  /// does not equal the old one, because it has a new runtime.
  ///
  /// @param closer starts to close the replica, and returns a future that completes once it is
  ///   closed
  record Replica(
      GroupId group,
      NodeRuntime runtime,
      long electionTimeoutNanos,
      boolean supportsSnapshots,
      ClientRequestHandler clientRequests,
      Supplier<CompletableFuture<?>> closer) {}

  /// Validates and submits a replica's client requests. Runs the application's codec on the calling
  /// thread.
  interface ClientRequestHandler {
    void handle(List<ClientRequest> batch, ClientHandshakes handshakes, ReplyBuffer replies);
  }

  /// Returns the group's replica, or null if the group is not open.
  @Nullable Replica replica(GroupId group);

  /// Returns all open replicas, sorted by group ID so that simulations are deterministic.
  List<Replica> replicas();

  /// Returns the other hosts that share at least one group with this host.
  Set<NodeId> peerHosts();
}
