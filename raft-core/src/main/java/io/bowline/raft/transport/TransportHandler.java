package io.bowline.raft.transport;

import io.bowline.raft.model.ClientReply;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Message;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Hears what a transport tells its host. Called on transport threads; never blocks. */
public interface TransportHandler {
  /**
   * A stream that this host has dialled may carry the group, or may be asked again after a refusal:
   * time for a {@link GroupWord.Hello}.
   */
  void opened(GroupLink link);

  /** The other side said a word of the handshake; in the order of the stream. */
  void said(GroupLink link, GroupWord word);

  /** The other side refused the group on that stream, and why. */
  void refused(GroupLink link, String reason);

  /** That stream is gone, or carries the group no more: of the peer nothing comes on it. */
  void closed(GroupLink link);

  /**
   * That peer's process seems to be gone: the stream for votes and heartbeats that this host has
   * dialled was reset from there or was refused, and no stream of the peer's is left. All that it
   * has sent was handed over before. Not told of what this host has closed, of a refused handshake
   * or of a time-out. It is a hint: a transport that never gives it costs an election timeout for
   * each leader that dies, and one that errs costs a leader at worst (protocol 30).
   *
   * @param connection numbers the streams that this transport dials, from 1
   */
  default void gone(GroupId group, NodeId peer, long connection) {}

  /** A message on a link that was admitted, of the directory it was admitted for. */
  void received(GroupId group, Peer from, Message message);

  /**
   * Receives a message sent with {@link Transport#sendHostMessage}. The host drops a message that
   * it cannot decode. Defaults to {@link #told}.
   */
  default void onHostMessage(NodeId from, Payload message) {
    told(from, message);
  }

  /**
   * Former name of {@link #onHostMessage}. The handler that a host passes to its transport accepts
   * both.
   *
   * @deprecated use {@link #onHostMessage}; override both if an older transport calls this handler
   */
  @Deprecated
  default void told(NodeId from, Payload word) {}

  /** A client's requests, a batch; each is answered once, in any order, by any thread. */
  void requests(List<ClientRequest> batch, ReplySink replies);

  /** The client's connection, as a place for answers; safe from any thread, never blocks. */
  interface ReplySink {
    /**
     * Answers some requests, or tells {@link ClientReply.Members} unasked; what is for a connection
     * that is gone goes nowhere.
     */
    void reply(List<ClientReply> replies);

    /**
     * What the host keeps for this connection, made with it: the same one each time. The transport
     * {@link Greetings#end ends} it with the connection.
     */
    Greetings greetings();

    /**
     * Asked before each query runs, for a small one may have a large answer: why there is no room
     * for it now; null if there is.
     */
    default @Nullable Refusal noRoom() {
      return null;
    }
  }
}
