package io.bowline.raft.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The answer of a node to a {@link ClientRequest}. */
public sealed interface ClientReply {
  /** The question's. */
  long id();

  /** To a {@link ClientRequest.Greet}: the group here is of this founding. */
  record Founded(long id, FoundingId founding) implements ClientReply {}

  /**
   * Unasked, on a connection that has greeted: where the members of that founding listen, by the
   * committed membership of that index.
   */
  record Members(FoundingId founding, long index, List<String> addresses) implements ClientReply {
    /** Copies the addresses. */
    public Members {
      addresses = List.copyOf(addresses);
    }

    /** 0: it answers no question. */
    @Override
    public long id() {
      return 0;
    }
  }

  /** Done at that index; for a new session the index is its id. */
  record Done(long id, long index, Payload reply) implements ClientReply {}

  /** Certainly not done; the leader, if this node knows one, and where it listens. */
  record Refused(long id, Refusal refusal, @Nullable NodeId leader, @Nullable String leaderAddress)
      implements ClientReply {}

  /** May have been done, may be yet. */
  record Unknown(long id, String reason) implements ClientReply {}
}
