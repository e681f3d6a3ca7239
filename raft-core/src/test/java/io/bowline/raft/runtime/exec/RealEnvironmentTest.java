package io.bowline.raft.runtime.exec;

import static io.bowline.raft.Polling.await;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RealEnvironmentTest {
  @Test
  void pauseParksThreadAndEndsOnInterrupt() {
    try (RealEnvironment real = new RealEnvironment("n1", null)) {
      Thread paused = new Thread(() -> real.pause(TimeUnit.MINUTES.toNanos(1)));
      paused.start();
      try {
        await()
            .atMost(Duration.ofSeconds(5))
            .until(() -> paused.getState() == Thread.State.TIMED_WAITING);
      } finally {
        paused.interrupt();
      }

      await().until(() -> !paused.isAlive());
    }
  }
}
