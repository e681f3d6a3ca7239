package io.bowline.raft;

import static io.bowline.raft.Polling.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/// Captures the library's log messages, formatted as `%level %msg`, until it is closed.
public final class LogCapture implements AutoCloseable {
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.bowline");
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();
  final List<ILoggingEvent> events = new CopyOnWriteArrayList<>();

  public LogCapture() {
    appender.list = events;
    appender.start();
    logger.addAppender(appender);
  }

  /// Returns the captured lines that contain the text.
  public List<String> lines(String text) {
    return events.stream()
        .map(event -> event.getLevel() + " " + event.getFormattedMessage())
        .filter(line -> line.contains(text))
        .toList();
  }

  /// Returns the messages of the captured exceptions.
  List<String> exceptionMessages() {
    return events.stream()
        .map(ILoggingEvent::getThrowableProxy)
        .filter(Objects::nonNull)
        .map(thrown -> String.valueOf(thrown.getMessage()))
        .toList();
  }

  /// Returns whether a captured stack has a method whose name contains the text.
  public boolean hasStackThrough(String method) {
    return events.stream()
        .map(ILoggingEvent::getThrowableProxy)
        .filter(Objects::nonNull)
        .flatMap(thrown -> Arrays.stream(thrown.getStackTraceElementProxyArray()))
        .anyMatch(frame -> frame.getStackTraceElement().getMethodName().contains(method));
  }

  /// Waits for a line that contains the text, and returns the first one.
  String awaitLine(String text) {
    return await().until(() -> lines(text), found -> !found.isEmpty()).getFirst();
  }

  @Override
  public void close() {
    logger.detachAppender(appender);
  }
}
