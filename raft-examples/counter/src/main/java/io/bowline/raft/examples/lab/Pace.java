package io.bowline.raft.examples.lab;

import io.bowline.raft.client.ClientTransport;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Lets clients make calls at a rate that does not care for answers: an open load. */
public final class Pace implements AutoCloseable {
  private static final long TICK_NANOS = 4_000_000;

  private final Bursts transport;
  private final Thread thread = new Thread(this::run, "open load");
  private List<Runnable> callers = List.of();
  private volatile int perSecond;
  private volatile boolean stopped;

  /** Its clients reach the nodes by that. */
  public Pace(ClientTransport real) {
    transport = new Bursts(real);
  }

  /** What its clients are to be opened with. */
  public ClientTransport transport() {
    return transport;
  }

  /** Begins, at a rate of none; each of these makes one call of one client, and does not wait. */
  public void start(List<? extends Runnable> oneCallEach) {
    callers = List.copyOf(oneCallEach);
    thread.start();
  }

  /** So many calls a second from now on, of all clients together. */
  public void rate(int value) {
    perSecond = value;
  }

  /** In each tick one client sends all that has become due, in one message. */
  private void run() {
    long before = System.nanoTime();
    double due = 0;
    for (int turn = 0; !stopped; turn = (turn + 1) % callers.size()) {
      LockSupport.parkNanos(TICK_NANOS);
      long now = System.nanoTime();
      due += (now - before) * 1e-9 * perSecond;
      before = now;
      Runnable caller = callers.get(turn);
      int count = (int) due;
      transport.together(
          () -> {
            for (int i = 0; i < count; i++) {
              caller.run();
            }
          });
      due %= 1;
    }
  }

  /** Returns when the last call is made. */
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
