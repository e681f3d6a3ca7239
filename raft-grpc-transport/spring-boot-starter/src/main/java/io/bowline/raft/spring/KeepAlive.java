package io.bowline.raft.spring;

import java.util.concurrent.Semaphore;

/// Keeps the JVM running until the application context closes. Bowline's threads are daemons, so a
/// member without a web server would otherwise exit right after its start.
final class KeepAlive implements AutoCloseable {
  private final Semaphore closed = new Semaphore(0);

  KeepAlive() {
    Thread.ofPlatform()
        .daemon(false)
        .name("bowline-keep-alive")
        .start(closed::acquireUninterruptibly);
  }

  @Override
  public void close() {
    closed.release();
  }
}
