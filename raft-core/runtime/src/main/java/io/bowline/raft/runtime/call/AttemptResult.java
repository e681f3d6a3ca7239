package io.bowline.raft.runtime.call;

import io.bowline.raft.model.Payload;
import org.jspecify.annotations.Nullable;

/// How one attempt of an outside call has ended.
public sealed interface AttemptResult {
  /// The call has a result for the log.
  ///
  /// @param failure the last failure if the performer has given up, and otherwise null
  record Answered(Payload result, @Nullable Throwable failure) implements AttemptResult {}

  /// The function has thrown, so the call is retried.
  record Failed(Throwable cause) implements AttemptResult {}

  /// The call has a result that cannot enter the log. Another attempt would repeat its effect.
  ///
  /// @param error holds none of the application's text
  record Unusable(Throwable cause, String error) implements AttemptResult {}
}
