package io.bowline.raft.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.slf4j.event.EventRecordingLogger;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.SubstituteLogger;

/// Untrusted text cannot add lines or terminal escape sequences to the log.
class LogEscapingTest {
  private static final String RAW = "x\033[2J\r\nERROR forged";
  private static final String ESCAPED = "x\\u001b[2J\\r\\nERROR forged";

  private final Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
  private final GuardedLogger log =
      GuardedLogger.wrap(
          new EventRecordingLogger(new SubstituteLogger("test", events, false), events));

  @Test
  void escapesMessageAndValues() {
    log.info(RAW, "reason", RAW);

    assertThat(events.remove().getMessage()).isEqualTo("%s (reason=%s)", ESCAPED, ESCAPED);
  }

  @Test
  void escapesKeyValuePairsForStructuredBackends() {
    LoggerContext logback = new LoggerContext();
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.start();
    logback.getLogger("test").addAppender(appender);

    GuardedLogger.wrap(logback.getLogger("test")).info("halted", "reason", RAW);

    assertThat(appender.list.getFirst().getKeyValuePairs())
        .extracting(pair -> pair.value)
        .containsExactly(ESCAPED);
  }

  @Test
  void plainBackendReceivesEachFieldOnce() {
    log.withContext("n1", null).info("listening", "address", "host:7101");

    assertThat(events.remove().getMessage()).isEqualTo("node n1: listening (address=host:7101)");
  }

  @Test
  void escapesCausesAndSuppressedExceptionsEvenInACycle() {
    Exception outer = new Exception("harmless");
    Exception cause = new IllegalStateException(RAW, outer);
    outer.initCause(cause);
    cause.addSuppressed(new ArithmeticException(RAW));

    log.error(outer, "halted");

    Throwable logged = events.remove().getThrowable();
    StringWriter trace = new StringWriter();
    logged.printStackTrace(new PrintWriter(trace));
    assertThat(trace.toString())
        .contains("IllegalStateException: " + ESCAPED, "ArithmeticException: " + ESCAPED)
        .doesNotContain(RAW);
    assertThat(logged.getStackTrace()).isEqualTo(outer.getStackTrace());
  }

  @Test
  void passesHarmlessExceptionUnchanged() {
    Exception harmless = new Exception("größer als C:\\data");

    log.error(harmless, "halted");

    assertThat(events.remove().getThrowable()).isSameAs(harmless);
  }

  @Test
  void escapesUnicodeControlCharactersAndEscapingAgainChangesNothing() {
    String escaped = ControlCharacters.escape(new String(new char[] {0x9B, 0x2028, 0x202E, 'é'}));

    assertThat(escaped).isEqualTo("\\u009b\\u2028\\u202eé");
    assertThat(ControlCharacters.escape(escaped)).isEqualTo(escaped);
  }
}
