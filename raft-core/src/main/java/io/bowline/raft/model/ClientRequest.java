package io.bowline.raft.model;

import org.jspecify.annotations.Nullable;

/** A question of a client to a node; {@code id} ties the answer to it within their connection. */
public sealed interface ClientRequest {
  /** Chosen by the client, once per connection. */
  long id();

  /** The group that it is for. */
  GroupId group();

  /** The client's own remaining time, ns; the node gives up no later. */
  long timeoutNanos();

  /**
   * Comes first on a connection, for each group: whether the node's group is of the founding that
   * the client has met before; answered by {@link ClientReply.Founded}. Until then the node
   * executes nothing that comes for the group on this connection.
   *
   * @param pinned what an earlier node has answered; {@code null} the first time
   */
  record Greet(long id, GroupId group, long timeoutNanos, @Nullable FoundingId pinned)
      implements ClientRequest {}

  /**
   * Opens a session under the bits its opener drew; answered by {@link ClientReply.Done} whose
   * index is the session's id.
   */
  record OpenSession(long id, GroupId group, long timeoutNanos, SessionKey key)
      implements ClientRequest {}

  /** Ends a session. */
  record CloseSession(long id, GroupId group, long timeoutNanos, SessionHeader session)
      implements ClientRequest {}

  /**
   * A command within a session.
   *
   * @param trace null unless its client traces it
   */
  record Command(
      long id,
      GroupId group,
      long timeoutNanos,
      SessionHeader session,
      Payload command,
      @Nullable TraceContext trace)
      implements ClientRequest {
    /** One that is not traced. */
    public Command(
        long id, GroupId group, long timeoutNanos, SessionHeader session, Payload command) {
      this(id, group, timeoutNanos, session, command, null);
    }
  }

  /** A query whose answer is as fresh as its mode says. */
  record Query(long id, GroupId group, long timeoutNanos, Payload query, ReadMode mode)
      implements ClientRequest {

    /** A linearizable one. */
    public Query(long id, GroupId group, long timeoutNanos, Payload query) {
      this(id, group, timeoutNanos, query, ReadMode.linearizable());
    }
  }
}
