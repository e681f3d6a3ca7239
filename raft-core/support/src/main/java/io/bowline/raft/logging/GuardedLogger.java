package io.bowline.raft.logging;

import java.util.Arrays;
import java.util.StringJoiner;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.DefaultLoggingEventBuilder;
import org.slf4j.spi.LoggingEventAware;
import org.slf4j.spi.LoggingEventBuilder;

/// An slf4j wrapper that swallows failures of the logging backend, so that logging cannot stop a
/// node's event loop or leave a request unanswered.
///
/// The node, group, term and key-value fields are part of the message text, because most log
/// patterns do not print key-value pairs. With slf4j 2, backends that keep pairs apart from the
/// message also receive them as pairs, for structured output.
///
/// Control characters in the message, the values and the exception are escaped here, so callers may
/// pass untrusted text.
public final class GuardedLogger {
  /// Receives a thread's log messages instead of slf4j.
  public interface Diversion {
    /// Receives one message. The text is built lazily, because most messages are never read.
    void line(String level, Supplier<String> text);

    /// Receives the exception of a message that has one.
    default void exception(Throwable cause) {}
  }

  private static final ThreadLocal<@Nullable Diversion> DIVERTED = new ThreadLocal<>();
  private static final @Nullable Object[] NO_CONTEXT = {};

  /// False on slf4j 1.7, where a call of the fluent API would fail and lose the message.
  private static final boolean HAS_FLUENT_API =
      Arrays.stream(Logger.class.getMethods()).anyMatch(m -> m.getName().equals("atLevel"));

  static {
    // Load the class now, because its first real use may come when the heap is full.
    var _ = CauseChain.of(null);
  }

  private final Logger logger;
  private final @Nullable NodeLogContext context;

  private GuardedLogger(Logger logger, @Nullable NodeLogContext context) {
    this.logger = logger;
    this.context = context;
  }

  /// Returns a logger named after the class.
  public static GuardedLogger of(Class<?> owner) {
    return new GuardedLogger(LoggerFactory.getLogger(owner), null);
  }

  /// Wraps the given slf4j logger.
  static GuardedLogger wrap(Logger logger) {
    return new GuardedLogger(logger, null);
  }

  /// Returns a logger that prefixes each message with the node, group and term.
  public GuardedLogger withContext(NodeLogContext node) {
    return new GuardedLogger(logger, node);
  }

  /// Returns a logger that prefixes each message with the node and group; `group` is null for
  /// host-level messages.
  public GuardedLogger withContext(Object node, @Nullable Object group) {
    return withContext(new NodeLogContext(node, group));
  }

  /// Redirects the current thread's messages, to keep simulated nodes out of the real log.
  ///
  /// @param to the new destination, or null for slf4j
  /// @return the previous destination
  public static @Nullable Diversion divert(@Nullable Diversion to) {
    Diversion before = DIVERTED.get();
    DIVERTED.set(to);
    return before;
  }

  /// Logs a failure that stops the node from serving. `fields` alternates keys and values.
  public void error(@Nullable Throwable cause, String message, @Nullable Object... fields) {
    log(Level.ERROR, cause, message, fields);
  }

  /// Logs a problem that needs an operator's attention while the node keeps serving.
  public void warn(@Nullable Throwable cause, String message, @Nullable Object... fields) {
    log(Level.WARN, cause, message, fields);
  }

  /// Logs an infrequent event, such as a role change, start or stop.
  public void info(String message, @Nullable Object... fields) {
    log(Level.INFO, null, message, fields);
  }

  /// Logs an event that is part of every start: at DEBUG during a quiet start, otherwise at INFO.
  public void routine(String message, @Nullable Object... fields) {
    log(isQuietStart() ? Level.DEBUG : Level.INFO, null, message, fields);
  }

  /// See [NodeLogContext#setQuietStart].
  public boolean isQuietStart() {
    return context != null && context.isQuietStart();
  }

  /// Logs diagnostic detail.
  public void debug(String message, @Nullable Object... fields) {
    log(Level.DEBUG, null, message, fields);
  }

  private void log(
      Level level, @Nullable Throwable cause, String message, @Nullable Object[] fields) {
    @Nullable Object[] contextFields = context == null ? NO_CONTEXT : context.fields();
    Diversion diversion = DIVERTED.get();
    if (diversion != null) {
      if (cause != null) {
        diversion.exception(cause);
      }
      diversion.line(
          level.name(),
          () ->
              ControlCharacters.escape(
                  text(contextFields, message, fields) + (cause == null ? "" : ": " + cause)));
      return;
    }
    boolean interrupted = Thread.currentThread().isInterrupted();
    try {
      if (isEnabled(level)) {
        String text = ControlCharacters.escape(text(contextFields, message, fields));
        Throwable escapedCause = EscapedException.ifNeeded(cause);
        if (HAS_FLUENT_API) {
          LoggingEventBuilder event = logger.atLevel(level);
          if (supportsKeyValuePairs(event)) {
            event = with(with(event, contextFields), fields);
          }
          event.setCause(escapedCause).log(text);
        } else {
          logWithoutPairs(level, text, escapedCause);
        }
      }
    } catch (Throwable _) { // a logging failure cannot be reported, so ignore it
      clearNewInterrupt(interrupted);
      return;
    }
    clearNewInterrupt(interrupted);
  }

  private boolean isEnabled(Level level) {
    return switch (level) {
      case ERROR -> logger.isErrorEnabled();
      case WARN -> logger.isWarnEnabled();
      case INFO -> logger.isInfoEnabled();
      default -> logger.isDebugEnabled();
    };
  }

  private void logWithoutPairs(Level level, String text, @Nullable Throwable cause) {
    switch (level) {
      case ERROR -> logger.error(text, cause);
      case WARN -> logger.warn(text, cause);
      case INFO -> logger.info(text, cause);
      default -> logger.debug(text, cause);
    }
  }

  /// Returns false for backends such as slf4j-simple and java.util.logging, for which slf4j
  /// prepends the pairs to the message. Logback accepts whole events, and Log4j 2 has its own
  /// builder.
  private boolean supportsKeyValuePairs(LoggingEventBuilder event) {
    return logger instanceof LoggingEventAware || !(event instanceof DefaultLoggingEventBuilder);
  }

  private static LoggingEventBuilder with(LoggingEventBuilder event, @Nullable Object[] fields) {
    LoggingEventBuilder more = event;
    for (int i = 0; i + 1 < fields.length; i += 2) {
      if (fields[i + 1] != null) {
        more = more.addKeyValue(String.valueOf(fields[i]), escapeValue(fields[i + 1]));
      }
    }
    return more;
  }

  /// Escapes control characters in the value of a log field. A value without any is returned
  /// unchanged rather than as a string, so that structured logs still show numbers as numbers.
  private static @Nullable Object escapeValue(@Nullable Object value) {
    String text = String.valueOf(value);
    return ControlCharacters.occurIn(text) ? ControlCharacters.escape(text) : value;
  }

  /// Formats a message, such as `node n1, group main, term 3: snapshot taken (index=7, bytes=412)`.
  private static String text(
      @Nullable Object[] contextFields, String message, @Nullable Object[] fields) {
    return formatFields("", contextFields, " ", ": ")
        + message
        + formatFields(" (", fields, "=", ")");
  }

  private static String formatFields(
      String before, @Nullable Object[] fields, String separator, String after) {
    StringJoiner list = new StringJoiner(", ", before, after).setEmptyValue("");
    for (int i = 0; i + 1 < fields.length; i += 2) {
      if (fields[i + 1] != null) {
        list.add(fields[i] + separator + fields[i + 1]);
      }
    }
    return list.toString();
  }

  /// Clears this thread's interrupt flag if the logging backend set it. Otherwise Java would close
  /// the next file channel that the thread uses, which could be that of the Raft log.
  private static void clearNewInterrupt(boolean interruptedBefore) {
    if (!interruptedBefore) {
      var _ = Thread.interrupted();
    }
  }
}
