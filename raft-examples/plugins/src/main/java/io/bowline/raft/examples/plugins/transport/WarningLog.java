package io.bowline.raft.examples.plugins.transport;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Logs each reason at most once a minute, because a refused peer keeps retrying. Thread-safe.
final class WarningLog {
  private static final Logger LOG = LoggerFactory.getLogger(WarningLog.class);
  private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int MAX_WARNINGS_PER_INTERVAL = 100;

  private final Set<String> logged = new HashSet<>();
  private long intervalStartNanos = System.nanoTime();

  synchronized void warn(String event, String address, String reason) {
    if (System.nanoTime() - intervalStartNanos > INTERVAL_NANOS) {
      intervalStartNanos = System.nanoTime();
      logged.clear();
    }
    if (logged.size() < MAX_WARNINGS_PER_INTERVAL && logged.add(reason)) {
      LOG.warn("{} (address={}): {}", event, address, reason);
    }
  }
}
