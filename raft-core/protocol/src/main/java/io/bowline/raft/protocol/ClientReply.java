package io.bowline.raft.protocol;

import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Refusal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A node's reply to a [ClientRequest].
public sealed interface ClientReply {
  /// Returns the ID of the request that this reply answers.
  long id();

  /// Returns whether the node sent this message without a request, so that a transport must deliver
  /// it but not count it as an answer. These are [Members] and the notices of watches, which are a
  /// [Done] whose ID and index are 0.
  default boolean isUnsolicited() {
    return id() == 0
        && (this instanceof Members || (this instanceof Done done && done.index() == 0));
  }

  /// The reply to the client's handshake, [ClientRequest.Greet]. It carries the bootstrap ID, which
  /// tells this group apart from any other that was created under the same name.
  ///
  /// @param maxCommandBytes the largest command that the node accepts, or 0 if it did not say
  record Founded(long id, FoundingId founding, int maxCommandBytes) implements ClientReply {
    /// Creates a reply that announces no command size limit.
    public Founded(long id, FoundingId founding) {
      this(id, founding, 0);
    }
  }

  /// An unsolicited update, sent after the handshake, with the member addresses in the committed
  /// membership at `index`.
  record Members(FoundingId founding, long index, List<String> addresses) implements ClientReply {
    /// Copies the addresses.
    public Members {
      addresses = List.copyOf(addresses);
    }

    /// Returns 0, because this message answers no request.
    @Override
    public long id() {
      return 0;
    }
  }

  /// The request succeeded at the given log index. For a new session, the index is the session ID.
  record Done(long id, long index, Payload reply) implements ClientReply {}

  /// The request was definitely not executed. Includes the leader's ID and address if known.
  record Refused(long id, Refusal refusal, @Nullable NodeId leader, @Nullable String leaderAddress)
      implements ClientReply {}

  /// The request may have been executed, or may still be executed later.
  ///
  /// @param isReplyLost whether the request was executed, but its reply is too large or cannot be
  ///   encoded. The client then does not retry.
  record Unknown(long id, String reason, boolean isReplyLost) implements ClientReply {
    /// Starts the reason if the reply is too large for the client.
    public static final String OVERSIZED_REPLY_PREFIX = "completed at index ";

    /// Creates a reply after which the client retries.
    public Unknown(long id, String reason) {
      this(id, reason, false);
    }
  }
}
