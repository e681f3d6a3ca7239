package io.bowline.raft.grpc.internal.net;

import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Computes the TLS handshakes of a host's incoming connections. Thread-safe.
///
/// If callers arrive faster than the thread can sign, arrival order would end each handshake after
/// its caller has given up and dialled again, and the queue would never drain. Therefore:
///
/// 1. The later steps of a handshake go ahead of all first steps, so that no signature is wasted.
/// 2. In a long queue, a first step that has waited too long is dropped, and the newest one runs.
public final class TlsHandshakeThread {
  /// With default settings, a client counts a dial of this age as failed, and starts another.
  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// A shorter queue, as after one pause of the thread, drains sooner than its callers redial.
  private static final int MAX_SHORT_QUEUE = 8;

  private record FirstStep(Runnable step, long queuedAtNanos, Consumer<String> close)
      implements Runnable {
    @Override
    public void run() {
      step.run();
    }
  }

  /// Holds the later steps, and then the first steps in arrival order. Has one consumer.
  @SuppressWarnings("serial")
  private static final class StepQueue extends LinkedBlockingDeque<Runnable> {
    @Override
    public boolean offer(Runnable step) {
      return step instanceof FirstStep ? offerLast(step) : offerFirst(step);
    }

    @Override
    public Runnable take() throws InterruptedException {
      while (size() > MAX_SHORT_QUEUE && peekFirst() instanceof FirstStep oldest) {
        if (System.nanoTime() - oldest.queuedAtNanos() < MAX_WAIT_NANOS) {
          return takeLast();
        }
        remove(oldest);
        oldest.close().accept("too many TLS handshakes are queued, and this one has waited 1 s");
      }
      return takeFirst();
    }
  }

  private final ExecutorService thread;

  TlsHandshakeThread(ThreadFactory threads) {
    this.thread = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new StepQueue(), threads);
  }

  /// Returns the executor for the steps of one connection's handshake.
  ///
  /// @param close closes the connection, given the reason why its handshake is dropped
  public Executor newExecutor(Consumer<String> close) {
    AtomicBoolean hasStarted = new AtomicBoolean();
    return step ->
        thread.execute(
            hasStarted.getAndSet(true) ? step : new FirstStep(step, System.nanoTime(), close));
  }

  void close() {
    thread.shutdown();
  }
}
