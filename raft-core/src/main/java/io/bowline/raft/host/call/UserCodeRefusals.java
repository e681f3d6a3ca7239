package io.bowline.raft.host.call;

import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Rejection;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.UserCodeGuard;

/**
 * Turns an exception from the application's code into a refusal. Fatal JVM errors are rethrown,
 * except for a query's lack of memory.
 */
public final class UserCodeRefusals {
  private UserCodeRefusals() {}

  /** Returns the refusal for a command that the codec failed to encode. */
  public static Refusal encodeFailure(Throwable thrown) {
    return failure("the codec threw on encode: ", thrown);
  }

  /** Returns the refusal for a command that the codec failed to decode. */
  static Refusal decodeFailure(Throwable thrown) {
    return failure("the codec cannot decode the command: ", thrown);
  }

  /**
   * Returns the refusal for a query that threw. The failure affects only that read. A storage error
   * is this replica's fault, so the caller should ask another member.
   */
  static Refusal queryFailure(NodeRuntime runtime, Throwable thrown) {
    if (thrown instanceof OutOfMemoryError) {
      // A query changes no state. After any other refusal, the client would take it to the next
      // member.
      String reason =
          "the read ran out of memory (" + thrown.getMessage() + "): read the data in pages";
      runtime
          .guard()
          .reportFailure(
              "a query was refused for lack of memory", new IllegalStateException(reason));
      return new Refusal.Invalid(reason);
    }
    if (runtime.store().onReadFailed(thrown)) {
      return new Refusal.Unconfirmed("this replica cannot read its database: " + thrown);
    }
    return thrown instanceof Rejection
        ? new Refusal.Invalid(String.valueOf(thrown.getMessage()))
        : failure("the query threw ", thrown);
  }

  static Refusal failure(String prefix, Throwable thrown) {
    if (thrown instanceof Error error && UserCodeGuard.isFatal(error)) {
      throw error;
    }
    return new Refusal.Invalid(prefix + thrown);
  }
}
