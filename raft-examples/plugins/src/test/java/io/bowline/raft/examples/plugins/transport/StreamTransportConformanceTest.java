package io.bowline.raft.examples.plugins.transport;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.bowline.raft.testkit.junit.conformance.TransportConformance;
import io.bowline.raft.transport.Transport;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.slf4j.LoggerFactory;

/** Runs the transport conformance tests over TCP. Those for host messages are skipped. */
class StreamTransportConformanceTest extends TransportConformance {
  private final Logger logger = (Logger) LoggerFactory.getLogger(WarningLog.class);
  private final ListAppender<ILoggingEvent> warnings = new ListAppender<>();

  @Override
  protected Transport create(@Nullable String address) {
    return new StreamTransport(new TcpNetwork(), address == null ? "127.0.0.1:0" : address);
  }

  @Override
  protected List<String> refusals() {
    synchronized (warnings) {
      return warnings.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }
  }

  @BeforeEach
  void captureWarnings() {
    warnings.start();
    logger.setLevel(Level.WARN);
    logger.addAppender(warnings);
  }

  @AfterEach
  void stopCapturing() {
    logger.detachAppender(warnings);
    logger.setLevel(null);
  }
}
