package io.bowline.raft.logging;

import java.util.StringJoiner;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * A logger that cannot hurt: what is behind slf4j is not ours and may throw, and a line that is
 * lost is no reason to stop a stage or to lose an outcome.
 *
 * <p>A line stands alone: its subject and its facts are in the message, for most patterns print no
 * key-values.
 *
 * <p>Control characters in the message, the values and the exception are escaped here, so callers
 * may pass untrusted text.
 */
public final class GuardedLogger {
  /** Takes the lines of a thread in place of slf4j. */
  public interface Diversion {
    /** One line; {@code text} makes it, for most are read by nobody. */
    void line(String level, Supplier<String> text);
  }

  private static final ThreadLocal<@Nullable Diversion> DIVERTED = new ThreadLocal<>();
  private static final @Nullable Object[] NOBODY = {};

  private final Logger logger;
  private final @Nullable NodeLogContext subject;

  private GuardedLogger(Logger logger, @Nullable NodeLogContext subject) {
    this.logger = logger;
    this.subject = subject;
  }

  /** The log of that class. */
  public static GuardedLogger of(Class<?> owner) {
    return new GuardedLogger(LoggerFactory.getLogger(owner), null);
  }

  /** The same over any logger. */
  static GuardedLogger over(Logger logger) {
    return new GuardedLogger(logger, null);
  }

  /** The same log, each of whose lines begins with that node. */
  public GuardedLogger about(NodeLogContext node) {
    return new GuardedLogger(logger, node);
  }

  /** The same for a node whose term is not at hand; {@code group} is null for a whole host. */
  public GuardedLogger about(Object node, @Nullable Object group) {
    return about(new NodeLogContext(node, group));
  }

  /**
   * From now on the lines of this thread go there: a simulated node is not the host's.
   *
   * @param to null for slf4j
   * @return where they went before
   */
  public static @Nullable Diversion divert(@Nullable Diversion to) {
    Diversion before = DIVERTED.get();
    DIVERTED.set(to);
    return before;
  }

  /**
   * Why that slf4j cannot be used, null if it can: without {@code atInfo} each of our lines would
   * be a NoSuchMethodError.
   */
  public static @Nullable String unusable(Class<?> loggerType) {
    try {
      loggerType.getMethod("atInfo");
      return null;
    } catch (NoSuchMethodException e) {
      return "the slf4j on the class path is older than 2.0 ("
          + loggerType.getName()
          + " has no atInfo): use slf4j-api 2.0 or newer and a binding made for it";
    }
  }

  /** The node stops serving; {@code facts} are keys and their values in turn. */
  public void error(@Nullable Throwable cause, String message, @Nullable Object... facts) {
    log(Level.ERROR, cause, message, facts);
  }

  /** It still serves, but somebody should look. */
  public void warn(@Nullable Throwable cause, String message, @Nullable Object... facts) {
    log(Level.WARN, cause, message, facts);
  }

  /** Role, start and stop: a few an hour. */
  public void info(String message, @Nullable Object... facts) {
    log(Level.INFO, null, message, facts);
  }

  /** For tools that look into a host. */
  public void debug(String message, @Nullable Object... facts) {
    log(Level.DEBUG, null, message, facts);
  }

  private void log(
      Level level, @Nullable Throwable cause, String message, @Nullable Object[] facts) {
    @Nullable Object[] whose = subject == null ? NOBODY : subject.facts();
    Diversion diversion = DIVERTED.get();
    if (diversion != null) {
      diversion.line(
          level.name(),
          () ->
              ControlCharacters.escape(
                  text(whose, message, facts) + (cause == null ? "" : ": " + cause)));
      return;
    }
    boolean interrupted = Thread.currentThread().isInterrupted();
    try {
      if (logger.isEnabledForLevel(level)) {
        with(with(logger.atLevel(level), whose), facts)
            .setCause(EscapedException.ifNeeded(cause))
            .log(ControlCharacters.escape(text(whose, message, facts)));
      }
    } catch (Throwable lost) { // there is nobody to tell: the work goes on
      clean(interrupted);
      return;
    }
    clean(interrupted);
  }

  private static LoggingEventBuilder with(LoggingEventBuilder event, @Nullable Object[] facts) {
    LoggingEventBuilder more = event;
    for (int i = 0; i + 1 < facts.length; i += 2) {
      if (facts[i + 1] != null) {
        more = more.addKeyValue(String.valueOf(facts[i]), escapeValue(facts[i + 1]));
      }
    }
    return more;
  }

  /** Keeps the type of a harmless value, so that structured logs still show numbers as numbers. */
  private static @Nullable Object escapeValue(@Nullable Object value) {
    String text = String.valueOf(value);
    return ControlCharacters.occurIn(text) ? ControlCharacters.escape(text) : value;
  }

  /** Such as {@code node n1, group main, term 3: snapshot taken (index=7, bytes=412)}. */
  private static String text(@Nullable Object[] whose, String message, @Nullable Object[] facts) {
    return listed("", whose, " ", ": ") + message + listed(" (", facts, "=", ")");
  }

  private static String listed(String before, @Nullable Object[] facts, String is, String behind) {
    StringJoiner list = new StringJoiner(", ", before, behind).setEmptyValue("");
    for (int i = 0; i + 1 < facts.length; i += 2) {
      if (facts[i + 1] != null) {
        list.add(facts[i] + is + facts[i + 1]);
      }
    }
    return list.toString();
  }

  /** A flag that the logger left would close the next file that this thread reads. */
  private static void clean(boolean interruptedBefore) {
    if (!interruptedBefore) {
      boolean unused = Thread.interrupted();
    }
  }
}
