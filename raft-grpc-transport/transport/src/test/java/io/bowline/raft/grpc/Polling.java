package io.bowline.raft.grpc;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/// Awaitility with short polls and a long timeout.
public final class Polling {
  /// Only a failing test waits this long, so the value leaves room for a busy machine.
  static final Duration TIMEOUT = Duration.ofMinutes(1);

  private Polling() {}

  /// Starts a wait that checks its condition immediately instead of after 100 ms.
  public static ConditionFactory await() {
    return Awaitility.await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10));
  }
}
