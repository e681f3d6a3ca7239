package io.bowline.raft;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/// Awaitility with short polls, and a time limit that only a hung test reaches.
public final class Polling {
  public static final Duration PATIENCE = Duration.ofSeconds(60);

  private Polling() {}

  /// Starts a wait that checks its condition immediately instead of after 100 ms.
  public static ConditionFactory await() {
    return Awaitility.await()
        .atMost(PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10));
  }
}
