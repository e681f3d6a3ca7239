package io.bowline.raft.logging;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

/** Tests that a failing or outdated logging backend cannot break its caller. */
class GuardedLoggerTest {
  /** A logger without the fluent API, as in slf4j 1.7. */
  private interface OldLogger {
    @SuppressWarnings("unused") // the interface is only inspected by reflection
    void info(String message);
  }

  @Test
  void backendErrorAndInterruptDoNotReachCaller() {
    for (Error thrown : List.of(new NoSuchMethodError("atInfo"), new OutOfMemoryError())) {
      Logger logger =
          (Logger)
              Proxy.newProxyInstance(
                  Logger.class.getClassLoader(),
                  new Class<?>[] {Logger.class},
                  (self, method, arguments) -> {
                    Thread.currentThread().interrupt();
                    throw thrown;
                  });

      GuardedLogger.wrap(logger).error(thrown, "node halted", "group", "g", "leader", null);

      assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }
  }

  @Test
  void oldSlf4jIsReportedWithRemedy() {
    assertThat(GuardedLogger.versionProblem(OldLogger.class))
        .contains("older than 2.0")
        .contains("use slf4j");
    assertThat(GuardedLogger.versionProblem(Logger.class)).isNull();
  }
}
