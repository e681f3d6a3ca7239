package io.bowline.raft.testkit.network;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Checks that a client starts no new command in a session that it knows has expired (Raft thesis,
/// section 6.3). It may still retry earlier commands there, because they may have been applied.
public final class ExpiredSessionChecks {
  /// The highest sequence number used in a session, and whether the client knows it has expired.
  private static final class SessionState {
    private long maxSequence;
    private boolean expired;
  }

  private final Simulation simulation;
  private final int client;
  private final Map<Long, SessionState> sessions = new HashMap<>();

  /// The session of each outstanding command, by connection and request ID.
  private final Map<Object, Map<Long, SessionState>> outstanding = new HashMap<>();

  public ExpiredSessionChecks(Simulation simulation, int client) {
    this.simulation = simulation;
    this.client = client;
  }

  /// Checks requests that the client is about to send.
  public void onRequests(Object connection, List<ClientRequest> requests) {
    for (ClientRequest request : requests) {
      if (request instanceof ClientRequest.Command command) {
        SessionHeader header = command.session();
        SessionState session = sessions.computeIfAbsent(header.session(), _ -> new SessionState());
        if (session.expired && header.sequence() > session.maxSequence) {
          throw simulation.failure(
              "SESSION_IS_LEFT",
              ("client " + client + " started command " + header.sequence())
                  + (" in session " + header.session() + " after learning that it had expired"));
        }
        session.maxSequence = Math.max(session.maxSequence, header.sequence());
        outstanding.computeIfAbsent(connection, _ -> new HashMap<>()).put(command.id(), session);
      }
    }
  }

  /// Records replies that the client has received.
  public void onReplies(Object connection, List<ClientReply> replies) {
    Map<Long, SessionState> open = outstanding.getOrDefault(connection, Map.of());
    for (ClientReply reply : replies) {
      @Nullable SessionState session = open.isEmpty() ? null : open.remove(reply.id());
      if (session != null
          && reply instanceof ClientReply.Refused refused
          && refused.refusal() instanceof Refusal.SessionExpired) {
        session.expired = true;
      }
    }
  }

  /// Forgets the outstanding commands of a closed connection.
  public void closed(Object connection) {
    outstanding.remove(connection);
  }
}
