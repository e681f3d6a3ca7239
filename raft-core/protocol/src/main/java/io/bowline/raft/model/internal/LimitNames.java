package io.bowline.raft.model.internal;

/// The limits of `Refusal.Overloaded` to which the client reacts by name. They are part of the wire
/// protocol, because a client and a node may belong to different releases.
public final class LimitNames {
  /// The command would wait for too much of the time that it has left.
  public static final String QUEUE_MILLIS = "queueMillis";

  /// The session's cached replies are too large.
  public static final String MAX_REPLY_BYTES = "maxReplyBytes";

  /// The session has too many cached replies.
  public static final String MAX_REPLIES_PER_SESSION = "maxRepliesPerSession";

  private LimitNames() {}
}
