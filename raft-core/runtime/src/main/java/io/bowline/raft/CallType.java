package io.bowline.raft;

import io.bowline.raft.model.Codec;
import java.time.Duration;

/// A kind of call to another system, as a node and the simulator know it. A service declares one
/// with `CallTable.of`, and does not implement this interface.
///
/// @param <Q> the request type
/// @param <R> the result type
public interface CallType<Q, R> {
  /// Returns the declared name.
  ///
  /// @return a name that is unique among the service's calls
  String name();

  /// Returns the codec of the requests.
  ///
  /// @return the codec with which they are stored
  Codec<Q> requests();

  /// Returns the codec of the results.
  ///
  /// @return the codec with which they enter the log
  Codec<R> results();

  /// Pairs these calls with the function that performs them, for [GroupBuilder#performing].
  ///
  /// @param body makes one attempt
  /// @return a performer that runs up to 128 attempts at once, for up to 30 seconds each, and never
  ///   gives up
  default CallPerformer<Q, R> by(CallPerformer.Body<Q, R> body) {
    return new CallPerformer<>(this, body, 128, Duration.ofSeconds(30), Integer.MAX_VALUE, null);
  }
}
