package io.bowline.raft.grpc;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Awaitility with short polls. */
public final class Polling {
  private Polling() {}

  /** Starts a wait that checks its condition immediately instead of after 100 ms. */
  public static ConditionFactory await() {
    return Awaitility.await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(10));
  }
}
