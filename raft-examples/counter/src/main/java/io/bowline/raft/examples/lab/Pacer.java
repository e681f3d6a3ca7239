package io.bowline.raft.examples.lab;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;

/**
 * A thread that paces an open-loop load. At every tick it asks for as many calls as have become due
 * since the previous tick, so a late tick does not lower the rate. Thread-safe.
 */
public final class Pacer implements AutoCloseable {
  private final Thread thread = new Thread(this::run, "open load");
  private final long tickNanos;
  private final IntConsumer sendCalls;
  private volatile int perSecond;
  private volatile boolean stopped;

  /** Creates a pacer that passes the number of due calls, which may be 0, to {@code sendCalls}. */
  public Pacer(Duration tick, IntConsumer sendCalls) {
    this.tickNanos = tick.toNanos();
    this.sendCalls = sendCalls;
    thread.setDaemon(true);
  }

  /** Starts the thread. No call is due until a rate is set. */
  public void start() {
    thread.start();
  }

  /** Sets the number of calls per second. */
  public void rate(int value) {
    perSecond = value;
  }

  private void run() {
    long before = System.nanoTime();
    double due = 0;
    while (!stopped) {
      LockSupport.parkNanos(tickNanos);
      long now = System.nanoTime();
      due += (now - before) * 1e-9 * perSecond;
      before = now;
      sendCalls.accept((int) due);
      due %= 1;
    }
  }

  /** Stops the thread and waits for it to exit. */
  @Override
  public void close() {
    stopped = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
