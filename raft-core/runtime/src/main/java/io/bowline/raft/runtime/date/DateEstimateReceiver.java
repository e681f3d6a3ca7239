package io.bowline.raft.runtime.date;

import java.util.OptionalLong;
import java.util.function.Supplier;

/// A state machine whose queries estimate the date. The replicated state alone is not enough,
/// because a follower that has restarted does not know how long its group has been idle.
public interface DateEstimateReceiver {
  /// Called once, before the node starts, if the service uses dates.
  ///
  /// @param agreedMillis returns the date on which a majority of the voters agree as far as this
  ///   host knows, or empty. Thread-safe
  void attachDateEstimate(Supplier<OptionalLong> agreedMillis);
}
