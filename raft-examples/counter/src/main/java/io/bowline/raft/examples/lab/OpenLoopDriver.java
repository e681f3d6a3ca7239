package io.bowline.raft.examples.lab;

import io.bowline.raft.client.ClientTransport;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Drives an open-loop workload: a background thread issues calls at a fixed rate without waiting
 * for replies.
 */
public final class OpenLoopDriver implements AutoCloseable {
  private static final long TICK_NANOS = 4_000_000;

  private final BatchingClientTransport transport;
  private final Thread thread = new Thread(this::run, "open load");
  private List<Runnable> callers = List.of();
  private volatile int perSecond;
  private volatile boolean stopped;

  /** Creates a driver that sends batched requests through the given transport. */
  public OpenLoopDriver(ClientTransport delegate) {
    transport = new BatchingClientTransport(delegate);
  }

  /** Returns the batching transport that the driven clients must use. */
  public ClientTransport transport() {
    return transport;
  }

  /**
   * Starts the driver thread, which makes no calls until a rate is set. The list has one runnable
   * per client, which must submit one call without blocking.
   */
  public void start(List<? extends Runnable> oneCallEach) {
    callers = List.copyOf(oneCallEach);
    thread.start();
  }

  /** Sets the total number of calls per second across all clients. */
  public void rate(int value) {
    perSecond = value;
  }

  /**
   * The driver thread's loop. At short intervals it picks the next client in turn, which sends, in
   * one message, as many calls as are needed to keep up with the rate.
   */
  private void run() {
    long before = System.nanoTime();
    double due = 0;
    for (int callerIndex = 0; !stopped; callerIndex = (callerIndex + 1) % callers.size()) {
      LockSupport.parkNanos(TICK_NANOS);
      long now = System.nanoTime();
      due += (now - before) * 1e-9 * perSecond;
      before = now;
      Runnable caller = callers.get(callerIndex);
      int count = (int) due;
      transport.runBatched(
          () -> {
            for (int i = 0; i < count; i++) {
              caller.run();
            }
          });
      due %= 1;
    }
  }

  /** Stops issuing calls and waits for the driver thread to exit. */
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
