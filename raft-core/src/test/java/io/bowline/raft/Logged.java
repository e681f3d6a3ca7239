package io.bowline.raft;

import static io.bowline.raft.Polling.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/**
 * The messages of the library while it is open, as a pattern of {@code %level %msg} prints them.
 */
final class Logged implements AutoCloseable {
  static {
    readLogback();
  }

  private final Logger logger = (Logger) LoggerFactory.getLogger("io.bowline");
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();
  final List<ILoggingEvent> events = new CopyOnWriteArrayList<>();

  Logged() {
    appender.list = events;
    appender.start();
    logger.addAppender(appender);
  }

  /** The library is a module, and requires no binding of slf4j. */
  private static void readLogback() {
    ModuleLayer.boot().modules().stream()
        .filter(module -> module.getName().startsWith("ch.qos.logback"))
        .forEach(Logged.class.getModule()::addReads);
  }

  /** Those that hold that text. */
  List<String> lines(String text) {
    return events.stream()
        .map(event -> event.getLevel() + " " + event.getFormattedMessage())
        .filter(line -> line.contains(text))
        .toList();
  }

  /** The first one that does, when it has come. */
  String awaited(String text) {
    return await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> lines(text), found -> !found.isEmpty())
        .get(0);
  }

  @Override
  public void close() {
    logger.detachAppender(appender);
  }
}
