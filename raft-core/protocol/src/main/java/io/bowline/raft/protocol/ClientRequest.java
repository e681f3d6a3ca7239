package io.bowline.raft.protocol;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.TraceContext;
import org.jspecify.annotations.Nullable;

/// A request from a client to a node. The reply carries the same `id`.
public sealed interface ClientRequest {
  /// Returns the request ID, chosen by the client and unique within the connection.
  long id();

  /// Returns the target group.
  GroupId group();

  /// Returns the client's remaining time in nanoseconds. The node waits no longer than this.
  long timeoutNanos();

  /// The client's handshake, answered by [ClientReply.Founded]. It compares bootstrap IDs to check
  /// that the group has not been recreated under the same name since the client last connected. The
  /// node executes no other request for the group on this connection until it succeeds.
  ///
  /// @param pinned the bootstrap ID from an earlier handshake, or null on the first
  record Greet(long id, GroupId group, long timeoutNanos, @Nullable FoundingId pinned)
      implements ClientRequest {}

  /// Opens a session with a random key chosen by the client. The index in the [ClientReply.Done]
  /// reply is the session ID.
  record OpenSession(long id, GroupId group, long timeoutNanos, SessionKey key)
      implements ClientRequest {}

  /// Ends a session.
  record CloseSession(long id, GroupId group, long timeoutNanos, SessionHeader session)
      implements ClientRequest {}

  /// A command sent within a client session, so that a retry is not applied twice.
  ///
  /// @param trace the distributed tracing context, or null if the client does not trace this
  ///   command
  record Command(
      long id,
      GroupId group,
      long timeoutNanos,
      SessionHeader session,
      Payload command,
      @Nullable TraceContext trace)
      implements ClientRequest {
    /// Creates an untraced command.
    public Command(
        long id, GroupId group, long timeoutNanos, SessionHeader session, Payload command) {
      this(id, group, timeoutNanos, session, command, null);
    }
  }

  /// A read-only query with the consistency given by `mode`.
  record Query(long id, GroupId group, long timeoutNanos, Payload query, ReadMode mode)
      implements ClientRequest {

    /// Creates a linearizable query.
    public Query(long id, GroupId group, long timeoutNanos, Payload query) {
      this(id, group, timeoutNanos, query, ReadMode.linearizable());
    }
  }
}
