package io.bowline.raft.examples.lab;

import io.bowline.raft.client.ClientTransport;
import java.time.Duration;
import java.util.List;

/**
 * Drives an open-loop workload: a background thread issues calls at a fixed rate without waiting
 * for replies.
 */
public final class OpenLoopDriver implements AutoCloseable {
  private final BatchingClientTransport transport;
  private final Pacer pacer = new Pacer(Duration.ofMillis(4), this::send);
  private List<Runnable> callers = List.of();
  private int nextCaller;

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
    pacer.start();
  }

  /** Sets the total number of calls per second across all clients. */
  public void rate(int value) {
    pacer.rate(value);
  }

  /** Lets the next client in turn send all due calls in one message. */
  private void send(int count) {
    Runnable caller = callers.get(nextCaller);
    nextCaller = (nextCaller + 1) % callers.size();
    transport.runBatched(
        () -> {
          for (int i = 0; i < count; i++) {
            caller.run();
          }
        });
  }

  /** Stops issuing calls and waits for the driver thread to exit. */
  @Override
  public void close() {
    pacer.close();
  }
}
