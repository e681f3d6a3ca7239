package io.bowline.raft.testkit.network;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.internal.LimitNames;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.testkit.engine.Simulation;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Detects a client and a group that wait for each other, from the messages on one connection.
///
/// A session's limits are freed only when its lowest command completes. If the client keeps
/// retrying that command and the group keeps refusing it for those limits, the session is stuck. No
/// fault excuses this, because each refusal proves that the group committed the attempt.
final class SessionProgressChecks {
  /// More than one, because a client may ignore a refusal that arrives after its attempt timeout.
  private static final int MAX_REFUSALS = 3;

  private static final Set<String> SESSION_LIMITS =
      Set.of(LimitNames.MAX_REPLY_BYTES, LimitNames.MAX_REPLIES_PER_SESSION);

  private final Simulation simulation;
  private final int client;
  private @Nullable SessionHeader lowest;
  private long latestAttempt;
  private int refusals;

  SessionProgressChecks(Simulation simulation, int client) {
    this.simulation = simulation;
    this.client = client;
  }

  void onRequests(List<ClientRequest> requests) {
    for (ClientRequest request : requests) {
      if (request instanceof ClientRequest.Command command
          && command.session().sequence() == command.session().lowestWanted()) {
        if (!command.session().equals(lowest)) {
          lowest = command.session();
          refusals = 0;
        }
        latestAttempt = command.id();
      }
    }
  }

  void onReplies(List<ClientReply> replies) {
    for (ClientReply reply : replies) {
      if (reply.id() == latestAttempt
          && reply instanceof ClientReply.Refused refused
          && refused.refusal() instanceof Refusal.Overloaded over
          && SESSION_LIMITS.contains(over.limit())
          && ++refusals > MAX_REFUSALS) {
        throw simulation.failure(
            "SESSION_PROGRESSES",
            ("client " + client + " is stuck: its lowest command, " + lowest)
                + (", was refused " + refusals + " times with " + over));
      }
    }
  }
}
