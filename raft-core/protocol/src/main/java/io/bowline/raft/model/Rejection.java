package io.bowline.raft.model;

import java.util.Objects;

/// Rejects the current command of a `RocksService`. The command's writes, timer changes and signals
/// are rolled back, and its caller gets [Outcome.NotCommitted] with the reason as a
/// [Refusal.Invalid] of the kind `REJECTED`. A retry within the session gets the same rejection.
///
/// ```java
/// throw new Rejection("insufficient funds");
/// ```
///
/// Every replica must reject the same commands with the same reason. A new rejection in an existing
/// command therefore needs a guard such as `tx.applicationLevel() >= 2`.
///
/// If a timer's handler throws this exception, it is rolled back, and the timer fires again after
/// one minute of replicated time. In the commands of any other state machine, this exception halts
/// the node. A query that throws it is refused with the reason.
public final class Rejection extends RuntimeException {
  private static final long serialVersionUID = 1;

  /// Creates a rejection.
  ///
  /// @param reason the text for the caller, who gets its first 1,024 bytes in UTF-8
  public Rejection(String reason) {
    super(Objects.requireNonNull(reason, "the reason of a rejection is null"));
  }
}
