package io.bowline.raft.testkit.linearizability;

import org.jspecify.annotations.Nullable;

/// A client's request and its reply. All times in a history must come from one clock or counter.
/// Only their order matters, and equal times count as concurrent.
///
/// @param client identifies the caller in reports
/// @param input the request
/// @param output the reply; `null` if unknown, in which case the operation may take effect at any
///   time after its invocation, or never
/// @param invoked the invocation time
/// @param returned the return time, or [#NEVER] without a reply
/// @param hint the presumed position in the linearization, such as a log index; 0 for none. It
///   affects only the search order
/// @param <I> the request type
/// @param <O> the reply type
public record Operation<I, O>(
    int client, I input, @Nullable O output, long invoked, long returned, long hint) {

  /// The return time of an operation that has no reply.
  public static final long NEVER = Long.MAX_VALUE;

  /// Validates the times.
  ///
  /// @throws IllegalArgumentException if the return precedes the invocation, or if only one of
  ///   reply and return time is present
  public Operation {
    if (returned < invoked || (output == null) != (returned == NEVER)) {
      throw new IllegalArgumentException(
          input
              + " invoked at "
              + invoked
              + " cannot return "
              + output
              + " at "
              + returned
              + ": the return must not precede the invocation, and a reply and a return "
              + "time must be given together");
    }
  }

  /// Creates an operation that received a reply.
  public static <I, O> Operation<I, O> completed(
      int client, I input, O output, long invoked, long returned) {
    return new Operation<>(client, input, output, invoked, returned, 0);
  }

  /// Creates an operation with an unknown outcome.
  public static <I, O> Operation<I, O> unknown(int client, I input, long invoked) {
    return new Operation<>(client, input, null, invoked, NEVER, 0);
  }

  /// Returns whether the client received a reply to this operation.
  public boolean isKnown() {
    return output != null;
  }

  /// Returns this operation without its reply, so that its outcome is unknown.
  public Operation<I, O> forgotten() {
    return isKnown() ? new Operation<>(client, input, null, invoked, NEVER, hint) : this;
  }

  @Override
  public String toString() {
    String end = isKnown() ? " -> " + output + " (" + invoked + " to " + returned + ")" : "";
    return "client " + client + ": " + input + (isKnown() ? end : " -> ? (from " + invoked + ")");
  }
}
