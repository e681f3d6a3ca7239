package io.bowline.raft.logging;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

/// Tests that a failing logging backend cannot break its caller.
class GuardedLoggerTest {
  @Test
  void backendErrorAndInterruptDoNotReachCaller() {
    for (Error thrown : List.of(new NoSuchMethodError("atInfo"), new OutOfMemoryError())) {
      Logger logger =
          (Logger)
              Proxy.newProxyInstance(
                  Logger.class.getClassLoader(),
                  new Class<?>[] {Logger.class},
                  (_, _, _) -> {
                    Thread.currentThread().interrupt();
                    throw thrown;
                  });

      GuardedLogger.wrap(logger).error(thrown, "node halted", "group", "g", "leader", null);

      assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }
  }
}
