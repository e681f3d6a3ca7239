package io.bowline.raft.testkit.service;

import org.jspecify.annotations.Nullable;

/// A client call and its outcome. Times are virtual nanoseconds since the start of the run,
/// unaffected by clock faults.
///
/// @param request the command or query
/// @param machine the caller's machine. A value below the node count means a direct call on that
///   node, without session or retries; other values are clients with sessions
/// @param askedNanos when the call started
/// @param endedNanos when the call ended; 0 if it never did
/// @param ending the outcome as the client saw it
/// @param index the log index of the command, or of the state that the query read; 0 if not
///   acknowledged
/// @param reply the reply, or `null` if there was none
/// @param <C> the command and query type
/// @param <R> the reply type
public record ClientCall<C, R>(
    Request<C> request,
    int machine,
    long askedNanos,
    long endedNanos,
    Ending ending,
    long index,
    @Nullable R reply) {

  /// The outcome of a call as its client saw it.
  public enum Ending {
    /// The call took effect exactly once and returned a reply.
    ACKNOWLEDGED,
    /// The call was rejected and will never take effect.
    REFUSED,
    /// The call may have taken effect: it timed out, or the caller crashed first.
    UNKNOWN
  }

  /// Returns whether this call is a command that its client saw succeed.
  public boolean isAcknowledgedCommand() {
    return !request.query() && ending == Ending.ACKNOWLEDGED;
  }

  /// Returns whether this call is a read-only query that received a reply.
  public boolean isAnsweredQuery() {
    return request.query() && ending == Ending.ACKNOWLEDGED;
  }
}
