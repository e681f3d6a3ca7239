package io.bowline.raft.testkit.network;

import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SessionHeader;
import io.bowline.raft.testkit.simulation.Simulation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A client that was told that its session has expired begins nothing more in it (thesis §6.3): what
 * it had numbered before may be asked again there, for it may have been applied.
 */
public final class ExpiredSessionChecks {
  /** One session, as far as it was used. */
  private static final class Known {
    private long numbered;
    private boolean expired;
  }

  private final Simulation simulation;
  private final int client;
  private final Map<Long, Known> sessions = new HashMap<>();

  /** In which session each question was asked, by connection and number. */
  private final Map<Object, Map<Long, Known>> asked = new HashMap<>();

  public ExpiredSessionChecks(Simulation simulation, int client) {
    this.simulation = simulation;
    this.client = client;
  }

  /** It wants to ask that over a connection. */
  public void asks(Object connection, List<ClientRequest> requests) {
    for (ClientRequest request : requests) {
      if (request instanceof ClientRequest.Command command) {
        SessionHeader header = command.session();
        Known session = sessions.computeIfAbsent(header.session(), any -> new Known());
        if (session.expired && header.sequence() > session.numbered) {
          throw simulation.failure(
              "SESSION_IS_LEFT",
              ("client " + client + " begins number " + header.sequence())
                  + (" in session " + header.session() + ", and knows that it has expired"));
        }
        session.numbered = Math.max(session.numbered, header.sequence());
        asked.computeIfAbsent(connection, any -> new HashMap<>()).put(command.id(), session);
      }
    }
  }

  /** It has heard that. */
  public void hears(Object connection, List<ClientReply> replies) {
    Map<Long, Known> open = asked.getOrDefault(connection, Map.of());
    for (ClientReply reply : replies) {
      @Nullable Known session = open.isEmpty() ? null : open.remove(reply.id());
      if (session != null
          && reply instanceof ClientReply.Refused refused
          && refused.refusal() instanceof Refusal.SessionExpired) {
        session.expired = true;
      }
    }
  }

  /** Nothing more comes over that connection. */
  public void closed(Object connection) {
    asked.remove(connection);
  }
}
