package io.bowline.raft.spring;

import com.google.common.util.concurrent.Uninterruptibles;
import java.util.concurrent.CountDownLatch;

/**
 * Keeps the JVM running until the application context closes. Bowline's threads are daemons, so a
 * member without a web server would otherwise exit right after its start.
 */
final class KeepAlive implements AutoCloseable {
  private final CountDownLatch closed = new CountDownLatch(1);

  KeepAlive() {
    Thread thread =
        new Thread(() -> Uninterruptibles.awaitUninterruptibly(closed), "bowline-keep-alive");
    thread.setDaemon(false);
    thread.start();
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
