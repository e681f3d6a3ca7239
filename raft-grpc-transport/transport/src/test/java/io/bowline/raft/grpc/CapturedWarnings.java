package io.bowline.raft.grpc;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.LoggerFactory;

/// Captures a logger's warnings until closed. The default logger is that of [GrpcTransport].
public final class CapturedWarnings extends AppenderBase<ILoggingEvent> implements AutoCloseable {
  private final Logger logger;
  private final List<String> lines = new CopyOnWriteArrayList<>();

  public CapturedWarnings() {
    this(GrpcTransport.class);
  }

  public CapturedWarnings(Class<?> loggerClass) {
    this(loggerClass.getName());
  }

  CapturedWarnings(String loggerName) {
    logger = (Logger) LoggerFactory.getLogger(loggerName);
    start();
    logger.addAppender(this);
  }

  @Override
  protected void append(ILoggingEvent event) {
    if (event.getLevel() == Level.WARN) {
      lines.add(event.getFormattedMessage() + " " + event.getKeyValuePairs());
    }
  }

  /// Returns the warnings that contain all of the given fragments.
  public List<String> containing(String... fragments) {
    return lines.stream()
        .filter(line -> List.of(fragments).stream().allMatch(line::contains))
        .toList();
  }

  @Override
  public void close() {
    logger.detachAppender(this);
    stop();
  }
}
